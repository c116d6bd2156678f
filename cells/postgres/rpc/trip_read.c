/* Checks that each row is still as the transaction has read it. */
#include "trip.h"

#include "hold.h"
#include "reorder.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/row.h>
#include <stdlib.h>
#include <string.h>

/* More than an entry of PostgreSQL's indexes holds uncompressed. */
#define KEY_BYTES_MAX 4096

/*
 * Where a row that was read is looked up again. A fence is locked as well: SERIALIZABLE alone
 * lets this commit end after the next holder has raised the token and read the data. A commit
 * that has no other table raises the token itself, and two of those would deadlock.
 */
static const char *read_source(const struct committing *c, const struct driver_view *view)
{
	if (c->in->n_tables > 1 && sql_is_fence_table(view->schema->told))
		return "(SELECT xmin, name FROM cell.cell_fence WHERE name = $1 FOR SHARE) AS fence";
	return view->relation;
}

int attempt_key_hash(uint32_t table, const struct driver_view *view,
		     const struct value *values, uint64_t *ret, struct cell_error *err)
{
	const struct schema_key *key = &view->schema->keys[0];
	uint8_t bytes[KEY_BYTES_MAX];
	size_t len = 0;
	int r = row_key(view->schema, key, values, key->n, false, bytes, sizeof bytes, &len,
			err);

	if (!r)
		*ret = fnv64(fnv64(FNV64_BASIS, &table, sizeof table), bytes, len);
	return r;
}

static int hash_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

static int written_collect(struct committing *c)
{
	/* Writes that cancel each other take no lock. */
	const bool is_reordered = reorder_is_needed(c);

	c->written = cell_arena_calloc(cell_arena(c->call), c->in->n_writes + 1,
				       sizeof *c->written);
	if (!c->written)
		return no_memory(slot(c), "a commit of %zu writes", c->in->n_writes);
	for (size_t i = 0; i < c->in->n_writes; i++) {
		const struct driver_write *write = &c->commit->writes[i];

		/* Deleting a row that is not there takes no lock. A bad row fails later. */
		if (write->told->kind != TABLE_WRITE_KIND_DELETE && !is_reordered)
			(void)attempt_key_hash(write->told->table, write->view, write->values,
					       &c->written[i], slot(c));
	}
	qsort(c->written, c->in->n_writes, sizeof *c->written, hash_compare);
	return 0;
}

/* Whether a read may miss a transaction in doubt. It does not if this commit locks the row.
 */
static bool is_in_doubt(struct committing *c, size_t index)
{
	const struct driver_read *read = &c->commit->reads[index];
	const struct driver_view *view = read->view;
	uint64_t hash = 0;

	if (!doubts_find(&c->doubts, view->relation) ||
	    sql_is_fence_table(view->schema->told))
		return false;
	return attempt_key_hash(c->in->reads[index].table, view, read->key, &hash, slot(c)) <
		       0 ||
	       !bsearch(&hash, c->written, c->in->n_writes, sizeof hash, hash_compare);
}

/*
 * A statement that fails with a division by zero if the row is not the one that was read: so
 * the writes behind it need not wait for its answer.
 */
static int add_read(struct committing *c, struct trip *trip, size_t index)
{
	const struct driver_read *read = &c->commit->reads[index];
	const struct driver_view *view = read->view;
	const struct schema_key *key = &view->schema->keys[0];
	const uint32_t xmin = __builtin_bswap32((uint32_t)read->version);
	struct strbuf sql = strbuf_new(cell_arena(c->call));
	struct pg_value *values;
	int r = rows_key(c->call, view, key, read->key, &values);

	if (r)
		return r;
	values[key->n] = (struct pg_value){ .bytes = &xmin, .len = 4, .oid = XID_OID };
	if (read->version)
		strbuf_put(&sql,
			   "SELECT 1 / (count(*) FILTER (WHERE xmin = $%zu)) FROM %s WHERE ",
			   key->n + 1, read_source(c, view));
	else
		strbuf_put(&sql, "SELECT 1 / (1 - count(*)) FROM %s WHERE ", view->relation);
	sql_put_key_is(&sql, hold_locate(c->s, view, read->key), key);
	if (view->expired)
		strbuf_put(&sql, " AND %s", view->alive);
	/* A prepared change shows in the row's xmax. A prepared insert shows nowhere. */
	if (is_in_doubt(c, index)) {
		if (!read->version)
			return doubts_check(c->call, &c->doubts, view->relation);
		strbuf_put(&sql, " AND xmax = '0'");
	}
	if (!strbuf_text(&sql))
		return no_memory(cell_error_slot(c->call), "a commit of %zu writes",
				 c->in->n_writes);
	trip_add(c, trip, STEP_READ, index, strbuf_text(&sql), values,
		 key->n + (read->version != 0));
	return 0;
}

int trip_add_reads(struct committing *c, struct trip *trip,
		   bool (*is_wanted)(const struct driver_read *))
{
	int r = c->doubts.n ? written_collect(c) : 0;

	for (size_t i = 0; !r && i < c->in->n_reads; i++) {
		if (is_wanted && !is_wanted(&c->commit->reads[i]))
			continue;
		if (trip->n >= TRIP_MAX) {
			r = trip_run(c, trip, NULL);
			trip->n = 0;
		}
		if (!r)
			r = add_read(c, trip, i);
	}
	return r;
}

int trip_explain_read(struct committing *c, size_t index)
{
	const struct driver_view *table = c->commit->reads[index].view;

	if (is_in_doubt(c, index))
		return doubts_check(c->call, &c->doubts, table->relation);
	return cell_refuse(c->call, CELL_ABORTED, "%s: a row has changed since it was read",
			   table->name);
}
