/*
 * Tables with personal data. The commands see them as their programs do, without the hidden
 * columns. Rows are opened as they are decoded, and sealed as they are committed.
 */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/part.h>
#include <cell/internal/table/births.h>
#include <cell/internal/table/expression.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/row.h>
#include <cell/personal.h>
#include <sys/param.h>

/* ---- the table ---- */

/* A member takes the place of its hash. The stamp's index only keeps its number. */
static struct table_index index_reveal(const struct db_table *table, struct table_index index)
{
	const struct table_table *stored = table->stored->told;
	uint32_t *numbers = db_take(table->call, index.n_columns, sizeof *numbers);

	for (size_t i = 0; i < index.n_columns; i++) {
		int column = schema_column_by_number(table->stored, index.columns[i]);

		if (column == personal_stamp_column(stored))
			column = personal_subject_of(stored);
		else if (personal_is_hidden(stored, (size_t)column))
			column = personal_member_of(stored, (size_t)column);
		numbers[i] = stored->columns[column].number;
	}
	index.columns = numbers;
	return index;
}

int db_personal_reveal(struct db_table *table)
{
	const struct table_table *stored = table->schema->told;
	struct table_table shown = *stored;
	struct table_column *columns;
	struct table_index *indexes;
	const int r = subject_table_declare(table->call, stored);

	if (r < 0 || personal_stamp_column(stored) < 0 || personal_subject_of(stored) < 0)
		return r;
	table->stored = cell_steal(&table->schema);
	shown.columns = columns = db_take(table->call, stored->n_columns, sizeof *columns);
	shown.indexes = indexes = db_take(table->call, stored->n_indexes, sizeof *indexes);
	shown.n_columns = 0;
	for (size_t i = 0; i < stored->n_columns; i++)
		if (!personal_is_hidden(stored, i))
			columns[shown.n_columns++] = stored->columns[i];
	for (size_t i = 0; i < stored->n_indexes; i++)
		indexes[i] = index_reveal(table, stored->indexes[i]);
	return db_schema_make(table, &shown);
}

static struct db_table stored_of(const struct db_table *table)
{
	struct db_table stored = *table;

	stored.schema = cell_steal(&stored.stored);
	return stored;
}

static bool is_personal(const struct db_table *table, size_t i)
{
	return personal_is_member(table->stored->told, table->schema->columns[i].told->name);
}

/* ---- reading ---- */

int db_personal_decode(const struct db_table *table, const uint8_t *bytes, size_t len,
		       struct value *values)
{
	const struct db_table stored = stored_of(table);
	struct value *all = db_row_new(&stored);
	int r = db_row_decode(&stored, bytes, len, all);

	if (r == 0)
		r = personal_row_open(command_call(table->command), stored.schema->told, all);
	for (size_t i = 0; r == 0 && i < table->schema->n_columns; i++)
		values[i] =
			all[schema_column_by_number(stored.schema,
						    table->schema->columns[i].told->number)];
	return r;
}

int db_personal_prepare(const struct db_table *table, const struct table_rows *rows)
{
	const struct table_table *stored = table->stored->told;
	const struct cell_arena_mark mark = cell_mark(table->call);
	struct cell_bytes *envelopes = db_take(table->call, rows->n_rows, sizeof *envelopes);
	int r = 0;

	for (size_t i = 0; r == 0 && i < stored->n_columns; i++) {
		if (!len_before(stored->columns[i].name, PERSONAL_SEALED))
			continue;
		for (size_t k = 0; k < rows->n_rows; k++) {
			const struct part row = { .at = rows->rows[k].at,
						  .end = rows->rows[k].at +
							 rows->rows[k].len };
			const struct part field = part_find(&row, stored->columns[i].number);

			envelopes[k] = (struct cell_bytes){ .at = field.at,
							    .len = part_len(&field) };
		}
		r = cell_personal_prepare_open(command_call(table->command), envelopes,
					       rows->n_rows);
	}
	cell_rewind(table->call, mark);
	return r;
}

int db_index_encode(const struct db_table *table, unsigned key, const struct value *values,
		    const uint8_t **ret_bytes, size_t *ret_len)
{
	const struct db_table stored = table->stored ? stored_of(table) : *table;
	const struct schema_key *shown = &table->schema->keys[key];
	struct value *only = db_row_new(&stored);
	int r = 0;

	for (size_t i = 0; r == 0 && i < shown->n; i++) {
		const size_t from = shown->columns[i],
			     to = stored.schema->keys[key].columns[i];

		only[to] = values[from];
		if (table->stored && is_personal(table, from) &&
		    values[from].kind != VALUE_NULL)
			r = personal_value_hash(command_call(table->command),
						stored.schema->told,
						table->schema->columns[from].told,
						&values[from], &only[to]);
	}
	return r ?: db_row_encode(&stored, only, ret_bytes, ret_len);
}

static int on_stamp(void *userdata, const uint8_t *bytes, size_t len)
{
	const struct db_table *stored = userdata;
	const struct table_table *declaration = stored->schema->told;
	struct value *row = db_row_new(stored);
	const int r = db_row_decode(stored, bytes, len, row);

	if (r < 0 ||
	    row[personal_stamp_column(declaration)].integer == personal_stamp_of(declaration))
		return r;
	return command_fail(
		stored->command, CELL_FAILED_PRECONDITION,
		"%s has rows that are not sealed yet: start its program, and try again",
		declaration->name);
}

/* Any other stamp is at one end of the index. */
int db_personal_need_sealed(const struct db_table *table)
{
	struct db_table stored = stored_of(table);
	struct table_scan_request scan = { .table = &table->ref, .limit = 1, .where = "" };
	const int r = db_key_find(&stored, PERSONAL_STAMP, &scan.index)
			      ?: db_scan_each(&stored, &scan, on_stamp, &stored);

	scan.backwards = true;
	return r ?: db_scan_each(&stored, &scan, on_stamp, &stored);
}

