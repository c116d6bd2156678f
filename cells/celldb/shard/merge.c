/* Reads of all shards, whose answers become one. Each shard reads a snapshot of its own. */
#include "../storage/mark.h"
#include "fan.h"
#include "inside.h"

#include <cell/cell.h>
#include <shard.cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/row.h>
#include <celldb.cell.h>
#include <string.h>

#define ITEM_BYTES    4096
#define ROWS_PER_ITEM 128

/* The next row of a shard. */
struct head {
	const struct table_rows *item; /* NULL: there is none */
	size_t at;
	struct value *values;
};

struct merge {
	struct cell_call *call;
	const struct table_scan_request *in;
	struct sink *out;
	const struct schema *schema;
	struct shard_span span;
	struct fan *fan;
	struct head heads[SHARDS_MAX];
	/* Shards that have a row; the one whose row comes next is the last. */
	uint32_t order[SHARDS_MAX], n_order;
	uint8_t mark[SHARDS_MAX * SHARD_MARK_SIZE];
	/* the item that is being filled */
	struct cell_arena arena;
	struct cell_bytes rows[ROWS_PER_ITEM];
	uint64_t versions[ROWS_PER_ITEM];
	size_t n, bytes;
};

/* Shard 0 answers for homes that have no shards yet. Those will begin with version 0. */
static bool has_mark(const struct schema *schema, uint32_t shard)
{
	return shard != 0 || !table_home_column(schema->told);
}

static bool comes_before(const struct merge *merge, uint32_t shard, uint32_t other)
{
	const struct value *a = merge->heads[shard].values, *b = merge->heads[other].values;
	const struct schema_key *own = merge->schema->keys, *key = own + merge->in->index;
	int order = row_key_compare(key, a, b, key->n);

	if (order == 0)
		order = row_key_compare(own, a, b, own->n);
	return merge->in->backwards ? order > 0 : order < 0;
}

static void order_insert(struct merge *merge, uint32_t shard)
{
	uint32_t low = 0, high = merge->n_order;

	while (low < high) {
		uint32_t middle = (low + high) / 2;

		if (comes_before(merge, shard, merge->order[middle]))
			low = middle + 1;
		else
			high = middle;
	}
	memmove(&merge->order[low + 1], &merge->order[low],
		(merge->n_order++ - low) * sizeof *merge->order);
	merge->order[low] = shard;
}

/* Give up the shard's item, and wait for its next. */
static int item_next(struct merge *merge, uint32_t shard)
{
	struct head *head = &merge->heads[shard];
	const void *item = NULL;
	int r;

	if (head->item)
		fan_drop(merge->fan, shard);
	r = fan_first(merge->fan, shard, &item);
	head->item = item;
	head->at = 0;
	if (item && head->item->n_versions != head->item->n_rows)
		return cell_refuse(merge->call, CELL_INTERNAL,
				   "shard %u sent rows without versions", shard);
	if (item && head->item->n_mark == SHARD_MARK_SIZE && has_mark(merge->schema, shard))
		memcpy(merge->mark + (shard - merge->span.first) * SHARD_MARK_SIZE,
		       head->item->mark, SHARD_MARK_SIZE);
	return r;
}

/* Put the shard in its place, if it has another row. */
static int head_load(struct merge *merge, uint32_t shard)
{
	struct head *head = &merge->heads[shard];
	struct cell_arena_mark mark;
	int r = 0;

	while (r == 0 && head->item && head->at == head->item->n_rows)
		r = item_next(merge, shard);
	if (r < 0 || !head->item)
		return r;
	/* Only lists need the arena, and no key has one. */
	mark = cell_mark(merge->call);
	r = row_decode(merge->schema, head->item->rows[head->at].at,
		       head->item->rows[head->at].len, head->values, cell_arena(merge->call),
		       cell_error_slot(merge->call));
	cell_rewind(merge->call, mark);
	if (r == 0)
		order_insert(merge, shard);
	return r;
}

