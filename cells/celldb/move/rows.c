#include "rows.h"

#include "../peers.h"
#include "../shard/homes.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/value_decimal.h>
#include <sodium.h>

/* Rows that are collected before they are written, and bytes. */
#define BATCH_ROWS  4096
#define BATCH_BYTES (1024 * 1024)

struct batch_row {
	struct cell_bytes bytes;
	uint32_t part;
};

/* One pass over a table's rows. "Ours" is the source, and "theirs" the target. */
struct row_copier {
	struct sink sink;
	const struct location *to;
	struct table_table_ref ref;
	struct schema *ours, *theirs;
	struct rows_tally *tally; /* NULL: the table is the move's own */
	struct cell_arena arena;  /* of the batch */
	struct batch_row *rows;
	size_t n_rows, n_bytes;
};

static void copier_close(struct row_copier *copier)
{
	schema_free(copier->ours);
	schema_free(copier->theirs);
	cell_arena_deinit(&copier->arena);
}

static int schema_of(struct schema **ret, struct cell_call *call,
		     const struct table_table *declaration)
{
	struct cell_bytes body =
		message_encode(cell_arena(call), &table_table_type, declaration);

	if (!body.at)
		return no_memory(cell_error_slot(call), "a declaration");
	return schema_new(ret, body.at, body.len, cell_error_slot(call));
}

int rows_scan(const struct location *from, const struct table_table *declaration,
	      struct sink *sink)
{
	const struct table_table_ref ref = { .store = declaration->store,
					     .name = declaration->name };
	const struct table_scan_request all = { .table = &ref, .where = "" };
	const struct request request = {
		.op = OP_SCAN, .peer = LOCATION_MOVER, .in = &all, .sink = sink
	};
	int r = 0;

	for (uint32_t part = 0; r == 0 && part < location_parts_of(from, declaration); part++)
		r = location_serve(from, part, &request);
	return r;
}

/* ---- writing ---- */

/* Commit those ROWS that belong to PART. If programs use the table, the keys must be new. */
static int rows_commit(struct row_copier *copier, uint32_t part, const struct batch_row *rows,
		       size_t n)
{
	struct cell_arena *arena = cell_arena(copier->to->call);
	struct table_write *writes = cell_arena_calloc(arena, n, sizeof *writes);
	struct table_row_read *reads = cell_arena_calloc(arena, n, sizeof *reads);
	uint8_t id[LAYOUT_ID];
	struct table_commit_request in = { .id = id,
					   .n_id = sizeof id,
					   .tables = &copier->ref,
					   .n_tables = 1,
					   .writes = writes,
					   .reads = reads };
	struct table_committed done;
	const struct request request = { .op = OP_COMMIT,
					 .in = &in,
					 .out = &done,
					 .peer = copier->tally ? REQUEST_OWNER
							       : LOCATION_MOVER };
	int r;

	if (!writes || !reads)
		return no_memory(cell_error_slot(copier->to->call), "%zu rows", n);
	for (const struct batch_row *row = rows; row < rows + n; row++) {
		if (row->part != part)
			continue;
		writes[in.n_writes++] =
			(struct table_write){ .row = row->bytes.at, .n_row = row->bytes.len };
		if (copier->tally)
			reads[in.n_reads++] =
				(struct table_row_read){ .key = row->bytes.at,
							 .n_key = row->bytes.len };
	}
	if (!in.n_writes)
		return 0;
	randombytes_buf(id, sizeof id);
	r = location_serve(copier->to, part, &request);
	if (r == 0 && copier->tally)
		copier->tally->added += in.n_writes;
	return r;
}

static bool is_refusal(int status)
{
	return status == CELL_ALREADY_EXISTS || status == CELL_FAILED_PRECONDITION ||
	       status == CELL_INVALID_ARGUMENT || status == CELL_ABORTED;
}

static void row_leave(struct row_copier *copier)
{
	if (copier->tally->left++ == 0)
		copier->tally->why_left = *cell_error(copier->to->call);
}

