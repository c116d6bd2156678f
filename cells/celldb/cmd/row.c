/* Rows one by one: shown, written, deleted. */
#include "import.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/births.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/row.h>
#include <cell/internal/zone.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Rows between two lines of titles. */
#define ROWS_PER_TABLE 1000

/* ---- printing ---- */

void db_rows_begin(struct db_rows *rows, const struct db_table *table, bool is_csv)
{
	size_t n = table->schema->n_columns;

	*rows = (struct db_rows){ .table = table, .is_csv = is_csv };
	if (is_csv)
		db_sheet_begin(table);
	if (is_csv || table->command->is_json)
		return;
	rows->columns = calloc(n + 1, sizeof *rows->columns);
	if (!rows->columns)
		abort();
	for (size_t i = 0; i < n; i++) {
		const struct table_column *declaration = table->schema->columns[i].told;
		enum value_kind kind = value_kind_of(declaration->type);

		rows->columns[i] = (struct out_column){
			.title = declaration->name,
			.is_right = !declaration->repeated &&
				    declaration->type != TABLE_COLUMN_TYPE_ENUM &&
				    declaration->type != TABLE_COLUMN_TYPE_TIME &&
				    (kind == VALUE_INT || kind == VALUE_UINT ||
				     kind == VALUE_REAL || kind == VALUE_DECIMAL),
			.may_shrink = declaration->repeated || kind == VALUE_TEXT ||
				      kind == VALUE_BYTES,
		};
	}
	rows->out = out_table_new(rows->columns);
}

static int rows_flush(const struct db_table *table)
{
	if (fflush(stdout) != 0)
		return command_fail(table->command, -errno, "writing the result: %s",
				    strerror(errno));
	return 0;
}

int db_rows_add(struct db_rows *rows, const struct value *values)
{
	const struct db_table *table = rows->table;

	rows->n++;
	if (rows->is_csv) {
		db_lost_nulls_warn(table, values);
		db_sheet_write(table, values);
		return ferror(stdout) ? rows_flush(table) : 0;
	}
	if (table->command->is_json) {
		json_t *row = db_row_json(table, values);
		int r = out_json(stdout, row, false);

		json_decref(row);
		if (r < 0)
			return command_fail(table->command, r, "writing the result: %s",
					    strerror(-r));
		return 0;
	}
	for (size_t i = 0; i < table->schema->n_columns; i++)
		out_cell(rows->out, values[i].kind == VALUE_NULL ? OUT_DIM : OUT_PLAIN, "%s",
			 db_value_text(table, table->schema->columns[i].told, &values[i]));
	if (rows->n % ROWS_PER_TABLE)
		return 0;
	out_table_print(rows->out, &table->command->out);
	out_table_free(rows->out);
	rows->out = out_table_new(rows->columns);
	return rows_flush(table);
}

int db_rows_end(struct db_rows *rows)
{
	if (rows->out) {
		out_table_print(rows->out, &rows->table->command->out);
		out_table_free(rows->out);
	}
	free(rows->columns);
	return rows_flush(rows->table);
}

int db_rows_add_stored(void *userdata, const uint8_t *bytes, size_t len)
{
	struct db_rows *rows = userdata;
	struct value *values = db_row_new(rows->table);

	return db_row_decode(rows->table, bytes, len, values) ?: db_rows_add(rows, values);
}

/* The one row that is the answer: a table, or a document for each version. */
static int row_show(const struct db_table *table, struct cell_bytes stored)
{
	struct value *values = db_row_new(table);
	struct db_rows rows;
	int r, end;

	if (table->command->is_json && !table->versions)
		return db_row_decode(table, stored.at, stored.len, values)
			       ?: command_json(table->command, db_row_json(table, values));
	db_rows_begin(&rows, table, false);
	r = db_versions_each(table, stored, db_rows_add_stored, &rows);
	end = db_rows_end(&rows);
	return r ? r : end;
}

/* ---- keys from arguments ---- */

static int key_read(const struct db_table *table, unsigned key, struct value *values)
{
	const struct schema_key *k = &table->schema->keys[key];
	size_t n = table->command->opts.n_args - 1;
	const char *names = "";

	for (size_t i = 0; i < k->n; i++)
		names = cell_arena_printf(cell_arena(table->call), "%s%s%s", names,
					  i ? " " : "",
					  table->schema->columns[k->columns[i]].told->name);
	if (n != k->n)
		return command_fail(table->command, CELL_INVALID_ARGUMENT,
				    "%s%s%s takes %zu value%s%s%s, not %zu",
				    table->info->name, key ? "." : "", k->name, k->n,
				    k->n == 1 ? "" : "s", k->n ? ": " : "", names, n);
	for (size_t i = 0; i < n; i++) {
		uint16_t column = k->columns[i];
		int r = db_value_parse(table, table->schema->columns[column].told,
				       command_arg(table->command, i + 1), &values[column]);

		if (r < 0)
			return r;
	}
	return 0;
}

