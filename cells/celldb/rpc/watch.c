/*
 * Tables.Watch: the log of changes from a point on, then what comes.
 *
 * look.c gives a point plus one as `after`, without `has_after`. It gets what the log still
 * has behind that point, and then an item without changes.
 */
#include "../storage/record.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/mode.h>
#include <cell/memoized.h>
#include <string.h>

/* Changes of one item: a commit with more of them takes several. */
#define CHANGES_PER_ITEM 256
/* Changes that are read before other calls get a turn. Those of other tables count, too. */
#define CHANGES_PER_TURN 2048

struct watch {
	struct database *db;
	struct cell_call *call;
	const struct catalog_table *table;
	uint32_t table_id;
	struct snapshot snapshot;
	struct sink *out;
	uint64_t after; /* what was sent */
	bool is_look;
	uint64_t declared; /* for a named reader or a cache: the table's version at the start
			    */
	struct watcher watcher;
	/* the item that is being filled */
	struct cell_arena arena;
	struct table_change *changes;
	size_t n, bytes;
	uint64_t at;
};

/* ---- items ---- */

static int send(struct watch *watch)
{
	struct table_changes item = { .at = watch->at,
				      .n_changes = watch->n,
				      .changes = watch->changes };
	int r = 0;

	if (watch->n)
		r = watch->out->send(watch->out, &item);
	cell_arena_reset(&watch->arena);
	watch->n = watch->bytes = 0;
	return r;
}

static int side(struct watch *watch, const struct record_change *change,
		struct cell_store_bytes stored, const uint8_t **ret, size_t *ret_n)
{
	struct cell_store_bytes wire;
	int r;

	if (!stored.at)
		return 0;
	r = rows_wire(snapshot_view(&watch->snapshot), watch->table, change->key, stored,
		      &watch->arena, &wire, cell_error_slot(watch->call));
	if (r < 0)
		return r;
	*ret = wire.at;
	*ret_n = wire.len;
	return 0;
}

static int add(struct watch *watch, uint64_t at, const struct record_change *change)
{
	struct table_change *to;
	int r = 0;

	if (watch->n && (watch->at != at || watch->n == CHANGES_PER_ITEM ||
			 watch->bytes >= SERVE_ITEM_BYTES))
		r = send(watch);
	if (r < 0)
		return r;
	watch->at = at;
	to = &watch->changes[watch->n];
	memset(to, 0, sizeof *to);
	r = side(watch, change, change->before, &to->before, &to->n_before);
	if (r == 0)
		r = side(watch, change, change->after, &to->row, &to->n_row);
	watch->n += r == 0;
	watch->bytes += to->n_before + to->n_row;
	return r;
}

/* ---- the log ---- */

static int is_kept(struct watch *watch, const struct record_meta *head)
{
	uint64_t from = head->log_from > watch->table->log_from ? head->log_from
								: watch->table->log_from;

	if (watch->is_look && watch->after < from)
		watch->after = from;
	if (watch->after >= from)
		return 0;
	return cell_refuse(watch->call, CELL_OUT_OF_RANGE,
			   "changes of %s are kept only after version %" PRIu64 ", not from "
			   "%" PRIu64 " on",
			   watch->table->name, from, watch->after);
}

/* All that the snapshot has behind `after`. */
static int walk(struct watch *watch)
{
	struct cell_error *err = cell_error_slot(watch->call);
	struct cell_store_bytes key, value;
	struct cell_store_cursor cursor;
	struct record_change change;
	struct layout_key from;
	uint64_t version;
	size_t n_read = 0;
	uint32_t n;
	int r = cell_store_cursor_open(&watch->snapshot.txn, &cursor, err);

	if (r < 0)
		return r;
	layout_change(&from, watch->after + 1, 0);
	for (r = cell_store_seek(&cursor, layout_bytes(&from), false, &key, &value, err);
	     r == 0 && layout_read_change(key, &version, &n);
	     r = cell_store_next(&cursor, false, &key, &value, err)) {
		r = record_change_decode(&change, value, err);
		if (r == 0 && change.table == watch->table_id)
			r = add(watch, version, &change);
		if (r == 0 && ++n_read % CHANGES_PER_TURN == 0)
			r = cell_sleep_ms(watch->call, 0);
		if (r < 0)
			break;
	}
	cell_store_cursor_close(&cursor);
	if (r < 0)
		return r;
	return send(watch);
}

