#include "joined.h"

#include "../request.h"
#include "../shard/place.h"
#include "../storage/rows.h"
#include "own.h"
#include "wire.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <query.cell.h>

struct joined {
	struct sink sink;
	const struct request *request;
	struct cell_arena arena; /* the worker's, while the query runs */
	size_t charged_bytes;
	int64_t now_us;
	struct table_row_read *reads;
	struct table_range_read *ranges;
	size_t n_reads, n_ranges;
};

/* A table with the transaction's writes laid over it. */
struct overlay {
	struct source source, *base;
	struct source_ops ops;
	struct joined *joined;
	uint32_t number; /* in the request */
	struct own own;
	struct patched patched;
	size_t n_keys, n_ranges;
	bool is_whole; /* all of it counts as read */
};

struct cursor {
	struct source_cursor cursor;
	size_t index;
	bool backwards;
	const struct own_entry *first, *end; /* own rows that are still to come */
	/* The last row of the base. It has been given, or it comes next. */
	struct source_row row;
	bool is_given, has_ended;
	size_t range; /* 1 + its place in joined->ranges, while that may get narrower */
	struct source_cursor base; /* the last member: the rest of it follows */
};

static struct overlay *overlay_of(const struct cursor *cursor)
{
	return cell_container_of(cursor->cursor.source, struct overlay, source);
}

static int base_next(struct cursor *cursor, struct cell_error *err)
{
	const struct source_ops *ops = overlay_of(cursor)->base->ops;
	int r = ops->next(&cursor->base, &cursor->row, err);

	if (r == 0 && !cursor->row.bytes.at)
		r = ops->fetch(&cursor->base, &cursor->row, err);
	cursor->is_given = false;
	cursor->has_ended = r != 0;
	return r < 0 ? r : 0;
}

/* ---- what was read ---- */

/* Before the rows are read: a mark must not be newer than they are. */
static int range_add(struct overlay *overlay, const struct table_scan_request *scan,
		     struct cell_error *err)
{
	struct joined *joined = overlay->joined;
	struct table_range_read *added,
		read = { .table = overlay->number,
			 .scan = arena_copy(&joined->arena, scan, sizeof *scan) };
	int r;

	if (!read.scan)
		return no_memory(err, "the reads of a query");
	r = overlay->base->ops->mark(overlay->base, &read, &joined->arena, err);
	if (r < 0)
		return r;
	added = array_push(&joined->arena, joined->ranges, joined->n_ranges);
	if (!added)
		return no_memory(err, "the reads of a query");
	*added = read;
	return 0;
}

/*
 * The cursor stops before the end of its range, so the rows behind its last one do not count.
 * If anything fails here, the range stays as wide as it was.
 */
static void range_narrow(struct cursor *cursor)
{
	struct overlay *overlay = overlay_of(cursor);
	const struct catalog_table *table = overlay->source.table;
	struct cell_arena *arena = &overlay->joined->arena;
	struct table_range_read *read = &overlay->joined->ranges[cursor->range - 1];
	struct table_scan_request *scan = arena_copy(arena, read->scan, sizeof *scan);
	const struct shard_map map = { .n_common =
					       (uint32_t)(read->n_mark / SHARD_MARK_SIZE) };
	struct shard_key key = { 0 };
	struct value *values = rows_values(table, arena);
	struct cell_error err;

	if (!scan || !values ||
	    row_decode(table->stored, cursor->row.bytes.at, cursor->row.bytes.len, values,
		       arena, &err) < 0 ||
	    wire_bound(table, cursor->index, values, table->indexes[cursor->index].key.n,
		       arena, cursor->backwards ? &scan->from : &scan->to,
		       cursor->backwards ? &scan->n_from : &scan->n_to) < 0)
		return;
	if (map.n_common > 1 &&
	    shard_key_of_range(table->schema, scan, &key, arena, &err) < 0)
		return;
	/* The mark does not tell which of its parts belongs to which home. */
	if (key.has_home)
		return;
	if (key.key.kind != VALUE_NULL) {
		read->mark += SHARD_MARK_SIZE * (size_t)shard_of_key(&map, &key.key, NULL);
		read->n_mark = SHARD_MARK_SIZE;
	}
	read->scan = scan;
}