/* The row with the values of key KEY. CELL_NOT_FOUND has no text yet. */
static int row_get(const struct db_table *table, unsigned key, const struct value *values,
		   struct cell_bytes *ret_stored, uint64_t *ret_version)
{
	struct table_get_request in = { .table = &table->ref, .index = key };
	struct table_get_reply out;
	int r = db_index_encode(table, key, values, &in.key, &in.n_key);

	if (r == 0 && table->stored)
		r = db_personal_check_key(table, key);
	if (r == 0 && table->max_age_ms)
		r = table_replicated_get(table->call,
					 &(struct table_stale_get){ &in, table->max_age_ms },
					 &out);
	else if (r == 0)
		r = table_tables_get(table->call, &in, &out);
	if (r < 0)
		return r;
	if (!out.found)
		return CELL_NOT_FOUND;
	*ret_version = out.version;
	*ret_stored = (struct cell_bytes){ .at = out.row, .len = out.n_row };
	return 0;
}

static int no_row(const struct db_table *table, unsigned key, const struct value *values)
{
	return command_fail(table->command, CELL_NOT_FOUND, "no %s with %s",
			    table->info->name,
			    row_key_print(table->schema, &table->schema->keys[key], values,
					  cell_arena(table->call)));
}

/* ---- cell db get, delete
 * -------------------------------------------------------------------- */

int db_get(struct command *command, const struct options *options)
{
	struct cell_bytes row = { 0 };
	struct value *values;
	struct db_table table;
	uint64_t version;
	unsigned key;
	int r = db_table_find_stale(&table, command, options);

	if (r < 0)
		return r;
	values = db_row_new(&table);
	r = db_key_find(&table, options->index, &key);
	if (r == 0 && !table.schema->keys[key].is_unique)
		r = command_fail(
			command, CELL_INVALID_ARGUMENT,
			"index '%s' is not unique: cell db scan %s --index %s --prefix KEY",
			options->index, command_arg(command, 0), options->index);
	if (r == 0)
		r = key_read(&table, key, values);
	if (r == 0) {
		r = row_get(&table, key, values, &row, &version);
		if (r == CELL_NOT_FOUND)
			r = no_row(&table, key, values);
	}
	if (r == 0)
		r = row_show(&table, row);
	db_table_done(&table);
	return r;
}

static int commit_send(const struct db_table *table, const struct table_commit_request *in,
		       struct table_committed *ret)
{
	static struct cell_ref celldb = { .cell = "celldb" };
	const struct cell_table target = { .ref = &celldb,
					   .store = table->ref.store,
					   .name = table->ref.name };
	struct table_births births = { 0 };
	int r = table_births_list(table->call, &target, in, 0, &births)
			?: table_births_begin(table->call, &births);

	if (r < 0)
		return r;
	r = table_tables_commit(table->call, in, ret);
	if (r == 0 && !table->engine)
		db_audit_count("commit", ret->version);
	return table_births_end(table->call, &births, r);
}

int db_commit(const struct db_table *table, struct table_commit_request *in,
	      struct table_committed *ret)
{
	const int r = table->stored ? db_personal_seal(table, in) : 0;
	uint8_t id[16];

	if (r < 0)
		return r;
	randombytes_buf(id, sizeof id);
	in->n_id = sizeof id;
	in->id = id;
	in->n_tables = 1;
	in->tables = &table->ref;
	return commit_send(table, in, ret);
}

static int delete_row(const struct db_table *table)
{
	struct table_write write = { .kind = TABLE_WRITE_KIND_REMOVE };
	struct table_commit_request in = { .n_writes = 1, .writes = &write };
	struct value *values = db_row_new(table);
	struct table_committed done;
	int r = key_read(table, 0, values);

	if (r == 0)
		r = db_row_encode(table, values, &write.row, &write.n_row);
	if (r == 0)
		r = db_commit(table, &in, &done);
	if (r == CELL_NOT_FOUND)
		r = no_row(table, 0, values);
	if (r == 0 && table->command->is_json)
		r = command_json(table->command,
				 json_pack("{s:I}", "version", (json_int_t)done.version));
	return r;
}

