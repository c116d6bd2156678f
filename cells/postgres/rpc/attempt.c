#include "attempt.h"

#include "../partition.h"
#include "log.h"
#include "reorder.h"

#include <cell/cell.h>
#include <cell/internal/driver/by_key.h>
#include <cell/internal/driver/external.h>
#include <cell/internal/driver/unit.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/table/row.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* More than an entry of PostgreSQL's indexes holds uncompressed. */
#define KEY_BYTES_MAX 4096
/* Statements of one trip; a write may take two. */
#define TRIP_MAX (PG_BATCH_MAX - 6)

/* What the statements of one trip are for, to explain the one that fails. */
enum step_kind { STEP_OTHER, STEP_READ, STEP_ROW, STEP_WRITE, STEP_ID };
struct trip {
	size_t n;
	struct step {
		enum step_kind kind;
		size_t index;
	} steps[PG_BATCH_MAX];
};

static void trip_add(struct committing *c, struct trip *trip, enum step_kind kind,
		     size_t index, const char *text, const struct pg_value *values, size_t n)
{
	trip->steps[trip->n++] = (struct step){ .kind = kind, .index = index };
	pg_add(c->session, text, values, n);
}

/* ---- what was read is still so ---- */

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
	sql_put_key_is(&sql, view, key);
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

/* ---- writes ---- */

static const char *write_text(const struct driver_view *view, const struct driver_view *now,
			      enum table_write_kind kind, const struct value *row,
			      struct cell_arena *arena)
{
	switch (kind) {
	case TABLE_WRITE_KIND_PUT: return sql_put_row(view, now, row, arena);
	case TABLE_WRITE_KIND_INSERT: return sql_insert_row(view, now, row, arena);
	case TABLE_WRITE_KIND_INCREMENT:
	case TABLE_WRITE_KIND_UPDATE: return sql_update_row(view, now, arena);
	case TABLE_WRITE_KIND_DELETE:
	case TABLE_WRITE_KIND_REMOVE: break;
	}
	return sql_delete_row(view, now, arena);
}

static int refuse_missing(struct committing *c, const struct driver_write *write)
{
	const int code = write_is_presumed(write->told) ? CELL_ABORTED : CELL_NOT_FOUND;

	return cell_refuse(c->call, code, "no %s with %s", write->view->name,
			   driver_write_print(c->commit, write));
}

/* The row of VIEW in RESULT, from column FIRST on; not sealed. */
static int row_read(struct committing *c, const struct driver_view *view,
		    const struct pg_result *result, size_t first, struct value **ret)
{
	int r = rows_check(c->call, view, result, first);

	if (r) {
		c->commit->is_stale = true;
		return r;
	}
	return rows_values(c->call, view, result, 0, first, ret)
		       ?: driver_row_unseal(&c->commit->env, view, *ret, ret);
}

/* Other programs may have stored more members. VALUE may then only stay as it is. */
static int foreign_keep(struct committing *c, const struct schema_column *column,
			const struct value *stored, struct value *value)
{
	struct value seen = *stored;
	int r;

	if (stored->kind != VALUE_TEXT || value->kind != VALUE_TEXT ||
	    nested_fits(column->told, stored))
		return 0;
	r = nested_finish(column->nested, &seen, NESTED_SKIP, c->commit->env.arena, slot(c));
	if (r)
		return r;
	if (!value_equal(&seen, value))
		return cell_refuse(
			c->call, CELL_FAILED_PRECONDITION,
			"%s: the write would lose members that its struct lacks; declare them",
			column->told->name);
	*value = *stored;
	return 0;
}

/* Keep the nested members of the row in FOUND that VIEW lacks. *RET is a copy of VALUES. */
static int members_keep(struct committing *c, const struct driver_view *view,
			const struct pg_result *found, const struct value *values,
			struct value **ret)
{
	const struct schema *then = view->schema, *now = view->now->schema;
	struct value *stored;
	int r = row_read(c, view, found, 1, &stored)
			?: driver_row_copy(&c->commit->env, view, values, ret);