static void range_end(struct cursor *cursor)
{
	if (cursor->range && !cursor->has_ended)
		range_narrow(cursor);
	cursor->range = 0;
}

static int key_add(struct cursor *cursor, const struct table_scan_request *scan,
		   struct cell_error *err)
{
	struct overlay *overlay = overlay_of(cursor);
	struct joined *joined = overlay->joined;
	struct table_row_read *read =
		array_push(&joined->arena, joined->reads, joined->n_reads);

	if (!read)
		return no_memory(err, "the reads of a query");
	*read = (struct table_row_read){ .table = overlay->number,
					 .n_key = scan->n_from,
					 .key = scan->from,
					 .version = cursor->has_ended ? 0
								      : cursor->row.version };
	return 0;
}

/* Go to the first row of RANGE in the base, and note that it was read. */
static int base_seek(struct cursor *cursor, const struct source_range *range,
		     struct cell_error *err)
{
	struct overlay *overlay = overlay_of(cursor);
	struct table_scan_request scan;
	bool is_key = false;
	int r = 0;

	if (!overlay->is_whole) {
		r = wire_scan(overlay->base, range, &overlay->joined->arena, &scan, err);
		is_key = r == WIRE_ONE_KEY;
		overlay->is_whole =
			is_key ? ++overlay->n_keys > JOINED_KEYS_MAX
			       : ++overlay->n_ranges > JOINED_RANGES_MAX ||
					 wire_index(overlay->base, range->index) < 0;
		if (r >= 0 && overlay->is_whole)
			r = range_add(overlay, &(struct table_scan_request){ .where = "" },
				      err);
		else if (r == 0)
			r = range_add(overlay, &scan, err);
	}
	if (r >= 0)
		r = overlay->base->ops->seek(&cursor->base, range, err);
	if (r == 0)
		r = base_next(cursor, err);
	if (r < 0 || overlay->is_whole)
		return r;
	if (is_key)
		return cursor->first < cursor->end ? 0 : key_add(cursor, &scan, err);
	cursor->range = overlay->joined->n_ranges;
	return 0;
}

/* ---- the source ---- */

static int seek(struct source_cursor *outer, const struct source_range *range,
		struct cell_error *err)
{
	struct cursor *cursor = cell_container_of(outer, struct cursor, cursor);
	struct overlay *overlay = overlay_of(cursor);
	struct joined *joined = overlay->joined;
	const struct query_request *in = joined->request->in;
	size_t before = joined->charged_bytes;
	int r = 0;

	range_end(cursor);
	cursor->base.source = overlay->base;
	cursor->index = range->index;
	cursor->backwards = range->backwards;
	if (!overlay->own.table) {
		overlay->patched =
			(struct patched){ .stored = &cursor->base,
					  .columns_used = overlay->source.columns_used };
		r = own_init(&overlay->own, &overlay->patched, in->joined, overlay->number,
			     joined->now_us, &joined->arena, err);
		seal_close(overlay->patched.seal);
	}
	if (r == 0)
		r = own_range(&overlay->own, range, &cursor->first, &cursor->end, err);
	if (r == 0)
		r = base_seek(cursor, range, err);
	if (r < 0 || joined->arena.held_bytes <= before)
		return r;
	joined->charged_bytes = joined->arena.held_bytes;
	if (source_charge(joined->charged_bytes - before))
		return 0;
	return cell_fail(err, CELL_RESOURCE_EXHAUSTED, OWN_TOO_LARGE, in->joined->n_writes);
}

