/* Admin.History: the log of changes of some tables, as one snapshot has it. */
#include "../storage/beginning.h"
#include "../storage/horizon.h"
#include "../storage/rows.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <celldb.cell.h>

#define CHANGES_PER_ITEM 256
/* Changes that are read before other calls get a turn. */
#define CHANGES_PER_TURN 2048
/* The other tables of one commit that are named. */
#define OTHERS_MAX 64

struct history {
	struct cell_call *call;
	const struct celldb_history_request *in;
	struct sink *out;
	struct snapshot snapshot;
	const struct catalog_table **tables;
	struct celldb_logged_table *logged; /* for each of them */
	struct beginning *beginnings;       /* too */
	struct celldb_logged_reference *references;
	size_t n_tables, n_references;
	bool has_begun;
	/* the commit at hand */
	uint64_t commit;
	bool is_ours;
	uint32_t others[OTHERS_MAX];
	size_t n_others;
	/* the item that is being filled */
	struct cell_arena arena;
	struct celldb_logged_change *changes;
	size_t n_changes, size_bytes;
};

/* ---- the tables ---- */

/* The place of the table with ID, or `n_tables`. */
static size_t table_place(const struct history *history, uint32_t id)
{
	size_t i = 0;

	while (i < history->n_tables && history->tables[i]->id != id)
		i++;
	return i;
}

static int table_add(struct history *history, const struct catalog_table *table)
{
	const struct catalog_table **slot;

	if (table_place(history, table->id) < history->n_tables)
		return 0;
	slot = array_push(cell_arena(history->call), history->tables, history->n_tables);
	if (!slot)
		return no_memory(cell_error_slot(history->call), "a history");
	*slot = table;
	return 0;
}

static int referrers_add(struct history *history, size_t parent)
{
	const struct catalog_table *table = history->tables[parent];

	for (size_t i = 0; i < table->n_referrers; i++) {
		const struct catalog_reference *from = table->referrers[i];
		struct celldb_logged_reference *to;
		const int r = table_add(history, from->child);

		if (r < 0)
			return r;
		to = array_push(cell_arena(history->call), history->references,
				history->n_references);
		if (!to)
			return no_memory(cell_error_slot(history->call), "a history");
		to->child = (uint32_t)table_place(history, from->child->id);
		to->column = from->child->schema->columns[from->column].told->number;
		to->parent = (uint32_t)parent;
		to->parent_column = table->schema->columns[from->parent_column].told->number;
	}
	return 0;
}

/* It must not wait: references do not outlast that. */
static int tables_find(struct history *history, const struct catalog_peer *peer)
{
	const struct celldb_history_request *in = history->in;
	const struct view *view = &history->snapshot.view;
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_tables; i++) {
		const struct catalog_version *version;

		r = catalog_find(view->catalog, view->txn, &in->tables[i], peer, &version,
				 cell_error_slot(history->call));
		if (r == 0)
			r = table_add(history, version->table);
		if (r == 0 && history->n_tables == i)
			r = cell_refuse(history->call, CELL_INVALID_ARGUMENT,
					"%s is named twice", in->tables[i].name);
	}
	for (size_t i = 0; r == 0 && !in->without_rows && i < history->n_tables; i++)
		r = referrers_add(history, i);
	return r;
}

/* ---- walking the log ---- */

typedef int change_fn(struct history *history, uint64_t commit,
		      const struct record_change *change);

