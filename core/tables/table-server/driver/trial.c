#include <cell/internal/driver/trial.h>

#include "apply.h"
#include "inside.h"
#include "request.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <string.h>

/* The rows wait here, so that no lock waits for the client. */
#define HELD_BYTES_MAX ((size_t)128 << 20)
#define ITEM_BYTES     65536

struct finding {
	struct reading reading;
	struct driver_found *found;
};

static int row_keep(const struct driver_env *env, const struct driver_view *view,
		    const struct value *values, struct driver_found *found)
{
	const struct driver_env kept = { .arena = &found->arena, .err = env->err };
	struct cell_bytes *row = array_push(&found->arena, found->rows, found->n_rows);

	if (!row)
		return no_memory(env->err, "the rows of %s", view->name);
	if (found->arena.held_bytes > HELD_BYTES_MAX)
		return cell_fail(
			env->err, CELL_RESOURCE_EXHAUSTED,
			"behind these writes, a cursor over %s may have at most %zu MiB: "
			"give it a limit, or read before you write",
			view->name, HELD_BYTES_MAX >> 20);
	return driver_row_encode(&kept, view, values, row);
}

static int on_row(struct reading *reading, const struct driver_row *row)
{
	const struct finding *it = cell_container_of(reading, struct finding, reading);

	return row_keep(&reading->env, reading->scan->view, row->values, it->found);
}

static int scan_read(struct driver_txn *txn, size_t table, const struct query_request *in,
		     struct driver_found *found)
{
	const struct driver_commit *commit = txn->commit;
	struct driver_scan scan;
	struct finding it = { .reading.scan = &scan, .found = found };
	int r = request_scan(&commit->env, commit->known[table], commit->views[table],
			     in->scan, &scan);

	if (r)
		return r;
	if (!in->only_counts)
		it.reading.on_row = on_row;
	r = apply_scan(txn, &it.reading);
	found->count = it.reading.n;
	return r;
}

static int get_read(struct driver_txn *txn, size_t table, const struct table_get_request *in,
		    struct driver_found *found)
{
	const struct driver_commit *commit = txn->commit;
	const struct driver_view *view = commit->views[table];
	const struct cell_bytes bytes = { .at = in->key, .len = in->n_key };
	const struct driver_env *env = &commit->env;
	const struct schema_key *key;
	struct driver_row row = { 0 };
	struct value *values;
	int r = request_index(env, commit->known[table], view, in->index, &key);

	if (!r)
		r = request_key(env, view, key, bytes, &values)
			    ?: txn->get(txn, view, key, values, &row);
	if (r || !row.values ||
	    reading_is_expired(view->schema, row.values, commit->moment.now_us))
		return r;
	return driver_row_unseal(env, view, row.values, &row.values)
		       ?: row_keep(env, view, row.values, found);
}

int driver_trial_read(struct driver_txn *txn, const struct query_request *in,
		      struct driver_found *found)
{
	const struct table_commit_request *writes = txn->commit->in;
	const struct table_table_ref *table = in->get ? in->get->table : in->scan->table;

	/* An earlier attempt may have left rows. */
	cell_arena_reset(&found->arena);
	found->rows = NULL;
	found->n_rows = 0;
	for (size_t i = 0; table && i < writes->n_tables; i++) {
		if (writes->tables[i].version != table->version ||
		    strcmp(writes->tables[i].name, table->name) != 0)
			continue;
		if (in->get)
			return get_read(txn, i, in->get, found);
		return scan_read(txn, i, in, found);
	}
	return cell_fail(txn->commit->env.err, CELL_INVALID_ARGUMENT,
			 "the read names no table of its transaction");
}

int driver_trial_send(struct query_item_sink *out, const struct driver_found *found)
{
	struct query_item item = { .rows = found->rows };
	size_t bytes = 0;

	for (size_t i = 0; i < found->n_rows; i++) {
		if (bytes >= ITEM_BYTES) {
			const int r = query_item_send(out, &item);

			if (r)
				return r;
			item = (struct query_item){ .rows = &found->rows[i] };
			bytes = 0;
		}
		item.n_rows++;
		bytes += found->rows[i].len + sizeof *found->rows;
	}
	item.done = true;
	item.rows_read = found->count;
	return query_item_send(out, &item);
}

int driver_traits_send(struct cell_call *call, struct driver *driver,
		       const struct table_table_ref *table, driver_traits_fn *read,
		       struct query_item_sink *out)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	DRIVER_VIEW *view = NULL;
	struct query_traits traits = { 0 };
	const struct table_table *declared;
	int r = driver_open(&s) ?: driver_view_find(&s, table, &view);

	if (r)
		return r;
	declared = view->now->schema->told;
	traits.is_adopted = view->now->is_adopted;
	for (size_t i = 0; i < declared->n_references; i++)
		traits.follows |=
			declared->references[i].on_delete != TABLE_ON_DELETE_RESTRICT;
	if (traits.is_adopted)
		r = read(&s, view->now, &traits);
	driver_close(&s);
	return r
		       ?: query_item_send(out, &(struct query_item){ .done = true,
								     .traits = &traits });
}
