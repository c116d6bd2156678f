/* Tables.Get and Tables.Count. */
#include "../engine/apply.h"
#include "../storage/mark.h"
#include "../storage/record.h"
#include "serve.h"
#include "../storage/walk.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

/* The row that a unique index (or the key, 0) has for VALUES. */
static int find(const struct view *view, const struct catalog_table *table, size_t index,
		const struct value *values, struct cell_store_bytes *ret_key,
		struct rows_row *ret, struct layout_key *place, struct cell_error *err)
{
	const struct schema_key *key = &table->indexes[index].key;
	struct cell_store_bytes value;
	size_t len;
	int r;

	if (index) {
		r = rows_index_key(table, index, values, (struct cell_store_bytes){ 0 },
				   place, err);
		if (r == 0)
			r = view_get(view, layout_bytes(place), ret_key, err);
		return r ?: rows_get(view, table, *ret_key, ret, err);
	}
	layout_rows(place, table->id);
	r = row_key(table->schema, key, values, key->n, false, place->bytes + place->len,
		    sizeof place->bytes - place->len, &len, err);
	if (r < 0)
		return r;
	place->len += len;
	r = view_get(view, layout_bytes(place), &value, err);
	if (r)
		return r;
	*ret_key = (struct cell_store_bytes){ place->bytes + LAYOUT_ROWS_SIZE, len };
	return rows_split(value, ret, err);
}

static int get_row(struct database *db, struct cell_call *call, const struct view *view,
		   const struct catalog_table *table, size_t index,
		   const struct request *request)
{
	const struct table_get_request *in = request->in;
	struct table_get_reply *out = request->out;
	const struct schema_key *key = &table->indexes[index].key;
	struct cell_arena *arena = cell_arena(call);
	struct cell_error *err = cell_error_slot(call);
	/* row_decode() clears them. */
	struct value *values =
		cell_arena_alloc(arena, table->schema->n_columns * sizeof *values);
	struct cell_store_bytes own, wire;
	struct layout_key place;
	struct rows_row row;
	int r;

	if (index && !key->is_unique)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s: index '%s' is not unique", table->name, key->name);
	if (!values)
		return no_memory(cell_error_slot(call), "a key");
	r = row_decode(table->schema, in->key, in->n_key, values, arena, err);
	if (r < 0)
		return r;
	if (row_key_given(key, values) != key->n)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s: part of the key is missing", table->name);
	r = find(view, table, index, values, &own, &row, &place, err);
	if (r)
		return r < 0 ? r : 0;
	if (table->schema->expires && !mark_is_mover(&request->peer) &&
	    rows_is_expired(table, row.bytes, mesh_clock_earliest(db->reader->clock)))
		return 0;
	r = rows_wire(view, table, own, row.bytes, arena, &wire, err);
	if (r < 0)
		return r;
	/* Without encrypted columns this is the store's own memory; the reply copies it. */
	*out = (struct table_get_reply){
		.found = true, .row = wire.at, .n_row = wire.len, .version = row.version
	};
	return 0;
}

int serve_get(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct table_get_request *in = request->in;
	struct cell_error *err = cell_error_slot(call);
	const struct catalog_version *version;
	const struct view *view;
	size_t index;
	int r;

	if (!in->table)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	db->reader->gets++;
	r = reader_view(db->reader, &view, err);
	if (r == 0)
		r = catalog_find(view->catalog, view->txn, in->table, &request->peer,
				 &version, err);
	if (r == 0)
		r = range_index(version, in->index, &index, err);
	if (r < 0)
		return r;
	return get_row(db, call, view, version->table, index, request);
}

/* ---- counting ---- */

static int matches(const struct view *view, const struct range *range,
		   const struct walk_row *row, struct cell_arena *arena, bool *ret,
		   struct cell_error *err)
{
	struct cell_arena_mark mark = cell_arena_mark(arena);
	struct value *values = rows_values(range->table, arena);
	int r;

	if (!values)
		return no_memory(err, "a row");
	r = rows_decode(view, range->table, row->key, row->row.bytes, values, arena, err);
	if (r == 0)
		r = range_matches(range, values, arena, ret, err);
	cell_arena_rewind(arena, mark);
	return r;
}

