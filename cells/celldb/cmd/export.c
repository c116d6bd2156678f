/*
 * One statement reads all tables, and so has one snapshot of each mode. Sharded tables and
 * several modes have none in common. Then a commit without writes checks what was read.
 * SQL cannot read a custom table, so a scan does.
 */
#include "export.h"

#include "sql.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/backup_file.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/personal.h>
#include <inttypes.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

/* Of the tables that Cell keeps for itself. */
#define OWN_PREFIX "cell_"

struct exporting {
	struct command *command;
	struct cell_call *call;
	struct db_table *tables;
	size_t n_tables;
	size_t width; /* of the statement: the table's index, and the most columns; 0 = there
			 is no statement */
	struct db_export_file *file;
	struct cell_arena kept; /* the reads */
	struct table_commit_request reads;
	uint64_t n_rows;
};

/* ---- the tables ---- */

static int table_add(struct exporting *it, const char *store, const char *name)
{
	struct db_table *table = array_push(&it->kept, it->tables, it->n_tables);
	int r;

	if (!table)
		return -ENOMEM;
	r = db_table_open(table, it->command, store, name);
	if (r < 0)
		return r;
	for (const struct db_table *other = it->tables; other < table; other++)
		if (strcasecmp(other->info->name, table->info->name) == 0)
			return command_fail(
				it->command, CELL_INVALID_ARGUMENT,
				"%s/%s and %s/%s would have one name; add --store, or name the tables",
				other->info->store, other->info->name, table->info->store,
				table->info->name);
	if (!table->versions)
		it->width = MAX(it->width, 1 + table->schema->n_columns);
	return 0;
}

/* Celldb lacks the table TYPED. Say so if another engine has it. */
static int missing_explain(struct exporting *it, const char *typed)
{
	const struct cell_error missing = *cell_error(it->call);
	struct db_table other = { 0 };
	const int r =
		db_table_find_stored(&other, it->command, typed, &(struct options){ 0 });

	db_table_done(&other);
	if (r == 0 && other.engine)
		return command_fail(
			it->command, CELL_FAILED_PRECONDITION,
			"%s is in %s, and export takes only the tables of celldb; "
			"use: cell db scan %s --csv",
			typed, other.engine->name, typed);
	if (r == 0)
		*cell_error_slot(it->call) = missing;
	return r ?: CELL_NOT_FOUND;
}

static int named_add(struct exporting *it, const char *store)
{
	int r = 0;

	for (size_t i = 0; r == 0 && command_arg(it->command, i); i++) {
		const char *its_store, *name;

		r = db_name_parse(it->command, command_arg(it->command, i), &its_store,
				  &name);
		if (r == 0)
			r = table_add(it, *its_store ? its_store : store, name);
		if (r == CELL_NOT_FOUND && (*its_store || !*store))
			r = missing_explain(it, command_arg(it->command, i));
	}
	return r;
}

static int all_add(struct exporting *it, const char *store)
{
	struct celldb_table_list list;
	int r = celldb_admin_list_tables(it->call,
					 &(struct celldb_tables_query){ .store = store },
					 &list);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		if (strncmp(list.tables[i].name, OWN_PREFIX, strlen(OWN_PREFIX)) != 0)
			r = table_add(it, list.tables[i].store, list.tables[i].name);
	if (r < 0)
		return r;
	if (db_engines_note(it->command, store, NULL))
		command_note(it->command, "warning: only the tables of celldb are exported");
	if (!it->n_tables)
		return command_fail(it->command, CELL_NOT_FOUND,
				    "there is no table to export (see: cell db tables)");
	return 0;
}

static bool has_one_snapshot(const struct exporting *it)
{
	const char *mode = NULL;

	for (const struct db_table *table = it->tables; table < it->tables + it->n_tables;
	     table++) {
		if (table->versions)
			continue;
		if (mode && strcmp(table->info->mode, mode) != 0)
			return false;
		mode = table->info->mode;
	}
	return !mode || strcmp(mode, "sharded") != 0;
}

/* ---- the rows ---- */

static const char *statement_make(const struct exporting *it)
{
	struct strbuf text = strbuf_new(cell_arena(it->call));

	for (size_t t = 0; t < it->n_tables; t++) {
		const struct table_table *table = it->tables[t].schema->told;

		if (it->tables[t].versions)
			continue;
		strbuf_put(&text, "%sSELECT %zu", text.len ? " UNION ALL " : "", t);
		for (size_t i = 0; i < table->n_columns; i++) {
			const struct table_column *column = &table->columns[i];

			strbuf_put(&text, ", \"%s\"", column->name);
			/* Only as text may a decimal share its place with other types. */
			if (column->type == TABLE_COLUMN_TYPE_DECIMAL && !column->repeated)
				strbuf_put(&text, " || ''");
		}
		for (size_t i = 1 + table->n_columns; i < it->width; i++)
			strbuf_put(&text, ", NULL");
		strbuf_put(&text, " FROM \"%s\"", table->name);
	}
	return strbuf_text(&text);
}

