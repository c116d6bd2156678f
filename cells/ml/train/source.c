#include "source.h"

#include <cell/internal/encode.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/row.h>
#include <reader.cell.h>

/* Predictions get their turn after so many rows. An item may have only a few. */
#define TURN_ROWS 2048

static struct table_table_ref ref_of(const struct ml_declaration *declaration)
{
	return (struct table_table_ref){ .store = declaration->store,
					 .name = declaration->table };
}

static int table_look(struct cell_call *call, const struct ml_declaration *declaration,
		      struct reader_looked *ret)
{
	const struct table_table_ref ref = ref_of(declaration);
	const struct reader_look_request request = { .table = &ref, .only_table = true };
	const int err =
		reader_readers_look(cell_to(call, declaration->cell, 0), &request, ret);

	if (err && err != CELL_NOT_FOUND && err != CELL_PERMISSION_DENIED)
		return err;
	if (err || !ret->table || !grant_of(ret->table, "ml"))
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"this node has no table %s/%s with ml::train; use a node of its program",
			ref.store, ref.name);
	return 0;
}

int source_check_caller(struct cell_call *call, const struct ml_declaration *declaration,
			enum source_right right)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct reader_looked looked;
	int err;

	if (peer->is_owner || strcmp(peer->cell, declaration->store) == 0)
		return 0;
	err = table_look(call, declaration, &looked);
	if (err)
		return err;
	if (looked.table->shared ||
	    (right == SOURCE_READ && grant_of_caller(looked.table, call)))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "the models of table %s belong to %s, and not to '%s'",
			   declaration->table, declaration->store, peer->cell);
}

int source_open(struct source *source, struct cell_call *call,
		const struct ml_declaration *declaration)
{
	struct cell_error *why = cell_error_slot(call);
	struct reader_looked looked;
	struct cell_bytes body;
	const int err = table_look(call, declaration, &looked);

	if (err)
		return err;
	body = message_encode(cell_arena(call), &table_table_type, looked.table);
	if (!body.at)
		return no_memory(why, "a table");
	return schema_new(&source->schema, body.at, body.len, why)
		       ?: dataset_init(&source->dataset, declaration, source->schema, why);
}

void source_close(struct source *source)
{
	dataset_deinit(&source->dataset);
	schema_free(source->schema);
}

static int rows_add(struct source *source, const struct table_rows *item,
		    struct cell_error *why)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct value *values =
		cell_arena_calloc(&arena, source->schema->n_columns, sizeof *values);
	int err = 0;

	if (!values)
		return no_memory(why, "a row");
	for (size_t i = 0; !err && i < item->n_rows; i++)
		err = row_decode(source->schema, item->rows[i].at, item->rows[i].len, values,
				 &arena, why)
			      ?: dataset_add(&source->dataset, values, why);
	return err;
}

int source_read(struct source *source, struct cell_call *call, struct ml_progress *progress)
{
	const struct ml_declaration *declaration = source->dataset.declaration;
	const struct table_table_ref ref = ref_of(declaration);
	const struct table_scan_request request = { .table = &ref };
	struct cell_call *engine = cell_to(call, declaration->cell, 0);
	const struct table_rows *item;
	struct table_counted counted;
	struct cell_stream *stream;
	struct cell_error why;
	const int err = table_tables_count(engine, &request, &counted);

	if (err)
		return err;
	progress->total = counted.n;
	stream = table_tables_scan(engine, &request).stream;
	while ((item = cell_stream_recv(stream))) {
		if (rows_add(source, item, &why) < 0) {
			(void)cell_stream_end(stream, NULL);
			return cell_refuse(call, why.code, "%s", why.text);
		}
		progress->done += item->n_rows;
		if (progress->done % TURN_ROWS < item->n_rows)
			(void)cell_sleep_ms(call, 0);
	}
	return cell_stream_end(stream, NULL);
}