	for (size_t i = 0; !r && i < then->n_columns; i++) {
		int grown = nested_grown(&then->columns[i], now);

		if (grown >= 0)
			r = nested_keep_value(then->columns[i].nested,
					      now->columns[grown].nested, &stored[i],
					      &(*ret)[i], slot(c));
		else if (view->is_adopted && then->columns[i].nested)
			r = foreign_keep(c, &then->columns[i], &stored[i], &(*ret)[i]);
	}
	return r;
}

/* The stored row that WRITE makes. FOUND has its old row, if needs_row() says so. */
static int row_make(struct committing *c, const struct driver_write *write,
		    const struct pg_result *found, struct value **ret)
{
	const struct driver_env *env = &c->commit->env;
	struct value *values = write->values;
	bool increments = write->told->kind == TABLE_WRITE_KIND_INCREMENT;
	int r = 0;

	if (c->steps)
		return driver_row_seal(env, write->view, values, ret);
	if (increments && !pg_rows(found))
		return refuse_missing(c, write);
	if (increments)
		r = row_read(c, write->view, found, 1, &values)
			    ?: by_key_increment(env, write, values);
	if (r)
		return r;
	r = driver_write_finish(c->commit, write, values);
	if (!r && !increments && found && pg_rows(found))
		r = members_keep(c, write->view, found, values, &values);
	return r ?: driver_row_seal(env, write->view, values, ret);
}

/* An upsert needs each required column, and fires the owner's triggers for an insert. */
static enum table_write_kind kind_choose(struct committing *c,
					 const struct driver_write *write,
					 const struct pg_result *found)
{
	const enum table_write_kind kind = write->told->kind;

	if (!write->view->is_external || kind > TABLE_WRITE_KIND_INSERT)
		return kind;
	if (kind == TABLE_WRITE_KIND_PUT && found && pg_rows(found))
		return TABLE_WRITE_KIND_UPDATE;
	driver_external_note_insert(c->s, write->view);
	return kind;
}

static int add_write(struct committing *c, struct trip *trip, size_t index,
		     const struct pg_result *found)
{
	const struct driver_write *write = &c->commit->writes[index];
	const struct driver_view *view = write->view;
	const struct schema_key *key = &view->schema->keys[0];
	struct value *values = write->values;
	size_t n = view->schema->n_columns;
	struct pg_value *parameters;
	enum table_write_kind kind;
	const char *text;
	int r;

	if (driver_write_deletes(write)) {
		r = rows_key(c->call, view, key, values, &parameters);
		n = key->n;
	} else {
		r = row_make(c, write, found, &values)
			    ?: rows_parameters(c->call, view, values, &parameters);
	}
	if (r)
		return r;
	kind = kind_choose(c, write, found);
	text = write_text(view, view->now, kind, values, cell_arena(c->call));
	if (!text)
		return no_memory(slot(c), "a statement");
	trip_add(c, trip, STEP_WRITE, index, text, parameters, n);
	return 0;
}

/* Whether write INDEX is an increment, or is of a program that may lack nested members. */
static bool needs_row(const struct committing *c, size_t index)
{
	const struct driver_view *view;

	if (index >= c->in->n_writes || c->steps)
		return false;
	view = c->commit->writes[index].view;
	if (view->is_external && c->in->writes[index].kind == TABLE_WRITE_KIND_PUT)
		return !row_key_has_null(view->schema->keys, c->commit->writes[index].values);
	for (size_t i = 0; view->schema->has_nested && i < view->schema->n_columns; i++)
		if (view->is_adopted ||
		    (view != view->now &&
		     nested_grown(&view->schema->columns[i], view->now->schema) >= 0))
			return !row_key_has_null(view->schema->keys,
						 c->commit->writes[index].values);
	return c->in->writes[index].kind == TABLE_WRITE_KIND_INCREMENT;
}