static int row_write(struct exporting *it, const struct query_value *row)
{
	const uint64_t index = (uint64_t)row[0].integer;
	const struct table_table *declared;
	struct value *values;
	int r = 0;

	if (index >= it->n_tables)
		return command_fail(it->command, CELL_INTERNAL, "a row of no table");
	declared = it->tables[index].schema->told;
	values = db_take(it->call, declared->n_columns, sizeof *values);
	for (size_t i = 0; i < declared->n_columns; i++)
		values[i] = db_sql_value(&row[1 + i], &declared->columns[i]);
	if (personal_stamp_column(declared) >= 0)
		r = personal_row_open(it->call, declared, values);
	it->n_rows++;
	return r ?: db_export_add(it->file, index, values);
}

static int item_take(struct exporting *it, const struct query_item *item)
{
	const struct cell_arena_mark mark = cell_mark(it->call);

	for (size_t at = 0; at + it->width <= item->n_values; at += it->width) {
		const int r = row_write(it, &item->values[at]);

		if (r < 0)
			return r;
		cell_rewind(it->call, mark);
	}
	if (!item->has_reads)
		return 0;
	item = message_clone(&it->kept, &query_item_type, item);
	if (!item)
		return -ENOMEM;
	it->reads.reads = item->reads;
	it->reads.n_reads = item->n_reads;
	it->reads.ranges = item->ranges;
	it->reads.n_ranges = item->n_ranges;
	return 0;
}

static int reads_check(struct exporting *it)
{
	struct table_committed committed;
	uint8_t id[16];
	int r;

	randombytes_buf(id, sizeof id);
	it->reads.id = id;
	it->reads.n_id = sizeof id;
	r = table_tables_commit(it->call, &it->reads, &committed);
	it->reads.id = NULL;
	if (r != CELL_ABORTED)
		return r;
	return command_fail(
		it->command, r,
		"rows changed meanwhile, and these tables have no snapshot in common; try again, "
		"or name only local tables or only raft tables");
}

static int rows_write(struct exporting *it)
{
	struct table_table_ref *refs = db_take(it->call, it->n_tables, sizeof *refs);
	struct query_request request = { .text = statement_make(it), .tables = refs };
	struct query_queries_run_cursor cursor;
	const struct query_item *item;
	int r = 0, end;

	if (!request.text)
		return -ENOMEM;
	for (size_t i = 0; i < it->n_tables; i++)
		if (!it->tables[i].versions)
			refs[request.n_tables++] = it->tables[i].ref;
	it->reads.tables = refs;
	it->reads.n_tables = request.n_tables;
	if (!has_one_snapshot(it))
		request.joined = &it->reads;
	cursor = query_queries_run(it->call, &request);
	while (r == 0 && (item = query_queries_run_next(&cursor)))
		r = item_take(it, item);
	end = query_queries_run_end(&cursor);
	if (r || end)
		return r ?: end;
	return request.joined ? reads_check(it) : 0;
}

/* ---- custom tables ---- */

struct scanning {
	struct exporting *export;
	size_t index; /* of the table */
};

static int version_write(void *userdata, const uint8_t *bytes, size_t len)
{
	const struct scanning *scanning = userdata;
	struct exporting *it = scanning->export;
	const struct db_table *table = &it->tables[scanning->index];
	struct value *values = db_row_new(table);
	const int r = db_row_decode(table, bytes, len, values);

	if (r < 0)
		return r;
	it->n_rows++;
	db_lost_nulls_warn(table, values);
	return db_export_add(it->file, scanning->index, values);
}

static int versions_write(struct exporting *it, size_t index)
{
	const struct db_table *table = &it->tables[index];

	command_note(it->command,
		     "%s/%s is custom: each version is a row, so a key may repeat",
		     table->info->store, table->info->name);
	return db_scan_each(table,
			    &(struct table_scan_request){ .table = &table->ref, .where = "" },
			    version_write,
			    &(struct scanning){ .export = it, .index = index });
}

/* ---- the file ---- */

static int file_write(struct exporting *it, const struct options *options)
{
	struct command *command = it->command;
	struct backup_file file = { 0 };
	int r = backup_file_open(&file, command, options->sqlite, options->force);

	if (r < 0)
		return r;
	r = db_export_open(&it->file, command, file.temporary, it->tables, it->n_tables);
	if (r == 0 && it->width)
		r = rows_write(it);
	for (size_t i = 0; r == 0 && i < it->n_tables; i++)
		if (it->tables[i].versions)
			r = versions_write(it, i);
	r = backup_file_close(&file, command, db_export_close(it->file, r));
	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:I, s:I}", "file", file.path,
						       "tables", (json_int_t)it->n_tables,
						       "rows", (json_int_t)it->n_rows));
	command_note(command, "%" PRIu64 " row%s of %zu table%s in '%s'", it->n_rows,
		     it->n_rows == 1 ? "" : "s", it->n_tables, it->n_tables == 1 ? "" : "s",
		     file.path);
	return 0;
}

int db_export(struct command *command, const struct options *options)
{
	struct exporting it = { .command = command, .call = db_call(command, true) };
	const char *store = options->store ?: "";
	int r;

	if (!options->sqlite || strcmp(options->sqlite, "-") == 0)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "name the file to write: --sqlite FILE");
	cell_arena_init(&it.kept, 0);
	r = command_arg(command, 0) ? named_add(&it, store) : all_add(&it, store);
	if (r == 0)
		r = file_write(&it, options);
	for (size_t i = 0; i < it.n_tables; i++)
		db_table_done(&it.tables[i]);
	cell_arena_deinit(&it.kept);
	return r;
}