/* One row must not keep the others out. */
static int rows_commit_singly(struct row_copier *copier, uint32_t part)
{
	struct cell_arena_mark mark = cell_mark(copier->to->call);

	for (size_t i = 0; i < copier->n_rows; i++) {
		int r = rows_commit(copier, part, &copier->rows[i], 1);

		if (is_refusal(r))
			row_leave(copier);
		else if (r < 0)
			return r;
		cell_rewind(copier->to->call, mark);
	}
	return 0;
}

static int batch_write(struct row_copier *copier)
{
	struct cell_arena_mark mark = cell_mark(copier->to->call);
	int r = 0;

	for (uint32_t part = 0; r == 0 && copier->n_rows && part < copier->to->n_parts;
	     part++) {
		r = rows_commit(copier, part, copier->rows, copier->n_rows);
		if (copier->tally && is_refusal(r))
			r = rows_commit_singly(copier, part);
		cell_rewind(copier->to->call, mark);
	}
	cell_arena_reset(&copier->arena);
	copier->n_rows = copier->n_bytes = 0;
	return r;
}

/* ---- rows that are added ---- */

/* The two tables were declared on different nodes: their columns are matched by name. */
static int columns_check(const struct row_copier *copier, struct cell_call *call)
{
	for (size_t i = 0; i < copier->ours->n_columns; i++) {
		const struct table_column *ours = copier->ours->columns[i].told;
		int k = schema_column_by_name(copier->theirs, ours->name);
		const struct table_column *theirs =
			k < 0 ? NULL : copier->theirs->columns[k].told;

		if (!*ours->computed &&
		    (!theirs || theirs->repeated != ours->repeated ||
		     value_kind_of(theirs->type) != value_kind_of(ours->type) ||
		     (ours->repeated && theirs->type != ours->type)))
			return cell_refuse(call, CELL_FAILED_PRECONDITION,
					   "the %s table '%s' has no column '%s' of type %s",
					   copier->to->name, copier->ref.name, ours->name,
					   schema_type_print(ours, cell_arena(call)));
	}
	return 0;
}

static struct value *values_new(struct row_copier *copier, const struct schema *schema)
{
	return cell_arena_calloc(&copier->arena, schema->n_columns + 1, sizeof(struct value));
}

/* Encode ROW as their table has it. *RET_VALUES are its values there. */
static int row_convert(struct row_copier *copier, struct cell_bytes *row,
		       struct value **ret_values)
{
	struct cell_error *err = cell_error_slot(copier->to->call);
	struct value *ours = values_new(copier, copier->ours),
		     *theirs = values_new(copier, copier->theirs);
	uint8_t *bytes;
	int r;

	if (!ours || !theirs)
		return no_memory(err, "a row");
	r = row_decode(copier->ours, row->at, row->len, ours, &copier->arena, err);
	if (r < 0)
		return r;
	for (size_t i = 0; i < copier->ours->n_columns; i++) {
		int k = schema_column_by_name(copier->theirs,
					      copier->ours->columns[i].told->name);

		if (k >= 0 &&
		    (!copier->ours->columns[i].computed || copier->theirs->columns[k].is_key))
			theirs[k] = ours[i];
	}
	bytes = cell_arena_alloc(&copier->arena, row_bound(copier->theirs, theirs) + 1);
	if (!bytes)
		return no_memory(err, "a row");
	*row = (struct cell_bytes){
		.at = bytes,
		.len = (size_t)(row_encode(copier->theirs, theirs, bytes) - bytes)
	};
	*ret_values = theirs;
	return 0;
}

enum { ROW_IS_THERE = 1 };