/*
 * Whether the write INDEX may read its row before those from FIRST on have written
 * theirs. In an adopted table, other keys may mean the same row, and triggers may change it.
 */
static bool is_independent(const struct committing *c, size_t first, size_t index)
{
	const struct driver_write *writes = c->commit->writes;
	const struct driver_view *view = writes[index].view;
	const struct schema_key *key = &view->schema->keys[0];

	for (size_t i = 0; i < key->n; i++) {
		const struct table_column *told = view->columns[key->columns[i]].told;

		if (told->type == TABLE_COLUMN_TYPE_TEXT && *told->native)
			return false;
	}
	for (size_t i = first; i < index; i++)
		if (writes[i].view != view ||
		    driver_key_compare(key, writes[i].values, writes[index].values) == 0)
			return false;
	return !view->is_adopted;
}

/* Ask for the rows of such writes from *AT on. The next trip writes them. */
static int add_rows(struct committing *c, struct trip *trip, size_t *at)
{
	const struct driver_view *view = c->commit->writes[*at].view;
	const struct schema_key *key = &view->schema->keys[0];
	const char *text = sql_get(view, key, cell_arena(c->call));
	const size_t first = *at;

	if (!text)
		return no_memory(slot(c), "a statement");
	do {
		struct pg_value *parameters;
		const int r = rows_key(c->call, view, key, c->commit->writes[*at].values,
				       &parameters);

		if (r)
			return r;
		trip_add(c, trip, STEP_ROW, (*at)++, text, parameters, key->n);
	} while (trip->n < TRIP_MAX / 2 && needs_row(c, *at) &&
		 is_independent(c, first, *at));
	return 0;
}

static struct pg_value base_value(const struct committing *c)
{
	return (struct pg_value){ .bytes = &c->big_base, .len = 8, .oid = INT8_OID };
}

/* If the server generates another key, a put has reached another row, and an update has moved
 * one. */
static int check_generated_key(struct committing *c, const struct driver_write *write,
			       const struct value *after)
{
	const struct driver_view *view = write->view;
	const struct schema_key *key = &view->schema->keys[0];

	for (size_t i = 0; i < key->n; i++) {
		const struct driver_column *column = &view->columns[key->columns[i]];
		int at;

		if (!column->is_generated && !column->is_identity)
			continue;
		at = schema_column_by_number(view->now->schema, column->told->number);
		if (at >= 0 &&
		    value_compare(&write->values[key->columns[i]], &after[at]) != 0)
			return cell_refuse(
				c->call, CELL_INVALID_ARGUMENT,
				"%s with %s: PostgreSQL generates another '%s' for this row; "
				"only an insert may leave its key to the server",
				view->name, driver_write_print(c->commit, write),
				column->name);
	}
	return 0;
}

/* Record what the write at INDEX did, as RESULT says. */
static int take_write(struct committing *c, size_t index, const struct pg_result *result)
{
	const struct driver_write *write = &c->commit->writes[index];
	const struct driver_view *now = write->view->now;
	size_t n = now->schema->n_columns;
	struct value *before = NULL, *after = NULL;
	bool had = pg_rows(result) && pg_cell(result, 0, 0, &(size_t){ 0 });
	bool had_expired = had && !pg_integer(result, 0, 0);
	int r = 0;

	if (had_expired && write->told->kind == TABLE_WRITE_KIND_PUT)
		return cell_refuse(c->call, CELL_ALREADY_EXISTS,
				   "%s with %s has expired, but its key is not free: this "
				   "transaction wrote it, or other rows refer to it",
				   now->name, driver_write_print(c->commit, write));
	if ((!pg_rows(result) || had_expired) && write->told->kind != TABLE_WRITE_KIND_DELETE)
		return refuse_missing(c, write);
	if (!pg_rows(result))
		return 0;
	/* The log must not show that a row was parked. */
	if (c->steps && c->steps[index].before != c->steps[index].stored)
		before = c->steps[index].before;
	else if (had)
		r = row_read(c, now, result, 1, &before);
	/* A read takes such a row for missing, as expiry's does. Only a blind delete may go
	 * on. */
	if (!r && had_expired && c->in->n_reads && unit_is_coarse(now, before))
		return unit_fail(slot(c), now, UNIT_COARSE);
	if (!r && pg_integer(result, 0, n + 1))
		r = row_read(c, now, result, n + 2, &after);
	if (!r && after && write->told->kind != TABLE_WRITE_KIND_INSERT)
		r = check_generated_key(c, write, after);
	if (!r)
		r = driver_commit_record(c->commit, write, now, before, after);
	return r;
}