int db_personal_check_key(const struct db_table *table, unsigned key)
{
	for (size_t i = 0; i < table->schema->keys[key].n; i++)
		if (is_personal(table, table->schema->keys[key].columns[i]))
			return db_personal_need_sealed(table);
	return 0;
}

static int refuse_search(const struct db_table *table, size_t i)
{
	return command_fail(
		table->command, CELL_INVALID_ARGUMENT,
		"'%s' is personal data, which the database cannot read; an index finds "
		"equal values: --index NAME --from VALUE --to VALUE",
		table->schema->columns[i].told->name);
}

int db_personal_check_scan(const struct db_table *table, const struct options *o,
			   unsigned key)
{
	const struct schema *schema = table->schema;
	const bool is_equality = o->from && o->to && strcmp(o->from, o->to) == 0;
	const struct expression *filter;
	size_t place;
	int r;

	for (size_t i = 0; !is_equality && i < schema->keys[key].n; i++)
		if (is_personal(table, schema->keys[key].columns[i]))
			return refuse_search(table, schema->keys[key].columns[i]);
	r = db_personal_check_key(table, key);
	if (r < 0 || !o->where || !*o->where)
		return r;
	r = expression_parse(&filter, o->where, schema->told->columns, schema->n_columns,
			     cell_arena(table->call), &place, &table->command->error);
	for (size_t i = 0; r == 0 && i < schema->n_columns; i++)
		if (is_personal(table, i) && expression_uses(filter, i))
			return refuse_search(table, i);
	return r;
}

/* ---- writing ---- */

/*
 * A gossip table merges the columns that writes have changed. So a value that stays keeps its
 * envelope, which would else win over another node's change, and part from its hash.
 */
static int envelopes_keep(const struct db_table *stored, const struct value *clear,
			  struct value *row)
{
	const struct table_table *declaration = stored->schema->told;
	const int subject = personal_subject_of(declaration);
	struct table_get_request in = { .table = &stored->ref };
	struct value *old = db_row_new(stored), was;
	struct table_get_reply out;
	int r;

	if (row_key_has_null(stored->schema->keys, row))
		return 0;
	r = db_key_encode(stored, row, &in.key, &in.n_key)
		    ?: table_tables_get(stored->call, &in, &out);
	if (r < 0 || !out.found)
		return r;
	r = db_row_decode(stored, out.row, out.n_row, old);
	if (r < 0 || !value_equal(&old[subject], &row[subject]))
		return r;
	for (size_t i = 0; r == 0 && i < declaration->n_columns; i++) {
		const struct table_column *column = &declaration->columns[i];
		const int sealed =
			personal_hidden_of(declaration, column->name, PERSONAL_SEALED);

		if (sealed < 0 || old[sealed].kind == VALUE_NULL)
			continue;
		r = personal_value_open(command_call(stored->command), column, &old[sealed],
					&was);
		if (r == 0 && value_equal(&was, &clear[i]))
			row[sealed] = old[sealed];
	}
	return r;
}

static int write_seal(const struct db_table *stored, const struct value *clear,
		      struct table_write *write)
{
	const struct table_table *declaration = stored->schema->told;
	struct value *row =
		memcpy(db_row_new(stored), clear, declaration->n_columns * sizeof *row);
	int r = personal_row_seal(command_call(stored->command), declaration, row);

	if (r == 0 && table_mode_of(declaration) == TABLE_GOSSIP)
		r = envelopes_keep(stored, clear, row);
	if (r < 0)
		return r;
	db_write_replace(stored, row, write);
	return 0;
}

/* Seal the N WRITES, whose keys fit the cache. */
static int writes_seal(const struct db_table *stored, struct table_write *writes, size_t n)
{
	const struct table_table *declaration = stored->schema->told;
	struct cell_call *call = command_call(stored->command);
	struct value **rows = db_take(call, n, sizeof *rows);
	const char **subjects = db_take(call, n, sizeof *subjects);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		rows[i] = db_row_new(stored);
		r = db_row_decode(stored, writes[i].row, writes[i].n_row, rows[i]);
		subjects[i] =
			personal_subject_print(declaration, rows[i], cell_arena(call)) ?: "";
	}
	if (r == 0)
		r = cell_personal_prepare_seal(call, subjects, n, 0);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = write_seal(stored, rows[i], &writes[i]);
	return r;
}

int db_personal_seal(const struct db_table *table, struct table_commit_request *commit)
{
	const struct db_table stored = stored_of(table);
	const size_t n = commit->n_writes;
	struct table_write *writes = db_take(table->call, n, sizeof *writes);
	int r = 0;

	if (!n || commit->writes->kind == TABLE_WRITE_KIND_DELETE ||
	    commit->writes->kind == TABLE_WRITE_KIND_REMOVE)
		return 0;
	/* Updates stay possible: they mend the equal values that stop the sealing. */
	for (unsigned i = 1; r == 0 && i < table->schema->n_keys; i++)
		if (table->schema->keys[i].is_unique &&
		    commit->writes->kind != TABLE_WRITE_KIND_UPDATE)
			r = db_personal_check_key(table, i);
	commit->writes = memcpy(writes, commit->writes, n * sizeof *writes);
	for (size_t i = 0; r == 0 && i < n; i += CELL_PERSONAL_BATCH_MAX)
		r = writes_seal(&stored, writes + i, MIN(n - i, CELL_PERSONAL_BATCH_MAX));
	return r;
}