/* Look for ROW, with VALUES, in their table. One that differs is counted. */
static int row_find(struct row_copier *copier, const struct batch_row *row,
		    const struct value *values)
{
	const struct schema *schema = copier->theirs;
	const struct table_get_request in = { .table = &copier->ref,
					      .key = row->bytes.at,
					      .n_key = row->bytes.len };
	struct cell_call *call = copier->to->call;
	struct value *stored = values_new(copier, schema);
	struct table_get_reply reply = { 0 };
	int r;

	if (!stored)
		return no_memory(cell_error_slot(call), "a row");
	r = location_ask(copier->to, row->part, OP_GET, &in, &reply);
	if (r < 0 || !reply.found)
		return r;
	r = row_decode(schema, reply.row, reply.n_row, stored, &copier->arena,
		       cell_error_slot(call));
	for (size_t i = 0; r == 0 && i < schema->n_columns; i++) {
		const char *name = schema->columns[i].told->name;
		int k = schema_column_by_name(copier->ours, name);

		if (k < 0 || copier->ours->columns[k].computed ||
		    value_is_same(&stored[i], &values[i]))
			continue;
		(void)cell_refuse(call, CELL_ALREADY_EXISTS, "%s%s has another %s",
				  schema->keys[0].n ? "" : "it",
				  row_key_print(schema, schema->keys, values, &copier->arena),
				  name);
		row_leave(copier);
		break;
	}
	return r < 0 ? r : ROW_IS_THERE;
}

/* ---- from the scan ---- */

static int row_place(struct row_copier *copier, struct batch_row *row)
{
	const struct location *to = copier->to;
	struct shard_key key;
	int r = shard_key_of_row(copier->theirs, row->bytes.at, row->bytes.len, &key,
				 &copier->arena, cell_error_slot(to->call));

	if (r < 0)
		return r;
	if (shard_key_is_unsure(&key, &to->map))
		return cell_refuse(to->call, CELL_ABORTED,
				   "%s has got a row of a new region: try again",
				   copier->ref.name);
	row->part = shard_span_of(&key, &to->map).first;
	return 0;
}

static int row_take(struct row_copier *copier, struct cell_bytes bytes)
{
	struct cell_error *err = cell_error_slot(copier->to->call);
	struct batch_row row = { .bytes.at = arena_copy(&copier->arena, bytes.at, bytes.len),
				 .bytes.len = bytes.len };
	struct batch_row *slot;
	struct value *values = NULL;
	int r = 0;

	if (!row.bytes.at)
		return no_memory(err, "a row");
	copier->n_bytes += bytes.len + copier->ours->n_columns;
	if (copier->tally)
		r = row_convert(copier, &row.bytes, &values);
	if (r == 0 && copier->to->mode == TABLE_SHARDED)
		r = row_place(copier, &row);
	if (r == 0 && copier->tally)
		r = row_find(copier, &row, values);
	if (r == ROW_IS_THERE)
		return 0;
	if (r < 0)
		return r;
	slot = array_push(&copier->arena, copier->rows, copier->n_rows);
	if (!slot)
		return no_memory(err, "a row");
	*slot = row;
	return 0;
}

static int on_rows(struct sink *sink, const void *item)
{
	struct row_copier *copier = cell_container_of(sink, struct row_copier, sink);
	struct cell_arena_mark mark = cell_mark(copier->to->call);
	const struct table_rows *rows = item;
	int r = 0;

	for (size_t i = 0; r == 0 && i < rows->n_rows; i++) {
		if (copier->n_rows == BATCH_ROWS ||
		    copier->n_bytes + rows->rows[i].len > BATCH_BYTES)
			r = batch_write(copier);
		if (r == 0)
			r = row_take(copier, rows->rows[i]);
	}
	cell_rewind(copier->to->call, mark);
	return r;
}

static int copier_run(const struct location *from, const struct location *to,
		      const struct table_table *ours, const struct table_table *theirs,
		      struct rows_tally *tally)
{
	cell_cleanup(copier_close) struct row_copier copier = {
		.sink.send = on_rows,
		.to = to,
		.ref = { .store = theirs->store, .name = theirs->name },
		.tally = tally,
	};
	int r = schema_of(&copier.ours, to->call, ours);