/* ---- why it failed ---- */

static int explain_read(struct committing *c, size_t index)
{
	const struct driver_view *table = c->commit->reads[index].view;

	if (is_in_doubt(c, index))
		return doubts_check(c->call, &c->doubts, table->relation);
	return cell_refuse(c->call, CELL_ABORTED, "%s: a row has changed since it was read",
			   table->name);
}

static int explain_write(struct committing *c, int r, size_t index)
{
	const struct pg_fault *fault = pg_fault(c->session);
	const struct driver_write *write = &c->commit->writes[index];
	const struct driver_view *table = write->view;
	const char *key = driver_write_print(c->commit, write);

	/* The server's detail has values: of an index, or of the whole row. */
	for (size_t i = 0; i < table->now->schema->n_columns; i++)
		if (table->now->columns[i].told->secret)
			return cell_refuse(c->call, r, "%s with %s: %s", table->name, key,
					   pg_fault_is(c->session, "22")
						   ? "a value does not fit its column"
						   : fault->message);
	if (strcmp(fault->sqlstate, "23505") == 0 && strcmp(fault->table, table->name) == 0) {
		/* "Key (owner)=(Ada) already exists." */
		return cell_refuse(c->call, r, "%s with %s: %s", table->name, key,
				   *fault->detail ? fault->detail : fault->message);
	}
	return cell_refuse(c->call, r, "%s with %s: %s%s%s", table->name, key, fault->message,
			   *fault->detail ? ": " : "", fault->detail);
}

/* The last trip: PREPARE TRANSACTION has its own reasons. */
static int explain_end(struct committing *c, int r)
{
	c->commit->is_stale |= pg_fault_is(c->session, "22012"); /* add_nested_checks() */
	if (!c->end ||
	    (!pg_fault_is(c->session, "55000") && !pg_fault_is(c->session, "53200")))
		return r;
	return cell_refuse(
		c->call, r,
		"PostgreSQL prepares no %stransactions: set max_prepared_transactions to more "
		"than %s in its postgresql.conf, and restart it",
		pg_fault_is(c->session, "53200") ? "more " : "",
		pg_fault_is(c->session, "53200") ? "it is" : "0");
}

static int explain(struct committing *c, int r, const struct trip *trip)
{
	const struct pg_fault *fault = pg_fault(c->session);
	const struct step *step =
		fault->statement < trip->n ? &trip->steps[fault->statement] : &trip->steps[0];

	if (!*fault->sqlstate)
		return r;
	if (step->kind == STEP_READ && strcmp(fault->sqlstate, "22012") == 0)
		return explain_read(c, step->index);
	/* A column, a table or a type that is not there: somebody else has changed them. */
	if (pg_fault_is(c->session, "42703") || pg_fault_is(c->session, "42P01") ||
	    pg_fault_is(c->session, "42704"))
		c->commit->is_stale = true;
	if (step->kind == STEP_WRITE && r != CELL_ABORTED && r != CELL_UNAVAILABLE)
		return explain_write(c, r, step->index);
	return r;
}

/* ---- the trips ---- */

static int trip_run(struct committing *c, struct trip *trip,
		    const struct pg_result *const **results)
{
	int r = pg_run(c->call, c->session, results);

	if (r)
		r = explain(c, r, trip);
	return r;
}

