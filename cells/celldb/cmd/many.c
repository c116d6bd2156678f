/* Rows by a condition: changed or deleted together, in one commit. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/table/write_flags.h>
#include <string.h>

struct many {
	const struct db_table *table;
	const struct db_given *given; /* NULL: they are deleted */
	struct table_scan_request scan;
	struct value *row;
	struct table_write *writes;
	size_t n;
	const uint8_t *mark; /* of the last item */
	size_t n_mark;
};

static int write_amend(const struct many *many, struct cell_bytes row,
		       struct table_write *write)
{
	const struct db_table *table = many->table;
	struct value *stored;
	int r;

	if (!many->given || !table->has_owner)
		return 0;
	stored = db_row_new(table);
	r = db_row_decode(table, row.at, row.len, stored);
	if (r == 0)
		db_write_amend(table,
			       &(struct db_change){ .is_given = many->given->has,
						    .values = many->row,
						    .stored = stored,
						    .keeps = true,
						    .is_typed = true },
			       write);
	return r;
}

/* The command prints the number of rows. So the engine must refuse if one of them stays. */
static int deletion_encode(const struct many *many, struct table_write *write)
{
	const struct db_table *table = many->table;
	const int r = db_key_encode(table, many->row, &write->row, &write->n_row);
	uint8_t *bytes, *end;

	if (r < 0 || !table->engine)
		return r;
	bytes = db_take(table->call, write->n_row + WRITE_FLAG_BYTES_MAX, 1);
	end = write_flag_encode(mempcpy(bytes, write->row, write->n_row), WRITE_FLAG_COUNTED,
				0);
	write->row = bytes;
	write->n_row = (size_t)(end - bytes);
	return 0;
}

static int take_row(struct many *many, const uint8_t *bytes, size_t len)
{
	const struct db_table *table = many->table;
	struct table_write *write;
	int r = db_row_decode(table, bytes, len, many->row);

	write = array_push(cell_arena(table->call), many->writes, many->n);
	if (!write)
		return command_fail(table->command, -ENOMEM, "no memory for so many rows");
	*write = (struct table_write){ .kind = many->given ? TABLE_WRITE_KIND_UPDATE
							   : TABLE_WRITE_KIND_DELETE };
	for (size_t i = 0; many->given && i < table->schema->n_columns; i++)
		if (many->given->has[i])
			many->row[i] = many->given->values[i];
	if (r == 0 && many->given)
		r = db_row_encode(table, many->row, &write->row, &write->n_row)
			    ?: db_versions_keep(table,
						(struct cell_bytes){ .at = bytes,
								     .len = len },
						write);
	else if (r == 0)
		r = deletion_encode(many, write);
	return r ?: write_amend(many, (struct cell_bytes){ .at = bytes, .len = len }, write);
}

/* Items live until the next one: what is kept of them is copied. */
static int take_rows(struct many *many)
{
	struct cell_call *call = many->table->call;
	struct table_tables_scan_cursor cursor = table_tables_scan(call, &many->scan);
	const struct table_rows *items;
	int r = 0, end;

	many->n = 0;
	while (r == 0 && (items = table_tables_scan_next(&cursor))) {
		many->mark = arena_copy(cell_arena(call), items->mark, items->n_mark);
		if (!many->mark)
			r = command_fail(many->table->command, -ENOMEM,
					 "no memory for so many rows");
		many->n_mark = items->n_mark;
		for (size_t i = 0; r == 0 && i < items->n_rows; i++)
			r = take_row(many, items->rows[i].at, items->rows[i].len);
	}
	end = table_tables_scan_end(&cursor);
	return r ? r : end;
}

/* Nothing happens if the rows that match are others meanwhile. */
static int commit(struct many *many, struct table_committed *ret)
{
	struct table_scan_request scan = many->scan;
	struct table_range_read range = { .scan = &scan,
					  .n_mark = many->n_mark,
					  .mark = many->mark };
	struct table_commit_request in = {
		.n_ranges = 1, .ranges = &range, .n_writes = many->n, .writes = many->writes
	};

	scan.table = NULL;
	return db_commit(many->table, &in, ret);
}

static int carry_out(struct many *many, struct table_committed *ret)
{
	struct cell_arena_mark mark = cell_mark(many->table->call);
	int r = 0;

	for (int i = 0; i < DB_TRIES_MAX; i++) {
		cell_rewind(many->table->call, mark);
		r = take_rows(many);
		if (r == 0 && many->n)
			r = commit(many, ret);
		if (r != CELL_ABORTED)
			break;
	}
	if (r == CELL_RESOURCE_EXHAUSTED)
		command_note(
			many->table->command,
			"all rows change in one commit: take some at a time with --limit");
	return r;
}

static int say(const struct many *many, const struct table_committed *done)
{
	struct command *command = many->table->command;

	if (command->is_json)
		return command_json(command,
				    json_pack("{s:I, s:I}", "rows", (json_int_t)many->n,
					      "version", (json_int_t)done->version));
	command_note(command, "%zu row%s %s", many->n, many->n == 1 ? "" : "s",
		     many->given ? "changed" : "deleted");
	return 0;
}

bool db_has_condition(const struct options *options)
{
	return options->where || options->from || options->to || options->prefix ||
	       options->limit != UINT64_MAX;
}

int db_many(const struct db_table *table, const struct options *options,
	    const struct db_given *given)
{
	struct many many = { .table = table, .given = given, .row = db_row_new(table) };
	struct table_committed done = { 0 };
	int r = db_scan_read(table, options, &many.scan);

	many.scan.counts = true;
	if (r == 0)
		r = carry_out(&many, &done);
	if (r < 0)
		return r;
	db_audit_count("rows", many.n);
	return say(&many, &done);
}

int db_update(struct command *command, const struct options *options)
{
	struct db_given given;
	struct db_table table;
	int r = db_table_find(&table, command);

	if (r < 0)
		return r;
	db_audit_write(command, table.ref.store, table.ref.name);
	r = db_deployed_read(command, table.schema->told, &table.deployed)
		    ?: db_owner_read(&table) ?: db_given_read(&table, &given);
	for (size_t i = 0; r == 0 && i < table.schema->n_columns; i++)
		if (given.has[i] && table.schema->columns[i].is_key)
			r = command_fail(command, CELL_INVALID_ARGUMENT,
					 "column '%s' is part of the key and cannot change: "
					 "delete the row and put a new one",
					 table.schema->columns[i].told->name);
	if (r == 0 && !db_has_condition(options))
		r = command_fail(command, CELL_INVALID_ARGUMENT,
				 "no rows are selected; --where true selects all");
	if (r == 0)
		r = db_many(&table, options, &given);
	db_table_done(&table);
	return r;
}