/* The own row that comes next, or NULL. With IS_TAKEN the cursor passes it. */
static const struct own_entry *own_next(struct cursor *cursor, bool is_taken)
{
	while (cursor->first < cursor->end) {
		const struct own_entry *own =
			cursor->backwards ? cursor->end - 1 : cursor->first;

		if (is_taken || !own->row.bytes.at) {
			cursor->end -= cursor->backwards;
			cursor->first += !cursor->backwards;
		}
		if (own->row.bytes.at)
			return own;
	}
	return NULL;
}

static int next(struct source_cursor *outer, struct source_row *ret, struct cell_error *err)
{
	struct cursor *cursor = cell_container_of(outer, struct cursor, cursor);
	const struct own *all = &overlay_of(cursor)->own;
	const struct own_entry *own = own_next(cursor, false);
	int r = 0, order = 0;

	while (!cursor->has_ended && (cursor->is_given || own_has(all, cursor->row.key)))
		r = base_next(cursor, err);
	if (r == 0 && own && !cursor->has_ended)
		r = own_compare(all, cursor->index, &cursor->row, own, &order, err);
	if (r < 0 || (!own && cursor->has_ended))
		return r ?: CELL_STORE_ABSENT;
	cursor->is_given = !own || (cursor->backwards ? order > 0 : order < 0);
	*ret = cursor->is_given ? cursor->row : own_next(cursor, true)->row;
	return 0;
}

static void close_cursor(struct source_cursor *outer)
{
	struct cursor *cursor = cell_container_of(outer, struct cursor, cursor);
	struct source *source = overlay_of(cursor)->base;

	range_end(cursor);
	cursor->base.source = source;
	source->ops->close(&cursor->base);
}

/* ---- the query ---- */

static int reads_send(struct joined *joined, struct query_item item)
{
	item.has_reads = true;
	item.reads = joined->reads;
	item.n_reads = joined->n_reads;
	item.ranges = joined->ranges;
	item.n_ranges = joined->n_ranges;
	return joined->request->sink->send(joined->request->sink, &item);
}

static int on_item(struct sink *sink, const void *sent)
{
	struct joined *joined = cell_container_of(sink, struct joined, sink);
	const struct query_item *item = sent;

	return item->done ? reads_send(joined, *item)
			  : joined->request->sink->send(joined->request->sink, item);
}

int joined_run(struct context *context, struct cell_call *call, const struct request *request,
	       struct source *const *sources)
{
	const struct query_request *in = request->in;
	struct joined joined = { .sink.send = on_item, .request = request };
	struct request inner = *request;
	struct overlay *overlays;
	struct source **outer;
	int r;

	if (!in->joined)
		return query_run(context, call, request, sources);
	overlays = cell_arena_calloc(cell_arena(call), in->n_tables, sizeof *overlays);
	outer = cell_arena_calloc(cell_arena(call), in->n_tables, sizeof(void *));
	if (!overlays || !outer)
		return no_memory(cell_error_slot(call), "a query");
	for (uint32_t i = 0; i < in->n_tables; i++) {
		overlays[i] = (struct overlay){
			*sources[i],
			sources[i],
			{ sizeof(struct cursor) + sources[i]->ops->cursor_size, seek, next,
			  .close = close_cursor },
			&joined,
			.number = i,
		};
		overlays[i].source.ops = &overlays[i].ops;
		outer[i] = &overlays[i].source;
	}
	cell_arena_init(&joined.arena, 0);
	joined.now_us = cell_time_now();
	inner.sink = &joined.sink;
	r = query_run(context, call, &inner, outer);
	/* An error such as "several rows" tells the transaction something, too. */
	if (r < 0 && joined.n_reads + joined.n_ranges && !cell_call_is_cancelled(call)) {
		const struct cell_error why = *cell_error(call);

		(void)reads_send(&joined, (struct query_item){ 0 });
		*cell_error_slot(call) = why;
	}
	cell_arena_deinit(&joined.arena);
	return r;
}