/* Add the reads, and run each trip that is full. The caller runs the last one. */
static int add_reads(struct committing *c, struct trip *trip)
{
	int r = c->doubts.n ? written_collect(c) : 0;

	for (size_t i = 0; !r && i < c->in->n_reads; i++) {
		if (trip->n >= TRIP_MAX) {
			r = trip_run(c, trip, NULL);
			trip->n = 0;
		}
		if (!r)
			r = add_read(c, trip, i);
	}
	return r;
}

/* TRIP has run. Begin the next one with the writes whose rows it has read. */
static int take_trip(struct committing *c, struct trip *trip,
		     const struct pg_result *const *results)
{
	const struct trip done = *trip;
	int r = 0;

	trip->n = 0;
	/* The answers live until the next trip, and adding to it does not touch them. */
	for (size_t i = 0; !r && i < done.n; i++) {
		const struct step *step = &done.steps[i];

		if (step->kind == STEP_WRITE)
			r = take_write(c, step->index, results[i]);
		if (step->kind == STEP_ROW)
			r = add_write(c, trip, step->index, results[i]);
		if (step->kind == STEP_ID) {
			c->commit->version = (uint64_t)pg_integer(results[i], 0, 0);
			pg_saw_transaction(postgres_of(c->s)->pg, c->commit->version);
			c->commit->version += __builtin_bswap64(c->big_base);
		}
	}
	return r;
}

/* Add the changes that are not yet logged. A trial is taken back, so it logs none. */
static int add_changes(struct committing *c, struct trip *trip)
{
	const struct driver_commit *commit = c->commit;
	const size_t first = c->n_logged - c->n_forgotten;
	int r = 0;

	if (!commit->is_trial && first < commit->n_changes)
		r = log_add(c->call, c->session, commit->version, c->n_logged,
			    commit->changes + first, commit->n_changes - first);
	if (r > 0)
		trip->steps[trip->n++] = (struct step){ .kind = STEP_OTHER };
	c->n_logged = c->n_forgotten + commit->n_changes;
	return r < 0 ? r : 0;
}

/*
 * The writes from FIRST up to END, and all changes so far, are added. Free the rows that they
 * have read since MARK: those of a short request may be many and long. A whole row keeps its
 * values there.
 */
static void rows_forget(struct committing *c, size_t first, size_t end,
			struct cell_arena_mark mark)
{
	for (size_t i = first; i < end; i++)
		if (c->in->writes[i].kind != TABLE_WRITE_KIND_INCREMENT &&
		    !driver_write_deletes(&c->commit->writes[i]))
			return;
	c->n_forgotten += c->commit->n_changes;
	c->commit->changes = NULL;
	c->commit->n_changes = 0;
	cell_rewind(c->call, mark);
}

/* Fill TRIP with writes from *AT on. One that needs its row ends it. */
static int add_writes(struct committing *c, struct trip *trip, size_t *at)
{
	while (*at < c->in->n_writes && trip->n < TRIP_MAX / 2) {
		int r;

		if (needs_row(c, *at))
			return add_rows(c, trip, at);
		r = add_write(c, trip, (*at)++, NULL);
		if (r)
			return r;
	}
	return 0;
}

/*
 * The writes, with what is in TRIP already. The last changes are added to the trip that ends
 * the transaction. A large commit sends the others earlier, and frees them.
 */
static int send_writes(struct committing *c, struct trip *trip)
{
	size_t at = 0;

	for (;;) {
		const struct cell_arena_mark mark = cell_mark(c->call);
		const struct pg_result *const *results;
		const size_t first = at;
		int r = add_writes(c, trip, &at);

		if (!r)
			r = trip_run(c, trip, &results);
		if (!r)
			r = take_trip(c, trip, results);
		if (r)
			return r;
		if (at == c->in->n_writes && !trip->n)
			return add_changes(c, trip);
		if (c->in->n_writes <= TRIP_MAX / 2)
			continue;
		r = add_changes(c, trip);
		if (r)
			return r;
		if (!c->in->want_rows)
			rows_forget(c, first, at, mark);
	}
}