	cell_arena_init(&copier.arena, 0);
	if (r)
		return r;
	r = schema_of(&copier.theirs, to->call, theirs);
	if (r)
		return r;
	r = columns_check(&copier, to->call);
	if (r)
		return r;
	r = rows_scan(from, ours, &copier.sink);
	if (r)
		return r;
	return batch_write(&copier);
}

int rows_copy(const struct location *from, const struct location *to,
	      const struct plan_table *table)
{
	const struct table_table *declaration = table->declaration;
	struct plan_table copy;
	int r = copier_run(from, to, declaration, &table->after, NULL);

	if (r == 0)
		r = location_table(to, declaration->store, declaration->name, &copy);
	/* Other nodes may gossip rows to it meanwhile. */
	if (r < 0 || copy.rows == table->rows || to->mode == TABLE_GOSSIP ||
	    from->mode == TABLE_GOSSIP)
		return r;
	return cell_refuse(to->call, CELL_INTERNAL,
			   "%s has %" PRIu64 " rows, and its copy has %" PRIu64,
			   declaration->name, table->rows, copy.rows);
}

/* A row may refer to a later one, so the rest is tried again while that helps. */
int rows_add(const struct location *from, const struct location *to,
	     const struct table_table *ours, const struct table_table *theirs,
	     struct rows_tally *ret)
{
	uint64_t before;
	int r;

	*ret = (struct rows_tally){ 0 };
	do {
		before = ret->added;
		ret->left = 0;
		r = copier_run(from, to, ours, theirs, ret);
	} while (r == 0 && ret->left && ret->added > before && theirs->n_references);
	return r;
}

/* ---- homes ---- */

struct home_finder {
	struct sink sink;
	struct location *to;
	const struct schema *schema;
	struct value *values;
	int column;
};

static int on_homes(struct sink *sink, const void *item)
{
	struct home_finder *finder = cell_container_of(sink, struct home_finder, sink);
	const struct value *home = &finder->values[finder->column];
	const struct table_rows *rows = item;
	struct location *to = finder->to;
	struct cell_arena_mark mark = cell_mark(to->call);
	int r = 0;

	for (size_t i = 0; r == 0 && i < rows->n_rows; i++) {
		r = row_decode(finder->schema, rows->rows[i].at, rows->rows[i].len,
			       finder->values, cell_arena(to->call),
			       cell_error_slot(to->call));
		if (r == 0 && home->kind == VALUE_TEXT &&
		    !shard_map_find(&to->map, home->bytes, home->len))
			r = homes_add(to->modes->shards, to->call, home, &to->map);
	}
	to->n_parts = shard_map_size(&to->map);
	cell_rewind(to->call, mark);
	return r;
}

int rows_make_homes(const struct location *from, struct location *to,
		    const struct table_table *ours, const struct table_table *theirs)
{
	struct home_finder finder = { .sink.send = on_homes, .to = to };
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	const char *home = plan_home_name(theirs);
	int r;

	if (!*home && table_home_column(ours) &&
	    peers_cluster(to->modes->context->peers, to->call) != PEERS_ALONE)
		return cell_refuse(
			to->call, CELL_FAILED_PRECONDITION,
			"'%s' has a home, and this move would take its rows out of their regions",
			ours->name);
	if (!*home)
		return 0;
	r = schema_of(&schema, to->call, ours);
	if (r)
		return r;
	finder.schema = schema;
	finder.column = schema_column_by_name(schema, home);
	if (finder.column < 0)
		return cell_refuse(to->call, CELL_FAILED_PRECONDITION,
				   "the rows of '%s' lack their home '%s'", ours->name, home);
	finder.values = cell_arena_calloc(cell_arena(to->call), schema->n_columns,
					  sizeof *finder.values);
	if (!finder.values)
		return no_memory(cell_error_slot(to->call), "a row");
	return rows_scan(from, ours, &finder.sink);
}
