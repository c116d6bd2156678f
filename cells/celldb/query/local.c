/* The tables of one database as sources, all of one snapshot. */
#include "source.h"

#include "../rpc/serve.h"
#include "../storage/range.h"
#include "../storage/ties.h"
#include "joined.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <query.cell.h>
#include <string.h>

struct local {
	struct source source;
	struct snapshot *snapshot;
	struct view view; /* without the loop's cache and keys */
};

struct local_cursor {
	struct source_cursor base;
	struct cell_store_cursor store;
	const struct source_range *range;
	struct layout_key
		first; /* where to begin; its head is that of all keys of the index */
	size_t head;
	bool has_begun;
	bool is_single; /* the range has at most one row */
	struct ties *ties; /* or NULL */
};

static struct local *local_of(const struct source_cursor *cursor)
{
	return cell_container_of(cursor->source, struct local, source);
}

static int seek(struct source_cursor *base, const struct source_range *range,
		struct cell_error *err)
{
	struct local_cursor *cursor = (struct local_cursor *)base;
	struct local *local = local_of(base);
	const struct catalog_table *table = base->source->table;
	const struct schema_key *key = &table->indexes[range->index].key;
	struct cell_store_bytes from = range->backwards ? range->high : range->low;

	local->view.cache = snapshot_take_cache(local->snapshot);
	if (range->index)
		layout_index(&cursor->first, table->id, table->indexes[range->index].id);
	else
		layout_rows(&cursor->first, table->id);
	cursor->head = cursor->first.len;
	cursor->range = range;
	cursor->has_begun = false;
	cursor->is_single = range->low.at == range->high.at && range->n_from == key->n &&
			    rows_is_unique(table, range->index, range->from);
	if (CELL_UNLIKELY(cursor->ties))
		ties_free(cell_steal(&cursor->ties));
	if (CELL_UNLIKELY(from.len == TIES_PREFIX) && range->index && cursor->is_single)
		return rows_index_key(table, range->index, range->from,
				      (struct cell_store_bytes){ 0 }, &cursor->first, err);
	(void)layout_append(&cursor->first, from.at, from.len);
	if (range->backwards && !cursor->is_single)
		layout_fill(&cursor->first);
	if (cursor->store.handle || cursor->is_single)
		return 0;
	return cell_store_cursor_open(local->view.txn, &cursor->store, err);
}

static bool is_past(const struct local_cursor *cursor, struct cell_store_bytes key)
{
	const struct source_range *range = cursor->range;
	struct cell_store_bytes end = range->backwards ? range->low : range->high;
	size_t len = key.len - cursor->head;
	int order;

	if (key.len < cursor->head || memcmp(key.at, cursor->first.bytes, cursor->head) != 0)
		return true;
	order = memcmp((const uint8_t *)key.at + cursor->head, end.at,
		       len < end.len ? len : end.len);
	return range->backwards ? order < 0 : order > 0;
}

static int row_take(struct source_row *row, const struct rows_row *stored)
{
	row->version = stored->version;
	row->bytes = stored->bytes;
	return 0;
}

static int fetch(struct source_cursor *cursor, struct source_row *row, struct cell_error *err)
{
	const struct catalog_table *table = cursor->source->table;
	struct rows_row stored;
	int r = rows_get(&local_of(cursor)->view, table, row->key, &stored, err);

	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "%s: an index points to a missing row",
				 table->name);
	if (r)
		return r;
	return row_take(row, &stored);
}

static bool tie_next(struct local_cursor *cursor, struct source_row *ret)
{
	const struct tie *tie = ties_next(&cursor->ties);

	if (tie)
		*ret = (struct source_row){ .key = tie->key };
	return tie != NULL;
}

/* The cursor is at the long entry KEY, whose row has the key OWN. */
__attribute__((noinline)) static int long_entry_take(struct local_cursor *cursor,
						     struct cell_store_bytes key,
						     struct cell_store_bytes own,
						     struct source_row *ret,
						     struct cell_error *err)
{
	const struct ties_walk walk = { .view = &local_of(&cursor->base)->view,
					.table = cursor->base.source->table,
					.index = cursor->range->index,
					.cursor = &cursor->store,
					.backwards = cursor->range->backwards };
	int r;

