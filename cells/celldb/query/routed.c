#include "routed.h"

#include "../dispatch.h"
#include "../shard/fan.h"
#include "../shard/shards.h"
#include "../storage/rows.h"
#include "wire.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/workers.h>
#include <shard.cell.h>

/* The worker and the handler take turns at all of this: one waits while the other runs. */

/* A task runs it, and waits while its rows are not taken. */
struct scan {
	struct scan *next;
	struct routed *routed;
	struct cell_arena arena;
	struct table_scan_request in;
	struct value shard; /* as in struct source_range; or VALUE_NULL */
	struct fan *fan;
	const struct table_rows *item;
	size_t at;
	bool is_left; /* by its cursor */
};

struct routed {
	struct source source;
	struct catalog_table table;
	struct schema *schema; /* if it is ours to free */
	struct celldb *celldb;
	enum table_mode mode;
	struct table_table_ref ref;
	struct catalog_peer peer;
	struct scan *scans;
};

struct cursor {
	struct source_cursor cursor;
	struct scan *scan;
	const struct source_range *range;
	uint8_t key[CELL_STORE_KEY_MAX];
};

static struct routed *routed_of(struct source *source)
{
	return cell_container_of(source, struct routed, source);
}

/* ---- on the loop ---- */

static void scans_end(struct routed *routed, bool is_all)
{
	for (struct scan **at = &routed->scans, *scan; (scan = *at);) {
		if (!is_all && !scan->is_left) {
			at = &scan->next;
			continue;
		}
		*at = scan->next;
		fan_freep(&scan->fan);
		cell_arena_deinit(&scan->arena);
		free(scan);
	}
}

static int scan_ask(void *self, struct cell_call *call, uint32_t,
		    const struct request *request)
{
	const struct scan *scan = self;
	struct celldb *celldb = scan->routed->celldb;

	if (scan->shard.kind == VALUE_NULL)
		return celldb_serve(celldb, scan->routed->mode, call, request);
	return shards_scan_at(celldb->modes.shards, call, request, &scan->shard);
}

static int item_next(struct cell_call *call, void *self)
{
	struct scan *scan = self;
	const void *item = NULL;
	int r = 0;

	scans_end(scan->routed, false);
	if (scan->fan)
		fan_drop(scan->fan, 0);
	else if ((r = fan_new_of(&scan->fan, scan_ask, scan, call, 1)) == 0)
		fan_start(scan->fan, 0,
			  &(struct request){ .op = OP_SCAN,
					     .peer = scan->routed->peer,
					     .in = &scan->in });
	if (r == 0)
		r = fan_first(scan->fan, 0, &item);
	scan->item = item;
	scan->at = 0;
	return r;
}

struct marking {
	struct routed *routed;
	struct table_scan_request in;
	struct cell_arena *arena;
	struct table_counted out;
};

static int mark_ask(struct cell_call *call, void *self)
{
	struct marking *it = self;
	struct cell_arena_mark mark = cell_mark(call);
	int r = celldb_serve(it->routed->celldb, it->routed->mode, call,
			     &(struct request){ .op = OP_COUNT,
						.peer = it->routed->peer,
						.in = &it->in,
						.out = &it->out });

	if (r == 0 && !(it->out.mark = arena_copy(it->arena, it->out.mark, it->out.n_mark)))
		r = no_memory(cell_error_slot(call), "a mark");
	cell_rewind(call, mark);
	return r;
}

/* ---- on the worker ---- */

/* A scan brings its mark only at its end, which a query may never reach. */
static int mark(struct source *source, struct table_range_read *read,
		struct cell_arena *arena, struct cell_error *err)
{
	struct marking it = { routed_of(source), *read->scan, .arena = arena };
	int r;

	it.in.table = &it.routed->ref;
	it.in.limit = 1;
	it.in.counts = true;
	r = worker_on_loop(mark_ask, &it, err);
	read->mark = it.out.mark;
	read->n_mark = it.out.n_mark;
	return r;
}

static void close_cursor(struct source_cursor *base)
{
	struct cursor *cursor = cell_container_of(base, struct cursor, cursor);

	if (cursor->scan)
		cursor->scan->is_left = true;
	cursor->scan = NULL;
}

static int seek(struct source_cursor *base, const struct source_range *range,
		struct cell_error *err)
{
	struct cursor *cursor = cell_container_of(base, struct cursor, cursor);
	struct routed *routed = routed_of(base->source);
	struct scan *scan = malloc(sizeof *scan);
	int r;

	close_cursor(base);
	if (!scan)
		return no_memory(err, "a scan");
	*scan = (struct scan){ .next = routed->scans, .routed = routed };
	cell_arena_init(&scan->arena, 0);
	cursor->scan = routed->scans = scan;
	cursor->range = range;
	if (range->shard)
		scan->shard = *range->shard;
	if (scan->shard.kind == VALUE_TEXT || scan->shard.kind == VALUE_BYTES) {
		scan->shard.bytes =
			arena_copy(&scan->arena, scan->shard.bytes, scan->shard.len);
		if (!scan->shard.bytes)
			return no_memory(err, "a scan");
	}
	r = wire_scan(base->source, range, &scan->arena, &scan->in, err);
	scan->in.table = &routed->ref;
	if (r < 0)
		return r;
	return worker_on_loop(item_next, scan, err);
}