int db_delete(struct command *command, const struct options *options)
{
	struct db_table table;
	int r = db_table_find(&table, command);

	if (r < 0)
		return r;
	db_audit_write(command, table.ref.store, table.ref.name);
	if (!db_has_condition(options) && !options->index)
		r = delete_row(&table);
	else if (command->opts.n_args > 1)
		r = command_fail(command, CELL_INVALID_ARGUMENT,
				 "give a key or options that select rows, not both");
	else if (!db_has_condition(options))
		r = command_fail(command, CELL_INVALID_ARGUMENT,
				 "no rows are selected; --where true selects all");
	else
		r = db_many(&table, options, NULL);
	db_table_done(&table);
	return r;
}

/* ---- cell db put: one row of arguments
 * -------------------------------------------------------- */

int db_given_read(const struct db_table *table, struct db_given *given)
{
	const struct schema *schema = table->schema;

	given->values = db_row_new(table);
	given->has = cell_arena_calloc(cell_arena(table->call), schema->n_columns + 1,
				       sizeof *given->has);
	if (!given->has)
		return command_fail(table->command, -ENOMEM, "no memory for a row");
	for (size_t i = 1; i < table->command->opts.n_args; i++) {
		const char *word = command_arg(table->command, i),
			   *equals = strchr(word, '=');
		const char *name =
			cell_arena_strndup(cell_arena(table->call), word,
					   equals ? (size_t)(equals - word) : strlen(word));
		int column, r;

		if (!name)
			return command_fail(table->command, -ENOMEM, "no memory for a name");
		column = schema_column_by_name(schema, name);
		if (!equals)
			return command_fail(table->command, CELL_INVALID_ARGUMENT,
					    "'%.60s': write COLUMN=VALUE", word);
		if (column < 0)
			return db_no_column(table, name);
		if (given->has[column])
			return command_fail(table->command, CELL_INVALID_ARGUMENT,
					    "column '%s' is given twice", name);
		if (schema->columns[column].computed)
			return command_fail(table->command, CELL_INVALID_ARGUMENT,
					    "column '%s' is computed: %s", name,
					    schema->columns[column].told->computed);
		r = db_value_parse(table, schema->columns[column].told, equals + 1,
				   &given->values[column]);
		if (r < 0)
			return r;
		given->has[column] = true;
	}
	return db_deployed_check(table, given->values);
}

static bool has_key(const struct db_table *table, const struct db_given *given)
{
	const struct schema_key *key = &table->schema->keys[0];

	for (size_t i = 0; i < key->n; i++)
		if (!given->has[key->columns[i]])
			return false;
	return true;
}

/* The database needs the shard key to find the shard that would give it its default. */
static void shard_key_fill(const struct db_table *table, struct value *values)
{
	int i = schema_column_by_number(table->schema,
					table_shard_column(table->schema->told));
	uint8_t *uuid;

	if (i < 0 || values[i].kind != VALUE_NULL)
		return;
	if (table->schema->columns[i].fallback == SCHEMA_FALLBACK_NOW) {
		values[i] = (struct value){ VALUE_INT,
					    .integer = (int64_t)clock_us(CLOCK_REALTIME) };
	} else if (table->schema->columns[i].fallback == SCHEMA_FALLBACK_UUID &&
		   (uuid = cell_arena_alloc(cell_arena(table->call), 16))) {
		randombytes_buf(uuid, 16);
		uuid[6] = 0x40 | (uuid[6] & 0x0f);
		uuid[8] = 0x80 | (uuid[8] & 0x3f);
		values[i] = (struct value){ VALUE_BYTES, .bytes = uuid, .len = 16 };
	}
}

int db_serials_fill(const struct db_table *table, struct value *values)
{
	shard_key_fill(table, values);
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const struct table_column *declaration = table->schema->columns[i].told;
		struct table_next_request in = { .table = &table->ref,
						 .column = declaration->number,
						 .n = 1 };
		bool is_unsigned = value_kind_of(declaration->type) == VALUE_UINT;
		struct table_next_reply out;
		int r;

		if (!declaration->serial || values[i].kind != VALUE_NULL)
			continue;
		r = table_tables_next(table->call, &in, &out);
		if (r < 0)
			return r;
		if (is_unsigned)
			values[i] = (struct value){ .kind = VALUE_UINT,
						    .natural = (uint64_t)out.first };
		else
			values[i] = (struct value){ .kind = VALUE_INT, .integer = out.first };
	}
	return 0;
}