	if (cursor->is_single) {
		*ret = (struct source_row){ .key = own };
		return 0;
	}
	r = ties_read(&cursor->ties, &walk, key, own, err);
	if (r == 0)
		(void)tie_next(cursor, ret);
	return r;
}

static int entry_next(struct source_cursor *base, struct source_row *ret,
		      struct cell_error *err)
{
	struct local_cursor *cursor = (struct local_cursor *)base;
	const struct source_range *range = cursor->range;
	struct cell_store_bytes key = layout_bytes(&cursor->first), value;
	struct rows_row stored;
	int r;

	if (cursor->has_begun && cursor->is_single)
		return CELL_STORE_ABSENT;
	if (CELL_UNLIKELY(cursor->ties) && tie_next(cursor, ret))
		return 0;
	if (cursor->has_begun)
		r = cell_store_next(&cursor->store, range->backwards, &key, &value, err);
	else if (cursor->is_single)
		r = view_get(&local_of(base)->view, key, &value, err);
	else
		r = cell_store_seek(&cursor->store, key, range->backwards, &key, &value, err);
	cursor->has_begun = true;
	if (r)
		return r;
	if (!cursor->is_single && is_past(cursor, key))
		return CELL_STORE_ABSENT;
	if (CELL_UNLIKELY(key.len > TIES_SHARED) && range->index)
		return long_entry_take(cursor, key, value, ret, err);
	key = (struct cell_store_bytes){ (const uint8_t *)key.at + cursor->head,
					 key.len - cursor->head };
	*ret = (struct source_row){ .key = range->index ? value : key, .entry = key };
	if (range->index)
		return 0;
	r = rows_split(value, &stored, err);
	if (r)
		return r;
	return row_take(ret, &stored);
}

static int next(struct source_cursor *cursor, struct source_row *ret, struct cell_error *err)
{
	const struct catalog_table *table = cursor->source->table;
	int r;

	do {
		r = entry_next(cursor, ret, err);
		if (r == 0 && table->schema->expires && !ret->bytes.at)
			r = fetch(cursor, ret, err);
	} while (r == 0 && rows_is_expired(table, ret->bytes, local_of(cursor)->view.now_us));
	return r;
}

static void close_cursor(struct source_cursor *base)
{
	ties_free(((struct local_cursor *)base)->ties);
	snapshot_release_cache(local_of(base)->snapshot);
	cell_store_cursor_close(&((struct local_cursor *)base)->store);
}

static int mark(struct source *source, struct table_range_read *read,
		struct cell_arena *arena, struct cell_error *err)
{
	return serve_mark_in(arena, &cell_container_of(source, struct local, source)->view,
			     &read->mark, &read->n_mark, err);
}

int source_local(struct source **ret, struct snapshot *snapshot, const char *keys,
		 const struct table_table_ref *ref, const struct catalog_peer *peer,
		 struct cell_arena *arena, struct cell_error *err)
{
	static const struct source_ops ops = {
		sizeof(struct local_cursor), seek, next, fetch, close_cursor, mark
	};
	struct local *local = cell_arena_alloc(arena, sizeof *local);
	const struct catalog_version *version;
	int r;

	if (!local)
		return no_memory(err, "a query");
	r = catalog_find(snapshot->view.catalog, &snapshot->txn, ref, peer, &version, err);
	if (r < 0)
		return r;
	*local = (struct local){ { &ops, version->table, version->table->n_indexes,
				   version->former ?: version->table->schema, keys,
				   .is_lasting = true },
				 snapshot,
				 { .txn = &snapshot->txn, .now_us = snapshot->view.now_us } };
	*ret = &local->source;
	return 0;
}

int serve_query(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct query_request *in = request->in;
	struct cell_error *err = cell_error_slot(call);
	struct source **sources =
		cell_arena_calloc(cell_arena(call), in->n_tables + 1, sizeof(void *));
	struct snapshot snapshot;
	int r;

	if (!sources)
		return no_memory(err, "a query");
	r = snapshot_open(db->reader, &snapshot, err);
	if (r < 0)
		return r;
	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = source_local(&sources[i], &snapshot, db->keys, &in->tables[i],
				 &request->peer, cell_arena(call), err);
	if (r == 0)
		r = joined_run(db->context, call, request, sources);
	snapshot_close(&snapshot);
	return r;
}