/* Call FN for the changes of the commits from FIRST to LAST. */
static int log_walk(struct history *history, uint64_t first, uint64_t last, change_fn *fn)
{
	struct cell_error *err = cell_error_slot(history->call);
	struct cell_store_bytes key, value;
	struct cell_store_cursor cursor;
	struct layout_key from;
	uint64_t commit;
	uint32_t n;
	int r = cell_store_cursor_open(&history->snapshot.txn, &cursor, err);

	if (r < 0)
		return r;
	layout_change(&from, first, 0);
	r = cell_store_seek(&cursor, layout_bytes(&from), false, &key, &value, err);
	for (uint64_t i = 1; r == 0 && layout_read_change(key, &commit, &n) && commit <= last;
	     i++) {
		struct record_change change;

		r = record_change_decode(&change, value, err) ?: fn(history, commit, &change);
		if (r == 0 && i % CHANGES_PER_TURN == 0)
			r = cell_sleep_ms(history->call, 0);
		if (r == 0)
			r = cell_store_next(&cursor, false, &key, &value, err);
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

/* ---- how far it reaches ---- */

/* The log still has the changes from before a table was rewritten, but in their old form. */
static int on_old_change(struct history *history, uint64_t commit,
			 const struct record_change *change)
{
	const size_t i = table_place(history, change->table);
	struct celldb_logged_table *logged = &history->logged[i];

	if (i == history->n_tables || commit > history->tables[i]->log_from)
		return 0;
	logged->was_rewritten = true;
	logged->kept_after_commit = commit;
	if ((int64_t)change->at_us > logged->kept_after_us)
		logged->kept_after_us = (int64_t)change->at_us;
	return 0;
}

static int on_early_change(struct history *history, uint64_t commit,
			   const struct record_change *change)
{
	const size_t i = table_place(history, change->table);

	if (i < history->n_tables)
		beginning_step(&history->beginnings[i], commit, change);
	return 0;
}

/* A move of more rows than the log keeps has pushed the table's making out of it. */
static bool is_young(const struct history *history, size_t i, const struct record_meta *head)
{
	if (history->logged[i].was_rewritten)
		return false;
	if (history->tables[i]->log_from >= head->log_from)
		return true;
	return history->beginnings[i].earlier_us != 0;
}

static int beginnings_find(struct history *history, const struct record_meta *head)
{
	int r;

	history->beginnings = cell_arena_calloc(cell_arena(history->call), history->n_tables,
						sizeof *history->beginnings);
	if (!history->beginnings)
		return no_memory(cell_error_slot(history->call), "a history");
	r = log_walk(history, head->log_from + 1, head->version, on_early_change);
	for (size_t i = 0; r == 0 && i < history->n_tables; i++) {
		const struct beginning *beginning = &history->beginnings[i];
		const int64_t at_us = (int64_t)beginning->at_us;
		struct celldb_logged_table *logged = &history->logged[i];

		/* The log may have only the last batch of a move, after any pause. */
		if (is_young(history, i, head))
			logged->began_us = beginning->first_us ? at_us : cell_time_now();
		else if (!logged->was_rewritten && at_us > logged->kept_after_us)
			logged->kept_after_us = at_us;
	}
	return r;
}

static int tables_send(struct history *history, const struct record_meta *head)
{
	struct cell_error *err = cell_error_slot(history->call);
	uint64_t horizon_us = 0, last_old = 0;
	int r = horizon_read(&history->snapshot.txn, head, (uint64_t)cell_time_now(),
			     &horizon_us, err);

	if (r < 0)
		return r;
	history->logged = cell_arena_calloc(cell_arena(history->call), history->n_tables,
					    sizeof *history->logged);
	if (!history->logged)
		return no_memory(err, "a history");
	for (size_t i = 0; i < history->n_tables; i++) {
		history->logged[i] = (struct celldb_logged_table){
			.table = history->tables[i]->schema->told,
			.kept_after_us = (int64_t)horizon_us,
			.kept_after_commit = head->log_from
		};
		if (history->tables[i]->log_from > last_old)
			last_old = history->tables[i]->log_from;
	}
	r = log_walk(history, head->log_from + 1, last_old, on_old_change);
	if (r == 0 && history->in->after_us && !history->in->without_rows)
		r = beginnings_find(history, head);
	if (r < 0)
		return r;
	return history->out->send(history->out, &(struct celldb_history_item){
							.n_tables = history->n_tables,
							.tables = history->logged,
							.n_references = history->n_references,
							.references = history->references });
}

/* ---- the changes ---- */

static int item_send(struct history *history)
{
	const struct celldb_history_item item = { .n_changes = history->n_changes,
						  .changes = history->changes };
	const int r = item.n_changes ? history->out->send(history->out, &item) : 0;

	cell_arena_reset(&history->arena);
	history->n_changes = history->size_bytes = 0;
	return r;
}

static int item_add(struct history *history, const struct celldb_logged_change *change)
{
	history->changes[history->n_changes++] = *change;
	history->size_bytes += change->n_before + change->n_after;
	if (history->n_changes == CHANGES_PER_ITEM || history->size_bytes >= SERVE_ITEM_BYTES)
		return item_send(history);
	return 0;
}

/* Fill in one side of a change, and its key. STORED may be sealed, or have undeclared fields.
 */
static int side_encode(struct history *history, const struct record_change *change,
		       struct cell_store_bytes stored, struct celldb_logged_change *logged,
		       const uint8_t **ret, size_t *ret_len)
{
	const struct catalog_table *table = history->tables[logged->table];
	struct cell_error *err = cell_error_slot(history->call);
	struct value *values = rows_values(table, &history->arena);
	struct cell_store_bytes row, key;
	int r;

	if (!values)
		return no_memory(err, "a history");
	r = rows_decode(snapshot_view(&history->snapshot), table, change->key, stored, values,
			&history->arena, err);
	if (r < 0)
		return r;
	row = rows_wire_values(table, values, &history->arena);
	for (size_t i = 0; i < table->schema->n_columns; i++)
		if (!table->schema->columns[i].is_key)
			values[i] = (struct value){ .kind = VALUE_NULL };
	key = rows_wire_values(table, values, &history->arena);
	if (!row.at || !key.at)
		return no_memory(err, "a history");
	logged->key = key.at;
	logged->n_key = key.len;
	*ret = row.at;
	*ret_len = row.len;
	return 0;
}

/* Name the other tables of the commit at hand, if it has changed one of ours. */
static int commit_end(struct history *history)
{
	int r = 0;

	for (size_t i = 0; r == 0 && history->is_ours && i < history->n_others; i++) {
		const struct catalog_table *table =
			catalog_by_id(history->snapshot.view.catalog, history->others[i]);
		struct celldb_logged_change logged = { .commit = history->commit };

		if (!table)
			continue;
		logged.other_table = cell_arena_printf(&history->arena, "%s/%s", table->store,
						       table->name);
		if (!logged.other_table)
			return no_memory(cell_error_slot(history->call), "a history");
		r = item_add(history, &logged);
	}
	history->is_ours = false;
	history->n_others = 0;
	return r;
}

static void other_add(struct history *history, uint32_t id)
{
	for (size_t i = 0; i < history->n_others; i++)
		if (history->others[i] == id)
			return;
	if (history->n_others < OTHERS_MAX)
		history->others[history->n_others++] = id;
}

static int on_change(struct history *history, uint64_t commit,
		     const struct record_change *change)
{
	const size_t i = table_place(history, change->table);
	struct celldb_logged_change logged = { .commit = commit,
					       .at_us = (int64_t)change->at_us,
					       .table = (uint32_t)i,
					       .has_before = change->before.at != NULL,
					       .has_after = change->after.at != NULL,
					       .other_table = "" };
	int r = commit == history->commit ? 0 : commit_end(history);

	if (r < 0)
		return r;
	history->commit = commit;
	if (i == history->n_tables || commit <= history->tables[i]->log_from) {
		other_add(history, change->table);
		return 0;
	}
	if (!history->has_begun && logged.at_us <= history->in->after_us)
		return 0;
	history->has_begun = history->is_ours = true;
	if (logged.has_before && !history->in->without_rows)
		r = side_encode(history, change, change->before, &logged, &logged.before,
				&logged.n_before);
	if (r == 0 && logged.has_after && !history->in->without_rows)
		r = side_encode(history, change, change->after, &logged, &logged.after,
				&logged.n_after);
	return r ?: item_add(history, &logged);
}

static int run(struct history *history, const struct catalog_peer *peer)
{
	uint64_t after = history->in->after_commit;
	struct record_meta head;
	int r = serve_head(&history->snapshot.view, &head, cell_error_slot(history->call));

	if (r == 0)
		r = tables_find(history, peer) ?: tables_send(history, &head);
	if (r < 0 || after >= head.version)
		return r;
	if (after < head.log_from)
		after = head.log_from;
	r = log_walk(history, after + 1, head.version, on_change);
	if (r < 0)
		return r;
	return commit_end(history) ?: item_send(history);
}

int serve_history(struct database *db, struct cell_call *call, const struct request *request)
{
	struct history history = { .call = call, .in = request->in, .out = request->sink };
	int r;

	history.changes = cell_arena_calloc(cell_arena(call), CHANGES_PER_ITEM,
					    sizeof *history.changes);
	if (!history.changes)
		return no_memory(cell_error_slot(call), "a history");
	r = snapshot_open(db->reader, &history.snapshot, cell_error_slot(call));
	if (r < 0)
		return r;
	cell_arena_init(&history.arena, 0);
	r = run(&history, &request->peer);
	cell_arena_deinit(&history.arena);
	snapshot_close(&history.snapshot);
	return r;
}