/* Change the row that there is, or insert one: *ret_was says which. */
static int put_once(const struct db_table *table, const struct db_given *given, bool *ret_was,
		    struct table_committed *ret)
{
	struct table_write write = { .kind = TABLE_WRITE_KIND_INSERT };
	struct value *row = db_row_new(table), *before = db_row_new(table);
	struct table_row_read read = { 0 };
	struct table_commit_request in = {
		.n_writes = 1, .writes = &write, .reads = &read, .want_rows = true
	};
	const struct db_gaps gaps = { .table = table, .is_given = given->has };
	struct cell_bytes stored = { 0 };
	uint64_t version = 0;
	bool keeps_nulls;
	int r = has_key(table, given) ? row_get(table, 0, given->values, &stored, &version)
				      : CELL_NOT_FOUND;

	if (r == 0)
		r = db_row_decode(table, stored.at, stored.len, before);
	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	*ret_was = r == 0;
	write.kind = r == 0 ? TABLE_WRITE_KIND_UPDATE : TABLE_WRITE_KIND_INSERT;
	for (size_t i = 0; i < table->schema->n_columns; i++)
		row[i] = given->has[i] ? given->values[i] : before[i];
	keeps_nulls = !*ret_was && db_gaps_need_nulls(&gaps, row);
	if (keeps_nulls)
		db_gaps_default(&gaps, row);
	r = *ret_was ? 0 : db_serials_fill(table, row);
	if (r == 0 && !*ret_was)
		r = db_defaults_fetch(table, given->has, DB_SCOPE_KEY, row);
	if (r == 0 && *ret_was)
		r = db_key_encode(table, row, &read.key, &read.n_key);
	read.version = version;
	if (r == 0)
		r = db_row_encode(table, row, &write.row, &write.n_row);
	if (r == 0 && *ret_was)
		r = db_versions_keep(table, stored, &write);
	in.n_reads = *ret_was;
	if (r < 0)
		return r;
	db_write_amend(table,
		       &(struct db_change){ .is_given = given->has,
					    .values = row,
					    .stored = *ret_was ? before : NULL,
					    .keeps = true,
					    .is_typed = true },
		       &write);
	if (keeps_nulls)
		db_gaps_keep_nulls(&gaps, &write);
	return db_commit(table, &in, ret);
}

/* Whether R came of another who wrote the same row meanwhile. */
static bool is_race(int r, bool has_whole_key, bool was)
{
	return r == CELL_ABORTED ||
	       (has_whole_key && r == (was ? CELL_NOT_FOUND : CELL_ALREADY_EXISTS));
}

static int put_row(const struct db_table *table)
{
	struct db_given given;
	struct table_committed done;
	bool was = false;
	int r;

	r = db_given_read(table, &given);
	if (r < 0)
		return r;
	for (int i = 0; i < DB_TRIES_MAX; i++) {
		r = put_once(table, &given, &was, &done);
		if (!is_race(r, has_key(table, &given), was))
			break;
	}
	if (r < 0)
		return r;
	if (done.n_rows != 1)
		return command_fail(table->command, CELL_INTERNAL,
				    "celldb did not say what it stored");
	command_note(table->command, "%s", was ? "changed" : "inserted");
	return row_show(table, done.rows[0]);
}

int db_put(struct command *command, const struct options *options)
{
	struct db_table table;
	int r;

	if (command->opts.n_args == 1 && isatty(STDIN_FILENO))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"COLUMN=VALUE is missing, or rows on stdin: JSON, or --csv");
	if (command->opts.n_args > 1 && options->csv)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--csv takes rows from stdin, not COLUMN=VALUE");
	if (command->opts.n_args > 1 && (options->encoding || options->skip.n))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--encoding and --skip are for rows from stdin");
	if (options->decimal && !options->csv)
		return command_fail(command, CELL_INVALID_ARGUMENT, "--decimal needs --csv");
	if (options->verbatim && !options->csv)
		return command_fail(command, CELL_INVALID_ARGUMENT, "--verbatim needs --csv");
	if (options->zone && !options->csv)
		return command_fail(command, CELL_INVALID_ARGUMENT, "--zone needs --csv");
	if (options->zone && zone_check(options->zone, &command->error) < 0)
		return CELL_INVALID_ARGUMENT;
	if (options->decimal && !db_decimal_mark(options->decimal))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--decimal is point or comma, not '%.60s'",
				    options->decimal);
	r = db_table_find(&table, command);
	if (r < 0)
		return r;
	db_audit_write(command, table.ref.store, table.ref.name);
	r = db_deployed_read(command, table.schema->told, &table.deployed)
		    ?: db_owner_read(&table);
	if (r == 0 && command->opts.n_args > 1)
		r = put_row(&table);
	else if (r == 0)
		r = db_import(&table, options);
	db_table_done(&table);
	return r;
}