int attempt_send(struct committing *c)
{
	struct trip trip = { .n = 0 };

	return send_writes(c, &trip) ?: pg_run(c->call, c->session, NULL);
}

static int run_writes(struct committing *c, struct trip *trip)
{
	const struct pg_value lock = lock_value(c);
	const struct pg_result *const *results;
	int r;

	if ((c->in->n_writes && !c->commit->is_trial) || c->end)
		trip_add(c, trip, STEP_ID, 0,
			 "SELECT pg_current_xact_id()::text::bigint, "
			 "pg_advisory_xact_lock_shared($1)",
			 &lock, 1);
	if (reorder_is_needed(c))
		r = trip_run(c, trip, &results) ?: take_trip(c, trip, results) ?: reorder_run(c);
	else
		r = send_writes(c, trip);
	c->wants_strict = r && reorder_may_help(c, r);
	return r;
}

/* ---- queries that join ---- */

/* Write, ask, and take the writes back. What the server has read still counts for
 * SERIALIZABLE. */
static int query_after_writes(struct committing *c, const struct query_request *query,
			      struct query_held *held)
{
	struct committing inner = *c;
	struct driver_commit trial;
	struct trip trip = { .n = 0 };
	int r = driver_commit_of_query(c->commit, query, &trial);

	if (r)
		return r;
	inner.commit = &trial;
	inner.in = trial.in;
	inner.end = NULL;
	trip_add(c, &trip, STEP_OTHER, 0, "SAVEPOINT cell_query", NULL, 0);
	r = run_writes(&inner, &trip);
	c->commit->is_stale = trial.is_stale;
	c->commit->violation = trial.violation;
	c->wants_strict = inner.wants_strict;
	if (!r)
		r = query_hold(c->call, postgres_of(c->s), c->session, query, held);
	if (!r)
		r = doubts_check_session(c->call, &c->doubts, c->session);
	if (r)
		return r;
	pg_add(c->session, "ROLLBACK TO cell_query", NULL, 0);
	return pg_do(c->call, c->session, "RELEASE cell_query", NULL, 0, NULL);
}

static int query_mark(void *c, const struct query_request *query,
		      uint8_t ret_mark[static DRIVER_MARK_SIZE])
{
	struct query_held held = { 0 };
	int r = query_after_writes(c, query, &held);

	memcpy(ret_mark, held.mark, sizeof held.mark);
	return r;
}

/* With the plan that the commit will have: rows without ORDER BY come in its order. */
int attempt_query(struct committing *c, const struct query_request *query,
		  struct query_held *held)
{
	int r;

	pg_add(c->session, "BEGIN ISOLATION LEVEL READ COMMITTED", NULL, 0);
	r = pg_do(c->call, c->session, "SET LOCAL enable_seqscan = off", NULL, 0, NULL);
	if (!r)
		r = query_after_writes(c, query, held);
	if (r)
		return r;
	return pg_do(c->call, c->session, "ROLLBACK", NULL, 0, NULL);
}

/* ---- the whole ---- */

static int reply_keep(struct committing *c)
{
	struct cell_bytes reply = { 0 };
	int r = driver_commit_reply(c->commit, &reply);
	const struct pg_value values[] = {
		{ .bytes = c->in->id, .len = DRIVER_ID_SIZE, .oid = BYTEA_OID },
		pg_bytes_value(reply.at, reply.len),
		base_value(c)
	};

	if (r)
		return r;
	pg_add(c->session,
	       "INSERT INTO cell.commits (id, version, reply) "
	       "VALUES ($1, pg_current_xact_id()::text::bigint + $3, $2)",
	       values, 3);
	return 0;
}

/*
 * A write may have waited for a migration. If that has changed only nested members, no
 * statement fails. These do, and the lock makes them look past the snapshot.
 */