/* A scan can be wider than its range: see wire_bound(). */
static bool is_within(const struct source_range *range, const struct catalog_table *table,
		      const struct value *values)
{
	const struct schema_key *key = &table->indexes[range->index].key;

	return row_key_compare(key, values, range->from, range->n_from) >= 0 &&
	       row_key_compare(key, values, range->to, range->n_to) <= 0;
}

static int scan_next(struct cursor *cursor, struct source_row *ret, bool *ret_is_within,
		     struct cell_error *err)
{
	const struct source *source = cursor->cursor.source;
	const struct schema *schema = source->declared;
	struct scan *scan = cursor->scan;
	struct cell_arena_mark mark = cell_arena_mark(&scan->arena);
	struct value *values;
	int r = 0;

	while (r == 0 && scan->item && scan->at == scan->item->n_rows)
		r = worker_on_loop(item_next, scan, err);
	if (r < 0 || !scan->item)
		return r ?: CELL_STORE_ABSENT;
	if (scan->item->n_versions != scan->item->n_rows)
		return cell_fail(err, CELL_INTERNAL, "a copy sent rows without versions");
	*ret = (struct source_row){
		.key.at = cursor->key,
		.version = scan->item->versions[scan->at],
		.bytes = { scan->item->rows[scan->at].at ?: (const uint8_t *)"",
			   scan->item->rows[scan->at].len },
	};
	scan->at++;
	values = rows_values(source->table, &scan->arena);
	if (values)
		r = row_decode(schema, ret->bytes.at, ret->bytes.len, values, &scan->arena,
			       err);
	else
		r = no_memory(err, "a row");
	if (r == 0)
		r = row_key(schema, &schema->keys[0], values, schema->keys[0].n, false,
			    cursor->key, sizeof cursor->key, &ret->key.len, err);
	*ret_is_within = r == 0 && is_within(cursor->range, source->table, values);
	cell_arena_rewind(&scan->arena, mark);
	return r;
}

static int next(struct source_cursor *base, struct source_row *ret, struct cell_error *err)
{
	struct cursor *cursor = cell_container_of(base, struct cursor, cursor);
	bool is_found = false;
	int r = 0;

	while (r == 0 && !is_found)
		r = scan_next(cursor, ret, &is_found, err);
	return r;
}

static const struct source_ops ops = { sizeof(struct cursor), seek, next,
				       .close = close_cursor, .mark = mark };

/* ---- life ---- */

static int schema_get(struct routed *routed, struct cell_call *call,
		      const struct schema **ret)
{
	struct shard_declaration declaration = { 0 };
	int r;

	if (routed->mode == TABLE_SHARDED)
		return shards_schema(routed->celldb->modes.shards, call, &routed->peer,
				     &routed->ref, ret);
	r = celldb_serve(routed->celldb, routed->mode, call,
			 &(struct request){ .op = OP_SHARD_DECLARATION,
					    .peer = routed->peer,
					    .in = &routed->ref,
					    .out = &declaration });
	if (r == 0)
		r = schema_new(&routed->schema, declaration.body, declaration.n_body,
			       cell_error_slot(call));
	*ret = routed->schema;
	return r;
}

int routed_open(struct source **ret, struct celldb *celldb, struct cell_call *call,
		enum table_mode mode, const struct table_table_ref *ref,
		const struct catalog_peer *peer)
{
	struct routed *routed = cell_arena_alloc(cell_arena(call), sizeof *routed);
	const struct schema *schema = NULL;
	struct catalog_index *indexes;
	size_t n;
	int r;

	if (!routed)
		return no_memory(cell_error_slot(call), "a query");
	*routed =
		(struct routed){ .celldb = celldb, .mode = mode, .ref = *ref, .peer = *peer };
	r = schema_get(routed, call, &schema);
	if (r < 0)
		return r;
	if (catalog_wants(schema, cell_arena(call), &indexes, &n) < 0) {
		schema_free(routed->schema);
		return no_memory(cell_error_slot(call), "a query");
	}
	routed->ref.version = schema->version;
	routed->table = (struct catalog_table){ .store = ref->store,
						.name = ref->name,
						.schema = schema,
						.stored = schema,
						.n_indexes = n,
						.indexes = indexes };
	/* The rows of several shards are merged only by a declared index. */
	routed->source = (struct source){ &ops, &routed->table,
					  mode == TABLE_SHARDED ? schema->n_keys : n,
					  .declared = schema };
	*ret = &routed->source;
	return 0;
}

void routed_close(struct source *source)
{
	scans_end(routed_of(source), true);
	schema_free(routed_of(source)->schema);
}