static int send(struct merge *merge, size_t n_mark)
{
	const struct table_rows item = { .n_rows = merge->n,
					 .rows = merge->rows,
					 .n_versions = merge->n,
					 .versions = merge->versions,
					 .n_mark = n_mark,
					 .mark = merge->mark };
	int r = 0;

	if (merge->n || n_mark)
		r = merge->out->send(merge->out, &item);
	cell_arena_reset(&merge->arena);
	merge->n = merge->bytes = 0;
	return r;
}

static int row_take(struct merge *merge, struct head *head)
{
	struct cell_bytes row = head->item->rows[head->at];

	row.at = arena_copy(&merge->arena, row.at, row.len);
	if (!row.at)
		return no_memory(cell_error_slot(merge->call), "a row");
	merge->rows[merge->n] = row;
	merge->versions[merge->n++] = head->item->versions[head->at++];
	merge->bytes += row.len;
	if (merge->n == ROWS_PER_ITEM || merge->bytes >= ITEM_BYTES)
		return send(merge, 0);
	return 0;
}

static int run(struct merge *merge)
{
	const struct shard_span span = merge->span;
	uint64_t left = merge->in->limit ?: UINT64_MAX;
	int r = 0;

	for (uint32_t i = span.first; r == 0 && i < span.end; i++) {
		merge->heads[i].values =
			cell_arena_calloc(cell_arena(merge->call), merge->schema->n_columns,
					  sizeof(struct value));
		if (!merge->heads[i].values)
			return no_memory(cell_error_slot(merge->call), "a scan");
		r = item_next(merge, i);
		if (r == 0)
			r = head_load(merge, i);
	}
	while (r == 0 && left && merge->n_order) {
		uint32_t shard = merge->order[--merge->n_order];

		r = row_take(merge, &merge->heads[shard]);
		if (r == 0 && --left)
			r = head_load(merge, shard);
	}
	/* A shard's mark comes with its last item. */
	for (uint32_t i = span.first; merge->in->counts && i < span.end; i++)
		while (r == 0 && merge->heads[i].item)
			r = item_next(merge, i);
	if (r < 0)
		return r;
	return send(merge, merge->in->counts ? (span.end - span.first) * SHARD_MARK_SIZE : 0);
}

int merge_scan(struct shards *shards, struct cell_call *call, const struct request *request,
	       const struct schema *schema, const struct shard_map *map,
	       struct shard_span span)
{
	struct merge *merge = cell_arena_calloc(cell_arena(call), 1, sizeof *merge);
	int r;

	if (!merge)
		return no_memory(cell_error_slot(call), "a scan");
	merge->call = call;
	merge->in = request->in;
	merge->out = request->sink;
	merge->schema = schema;
	merge->span = span;
	r = fan_new(&merge->fan, shards, call, map, span.end);
	if (r < 0)
		return r;
	for (uint32_t i = span.first; i < span.end; i++)
		fan_start(merge->fan, i, request);
	cell_arena_init(&merge->arena, 0);
	r = run(merge);
	cell_arena_deinit(&merge->arena);
	fan_freep(&merge->fan);
	return r;
}

int merge_count(struct shards *shards, struct cell_call *call, const struct request *request,
		const struct schema *schema, const struct shard_map *map,
		struct shard_span span)
{
	const uint32_t n = span.end - span.first;
	const struct table_scan_request *in = request->in;
	struct table_counted *out = request->out;
	uint8_t *mark = cell_arena_calloc(cell_arena(call), n, SHARD_MARK_SIZE);
	const void *replies[SHARDS_MAX];
	int r;

	if (!mark)
		return no_memory(cell_error_slot(call), "a mark");
	r = fan_ask(shards, call, map, span, request, replies);
	if (r < 0)
		return r;
	for (uint32_t i = span.first; i < span.end; i++) {
		const struct table_counted *counted = replies[i];

		out->n += counted->n;
		if (counted->n_mark == SHARD_MARK_SIZE && has_mark(schema, i))
			memcpy(mark + (i - span.first) * SHARD_MARK_SIZE, counted->mark,
			       SHARD_MARK_SIZE);
	}
	if (in->limit && out->n > in->limit)
		out->n = in->limit;
	out->mark = mark;
	out->n_mark = in->counts ? n * SHARD_MARK_SIZE : 0;
	return 0;
}