/*
 * Who goes on at another copy needs a recent point, also if the table is quiet. Who merges
 * shards must also hear that a commit is whole.
 */
static int tell_progress(struct watch *watch)
{
	if (!watch->is_look && table_mode_of(watch->table->schema->told) != TABLE_SHARDED &&
	    (!watch->db->engine->options.log || watch->after <= watch->at))
		return 0;
	watch->at = watch->after;
	return watch->out->send(watch->out, &(struct table_changes){ .at = watch->at });
}

static int round_of(struct watch *watch)
{
	struct cell_error *err = cell_error_slot(watch->call);
	struct record_meta head;
	int r = serve_head(&watch->snapshot.view, &head, err);

	if (r < 0)
		return r;
	watch->table = catalog_by_id(watch->snapshot.view.catalog, watch->table_id);
	if (!watch->table)
		return cell_refuse(watch->call, CELL_NOT_FOUND, "the table is gone");
	if (watch->declared && watch->declared != watch->table->schema->version)
		return cell_refuse(watch->call, CELL_ABORTED, "the table has changed");
	r = is_kept(watch, &head);
	if (r == 0 && head.version > watch->after)
		r = walk(watch);
	if (r < 0)
		return r;
	watch->after = head.version;
	return tell_progress(watch);
}

static int begin(struct watch *watch, const struct table_watch_request *in,
		 const struct catalog_peer *peer)
{
	struct cell_error *err = cell_error_slot(watch->call);
	const struct view *view = &watch->snapshot.view;
	const struct catalog_version *version;
	struct record_meta head;
	int r = catalog_find(view->catalog, view->txn, in->table, peer, &version, err);

	if (r == 0)
		r = serve_head(view, &head, err);
	if (r < 0)
		return r;
	watch->table_id = version->table->id;
	watch->is_look = !in->has_after && in->after;
	if (grant_of(version->table->schema->told, peer->cell) ||
	    cell_call_value(watch->call, CELL_MEMOIZED_WATCH))
		watch->declared = version->table->schema->version;
	if (in->has_after)
		watch->after = in->after;
	else if (watch->is_look)
		watch->after = in->after - 1;
	else
		watch->after = head.version;
	watch->at = watch->after;
	if (watch->is_look)
		return 0;
	if (watch->after > head.version)
		return cell_refuse(watch->call, CELL_OUT_OF_RANGE,
				   "cannot watch after version %" PRIu64
				   "; the latest is %" PRIu64,
				   watch->after, head.version);
	if (in->has_after)
		return 0;
	return watch->out->send(watch->out, &(struct table_changes){ .at = head.version });
}

/* Named readers and caches never leave, and go on at the next instance. So no drain waits. */
static int news_wait(struct watch *watch)
{
	int r;

	if (watch->declared)
		cell_idle_begin(watch->call);
	r = cell_event_wait(watch->call, &watch->watcher.event);
	if (watch->declared)
		cell_idle_end(watch->call);
	return r;
}

int serve_watch(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct table_watch_request *in = request->in;
	struct watch watch = { .db = db, .call = call, .out = request->sink };
	int r;

	if (!in->table)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	if (db->context->n_watches >= SERVE_WATCHES_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%u watches are open, limit %d", db->context->n_watches,
				   SERVE_WATCHES_MAX);
	watch.changes =
		cell_arena_calloc(cell_arena(call), CHANGES_PER_ITEM, sizeof *watch.changes);
	if (!watch.changes)
		return cell_refuse(call, -ENOMEM, "no memory to watch with");
	cell_arena_init(&watch.arena, 0);
	db->context->n_watches++;
	watchers_add(&db->watchers, &watch.watcher);
	r = snapshot_open(db->reader, &watch.snapshot, cell_error_slot(call));
	if (r == 0)
		r = begin(&watch, in, &request->peer);
	snapshot_close(&watch.snapshot);
	while (r == 0) {
		r = snapshot_open(db->reader, &watch.snapshot, cell_error_slot(call));
		if (r == 0)
			r = round_of(&watch);
		/* Kept over a wait it would keep the store from reusing what is old. */
		snapshot_close(&watch.snapshot);
		if (r == 0 && db->is_retired)
			r = cell_refuse(call, CELL_UNAVAILABLE,
					"this copy of the table was replaced");
		if (r == 0)
			r = news_wait(&watch);
	}
	db->context->n_watches--;
	watchers_remove(&db->watchers, &watch.watcher);
	cell_arena_deinit(&watch.arena);
	return r;
}