static void add_nested_checks(struct committing *c)
{
	for (size_t i = 0; i < c->commit->n_views; i++) {
		const struct driver_view *now = c->commit->views[i]->now;
		const struct pg_value values[] = {
			pg_text_value(now->store),
			pg_text_value(now->name),
			{ .bytes = now->schema->digest,
			  .len = sizeof now->schema->digest,
			  .oid = BYTEA_OID },
		};

		if (now->schema->has_nested && !now->is_external)
			pg_add(c->session,
			       "SELECT 1 / count(*) FROM (SELECT FROM cell.tables WHERE store = $1 "
			       "AND name = $2 AND digest = $3 FOR SHARE) AS same",
			       values, 3);
	}
}

/*
 * SERIALIZABLE does not note what was read of a partition that is not there yet. So none may
 * appear while the transaction runs.
 */
static bool may_read_partitions(const struct committing *c)
{
	for (size_t i = 0; i < c->in->n_tables; i++)
		if (table_month_column(c->commit->views[i]->now->schema->told))
			return true;
	for (size_t i = 0; i < c->in->n_ranges; i++)
		if (c->commit->ranges[i].query)
			return true;
	return false;
}

int attempt_make_months(struct committing *c, size_t t)
{
	const struct driver_view *view = c->commit->views[t];
	const struct table_table *now = c->commit->views[t]->now->schema->told;
	int r = 0, month = schema_column_by_number(view->schema, table_month_column(now));
	struct strbuf sql = strbuf_new(cell_arena(c->call));

	if (month < 0)
		return 0;
	strbuf_put(&sql, "SELECT unnest('{");
	for (size_t i = 0, n = 0; !r && i < c->in->n_writes; i++) {
		const struct driver_write *write = &c->commit->writes[i];

		if (write->told->table != t || write->told->kind > TABLE_WRITE_KIND_INSERT)
			continue;
		r = driver_write_finish(c->commit, write, write->values);
		if (!r)
			strbuf_put(&sql, "%s%" PRId64, n++ ? "," : "",
				   write->values[month].integer);
	}
	strbuf_put(&sql, "}'::bigint[])");
	if (r)
		return r;
	return partitions_make(c->call, c->session, now, false, strbuf_text(&sql));
}

int attempt_commit(struct committing *c)
{
	struct trip trip = { .n = 0 };
	int r;

	trip_add(c, &trip, STEP_OTHER, 0, "BEGIN ISOLATION LEVEL SERIALIZABLE", NULL, 0);
	/*
	 * A small table costs less to read whole than by its index, and then all of it counts
	 * as read: whoever writes another row is in the way.
	 */
	trip_add(c, &trip, STEP_OTHER, 0, "SET LOCAL enable_seqscan = off", NULL, 0);
	if (may_read_partitions(c))
		trip_add(c, &trip, STEP_OTHER, 0,
			 "SELECT pg_advisory_xact_lock_shared(" PARTITIONS_LOCK ")", NULL, 0);
	r = add_reads(c, &trip);
	if (!r && c->in->n_ranges) {
		r = trip_run(c, &trip, NULL);
		trip.n = 0;
		for (size_t i = c->in->n_ranges; !r && i-- > 0;) {
			const struct driver_range *range = &c->commit->ranges[i];

			if (range->query)
				r = driver_query_check(range, query_mark, c, slot(c));
			else
				r = driver_check_range(c->s, range);
		}
	}
	if (!r)
		r = run_writes(c, &trip);
	if (!r && (c->in->n_writes || c->end))
		r = attempt_lock_reads(c);
	if (r)
		return r;
	if (c->in->n_writes)
		add_nested_checks(c);
	/* A commit that has only read needs no stored reply. */
	if (c->in->n_writes || c->end)
		r = reply_keep(c);
	if (c->end)
		pg_add_once(c->session, c->end);
	else
		pg_add(c->session, "COMMIT", NULL, 0);
	if (r)
		return r;
	r = pg_run(c->call, c->session, NULL);
	return r ? explain_end(c, r) : 0;
}