/* Add to INFO the rows that LIST has of that table. */
static void rows_add(struct celldb_table_info *info, const struct celldb_table_list *list)
{
	for (size_t i = 0; i < list->n_tables; i++)
		if (list->tables[i].shared == info->shared &&
		    strcmp(list->tables[i].name, info->name) == 0 &&
		    strcmp(list->tables[i].store, info->store) == 0)
			info->rows += list->tables[i].rows;
}

static void infos_add(struct celldb_table_info *infos, size_t n, const void *const *lists,
		      struct shard_span span)
{
	for (uint32_t shard = span.first; shard < span.end; shard++)
		for (size_t i = 0; i < n; i++)
			rows_add(&infos[i], lists[shard]);
}

static int infos_lack(struct cell_call *call, struct celldb_table_info *infos, size_t n,
		      const char *region)
{
	const char *copy = cell_arena_strdup(cell_arena(call), region);
	int r = 0;

	if (!copy)
		return no_memory(cell_error_slot(call), "a region");
	for (size_t i = 0; r == 0 && i < n; i++) {
		const char **regions = (const char **)infos[i].uncounted;

		if (infos[i].has_home)
			r = cell_append(call, infos[i].n_uncounted, regions, copy);
		infos[i].uncounted = regions;
	}
	return r;
}

static int infos_lack_unrestored(struct shards *shards, struct cell_call *call,
				 struct celldb_table_info *infos, size_t n)
{
	struct shard_state state = { 0 };
	int r = shards_state(shards, call, 0, &state);

	for (size_t i = 0; r == 0 && i < state.n_backups; i++)
		if (state.backups[i].is_missing)
			r = infos_lack(call, infos, n, state.backups[i].region);
	return r;
}

/* A region that is cut off must not stop the tools of others. A move needs exact counts. */
int merge_tables(struct shards *shards, struct cell_call *call, const struct request *request)
{
	const struct celldb_table_description *description = request->out;
	const struct celldb_table_list *list = request->out;
	bool is_list = request->op == OP_LIST;
	struct celldb_tables_query query = { .store = "" };
	struct request each = *request;
	const void *replies[SHARDS_ALL_MAX];
	struct celldb_table_info *infos;
	size_t n_infos;
	struct shard_span span;
	struct shard_map map;
	int r = shards_ask_first(shards, call, request);

	if (r < 0 || (is_list && !list->n_tables))
		return r;
	/* The reply is ours to change. */
	infos = (struct celldb_table_info *)(is_list ? list->tables : description->info);
	n_infos = is_list ? list->n_tables : 1;
	query.store = n_infos == 1 ? infos->store : "";
	each.op = OP_LIST;
	each.in = &query;
	r = shards_map_aged(shards, call, request->max_age_ms, &map);
	if (r < 0)
		return r;
	if (!is_list)
		map = shard_map_of_table(&map, table_home_column(description->table));
	span = (struct shard_span){ .first = 1, .end = map.n_common };
	if (!is_list && strcmp(request->peer.cell, MARK_MOVER) == 0)
		span.end = shard_map_size(&map);
	r = fan_ask(shards, call, &map, span, &each, replies);
	if (r < 0)
		return r;
	infos_add(infos, n_infos, replies, span);
	for (uint32_t i = 0; r == 0 && span.end == map.n_common && i < map.n_homes; i++)
		if (homes_list(shards, call, &map, i, &each, replies) == 0)
			infos_add(infos, n_infos, replies, shard_span_of_home(&map, i));
		else
			r = infos_lack(call, infos, n_infos, map.homes[i]);
	if (r == 0 && shards->lacks_rows)
		r = infos_lack_unrestored(shards, call, infos, n_infos);
	return r;
}