static int count_rows(struct cell_call *call, struct snapshot *snapshot,
		      const struct range *range, uint64_t limit, uint64_t *ret_n)
{
	struct cell_error *err = cell_error_slot(call);
	struct walk_row rows[WALK_ROWS_MAX];
	struct walk walk;
	uint64_t n = 0;
	int r = walk_open(&walk, &snapshot->txn, range, false, err);

	if (r < 0)
		return r;
	for (uint64_t step = 1; r == 0 && (!limit || n < limit); step++) {
		const struct view *view = snapshot_view(snapshot);
		size_t n_rows = 0;

		r = walk_next(&walk, view, walk_most(n, limit), range->where ? rows : NULL,
			      &n_rows, err);
		for (size_t i = 0; r == 0 && i < n_rows; i++) {
			bool is_one = true;

			if (range->where)
				r = matches(view, range, &rows[i], cell_arena(call), &is_one,
					    err);
			n += r == 0 && is_one;
		}
		if (r == 0 && step % SERVE_STEPS_PER_TURN == 0)
			r = cell_sleep_ms(call, 0);
	}
	walk_close(&walk);
	*ret_n = n;
	return r < 0 ? r : 0;
}

/* The stored number, less the rows that have expired and are not deleted yet. */
static int count_whole(struct cell_call *call, struct snapshot *snapshot,
		       const struct catalog_table *table, uint64_t *ret_n)
{
	struct cell_error *err = cell_error_slot(call);
	uint64_t n_expired = 0;
	struct range expired;
	int r = apply_count(&snapshot->view, table, ret_n, err);

	if (r < 0 || !table->schema->expires)
		return r;
	r = range_of_expired(&expired, table, 1, snapshot->view.now_us, cell_arena(call), err);
	snapshot->view.now_us = 0;
	if (r == 0)
		r = count_rows(call, snapshot, &expired, 0, &n_expired);
	*ret_n -= n_expired;
	return r;
}

static bool is_whole(const struct table_scan_request *in)
{
	return in->n_from == 0 && in->n_to == 0 && in->limit == 0 && !*in->where;
}

static int count(struct cell_call *call, struct snapshot *snapshot,
		 const struct request *request)
{
	const struct table_scan_request *in = request->in;
	struct table_counted *out = request->out;
	struct cell_error *err = cell_error_slot(call);
	const struct view *view = &snapshot->view;
	const struct catalog_version *version;
	struct range range;
	int r = catalog_find(view->catalog, view->txn, in->table, &request->peer, &version,
			     err);

	if (r == 0)
		r = range_of(&range, version, in, cell_arena(call), err);
	if (r < 0)
		return r;
	if (in->counts)
		r = serve_mark(call, view, &out->mark, &out->n_mark);
	if (r < 0)
		return r;
	return is_whole(in) ? count_whole(call, snapshot, version->table, &out->n)
			    : count_rows(call, snapshot, &range, in->limit, &out->n);
}

int serve_count(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct table_scan_request *in = request->in;
	struct snapshot snapshot;
	int r;

	if (!in->table)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	r = snapshot_open(db->reader, &snapshot, cell_error_slot(call));
	if (r < 0)
		return r;
	r = count(call, &snapshot, request);
	snapshot_close(&snapshot);
	return r;
}

int serve_mark(struct cell_call *call, const struct view *view, const uint8_t **ret,
	       size_t *ret_n)
{
	return serve_mark_in(cell_arena(call), view, ret, ret_n, cell_error_slot(call));
}

int serve_mark_in(struct cell_arena *arena, const struct view *view, const uint8_t **ret,
		  size_t *ret_n, struct cell_error *err)
{
	uint8_t *mark = cell_arena_alloc(arena, 8);
	struct record_meta head;
	int r = serve_head(view, &head, err);

	if (r == 0 && !mark)
		r = no_memory(err, "a mark");
	if (r < 0)
		return r;
	cell_store_u64(mark, head.version);
	*ret = mark;
	*ret_n = 8;
	return 0;
}

int serve_head(const struct view *view, struct record_meta *ret, struct cell_error *err)
{
	struct cell_store_bytes bytes;
	struct layout_key key;
	int r;

	layout_meta(&key);
	r = cell_store_get(view->txn, layout_bytes(&key), &bytes, err);
	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "the store has no head");
	if (r < 0)
		return r;
	return record_meta_decode(ret, bytes, err);
}
