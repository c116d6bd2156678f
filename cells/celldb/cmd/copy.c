/*
 * cell db copy: rows between two engines. A program has declared the table in both.
 * Its rows go through JSON and the import, so columns and enumerators are matched by name.
 */
#include "import.h"

#include "database.cell.h"
#include "move.cell.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/visible.h>
#include <inttypes.h>
#include <string.h>

/* The most that Tables.Next gives at once. */
#define NUMBERS_MAX 10000

/* One table, in both cells. */
struct copy {
	struct db_table from, to;
	bool refers_to_itself;
	/* While rows are written out. */
	FILE *file;
	bool is_draft;       /* its references to itself are left for a second round */
	uint64_t *n_emptied; /* of each column of the source: NULL lists that the target
				cannot keep */
	/* While rows are compared. */
	bool deletes; /* those that the source lacks */
	uint64_t n_equal, n_other;
	char first_other[120];
};

static const char *cell_of(const struct db_table *table)
{
	return (table->engine ?: table_engine_default())->name;
}

/* ---- rows as JSON ---- */

static const struct table_column *column_named(const struct db_table *table, const char *name)
{
	int i = schema_column_by_name(table->schema, name);

	return i < 0 ? NULL : table->schema->columns[i].told;
}

/* Whether VALUE is a NULL list, and TO is of a table that Cell made, which has none. */
static bool becomes_empty(const struct copy *copy, const struct table_column *to,
			  const struct value *value)
{
	return !copy->to.has_owner && to && to->repeated && !to->nullable &&
	       value->kind == VALUE_NULL;
}

/* The row BYTES of TABLE, with the columns that are copied. *RET is the caller's. */
static int row_json(const struct copy *copy, const struct db_table *table,
		    const uint8_t *bytes, size_t len, json_t **ret)
{
	struct value *values = db_row_new(table);
	int r = db_row_decode(table, bytes, len, values);

	if (r < 0)
		return r;
	*ret = db_row_json(table, values);
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const char *name = table->schema->columns[i].told->name;
		const struct table_column *to = column_named(&copy->to, name);

		if (!to || !column_named(&copy->from, name) ||
		    (*to->computed && !table->schema->columns[i].is_key))
			(void)json_object_del(*ret, name);
		else if (becomes_empty(copy, to, &values[i]))
			(void)json_object_set_new(*ret, name, json_array());
	}
	return *ret ? 0 : -ENOMEM;
}

/* Let ROW need no other row of its table: such a reference becomes NULL, or leads to ROW. */
static void row_detach(const struct copy *copy, json_t *row)
{
	const struct schema *schema = copy->to.schema;

	for (size_t i = 0; i < schema->told->n_references; i++) {
		const struct table_reference *reference = &schema->told->references[i];
		const struct schema_column *column =
			&schema->columns[schema_column_by_number(schema, reference->column)];
		const char *target = reference->ref_column;

		if (strcmp(reference->table, schema->told->name) != 0 || column->is_key)
			continue;
		if (!*target)
			target = schema->columns[schema->keys[0].columns[0]].told->name;
		(void)json_object_set(row, column->told->name,
				      column->told->nullable ? json_null()
							     : json_object_get(row, target));
	}
}

/* ---- comparing ---- */

static int row_delete(const struct db_table *table, const struct value *values)
{
	struct table_write write = { .kind = TABLE_WRITE_KIND_DELETE };
	struct table_commit_request in = { .n_writes = 1, .writes = &write };
	struct table_committed done;
	int r = db_key_encode(table, values, &write.row, &write.n_row);

	if (r < 0)
		return r;
	return db_commit(table, &in, &done);
}

/* *RET is the source's row with the key of ROW, or stays NULL. */
static int original_get(const struct copy *copy, const json_t *row, json_t **ret)
{
	const struct schema *schema = copy->from.schema;
	struct value *key = db_row_new(&copy->from);
	struct table_get_reply stored;
	int r = 0;

	for (size_t i = 0; r == 0 && i < schema->n_columns; i++)
		if (schema->columns[i].is_key)
			r = db_value_from_json(&copy->from, schema->columns[i].told,
					       json_object_get(row,
							       schema->columns[i].told->name),
					       &key[i]);
	if (r == 0)
		r = db_stored_get(&copy->from, 0, key, &stored);
	if (r || !stored.found)
		return r;
	return row_json(copy, &copy->from, stored.row, stored.n_row, ret);
}

static int row_compare(void *userdata, const uint8_t *bytes, size_t len)
{
	struct copy *copy = userdata;
	const struct schema *schema = copy->to.schema;
	struct value *values = db_row_new(&copy->to);
	json_auto_t *row = NULL, *original = NULL;
	int r = row_json(copy, &copy->to, bytes, len, &row);

	if (r == 0)
		r = original_get(copy, row, &original);
	if (r == 0)
		r = db_row_decode(&copy->to, bytes, len, values);
	if (r < 0)
		return r;
	if (!original && copy->deletes)
		return row_delete(&copy->to, values);
	if (original && copy->is_draft && !json_equal(row, original))
		row_detach(copy, original);
	if (json_equal(row, original))
		copy->n_equal++;
	else if (copy->n_other++ == 0)
		(void)snprintf(copy->first_other, sizeof copy->first_other, "%s",
			       schema->keys[0].n ? row_key_print(schema, schema->keys, values,
								 cell_arena(copy->to.call))
						 : "its one row");
	return 0;
}

static int rows_each(struct copy *copy, const struct db_table *table, db_row_fn *fn)
{
	const struct table_scan_request all = { .table = &table->ref, .where = "" };

	return db_scan_each(table, &all, fn, copy);
}

/* Count the target's rows that the source has too, and the others. */
static int rows_compare(struct copy *copy, bool is_draft, bool deletes)
{
	copy->n_equal = copy->n_other = 0;
	copy->is_draft = is_draft;
	copy->deletes = deletes;
	return rows_each(copy, &copy->to, row_compare);
}

/* The command sees only this node's copy of a gossip table. */
static int lag_check(const struct db_table *table)
{
	const struct move_order order = { .store = table->info->store,
					  .name = table->info->name };
	int r;

	if (table->engine || table_mode_of(table->schema->told) != TABLE_GOSSIP)
		return 0;
	r = move_mover_check_copy(table->call, &order);
	if (r == CELL_UNIMPLEMENTED)
		return command_fail(
			table->command, CELL_FAILED_PRECONDITION,
			"the running celldb is too old to compare gossip tables; first run `cell retire celldb`");
	return r;
}

/* A copy that was killed has left only rows of the source. */
static int target_check(struct copy *copy)
{
	struct command *command = copy->to.command;
	int r = rows_compare(copy, true, false);

	if (r < 0 || !copy->n_other)
		return r;
	command_note(command, "nothing was written; --force replaces or deletes those rows");
	return command_fail(command, CELL_ALREADY_EXISTS,
			    "%s in %s has %" PRIu64
			    " row%s that %s does not have, such as %s",
			    copy->to.info->name, cell_of(&copy->to), copy->n_other,
			    copy->n_other == 1 ? "" : "s", cell_of(&copy->from),
			    copy->first_other);
}

static int result_check(struct copy *copy, bool deletes)
{
	const struct table_scan_request all = { .table = &copy->from.ref, .where = "" };
	struct table_counted counted;
	int r = lag_check(&copy->from) ?: rows_compare(copy, false, deletes);

	if (r == 0)
		r = table_tables_count(copy->from.call, &all, &counted);
	if (r < 0 || (!copy->n_other && counted.n == copy->n_equal))
		return r;
	command_note(copy->to.command,
		     "if a program or a trigger wrote meanwhile, stop it, and copy again "
		     "with --force");
	return command_fail(copy->to.command, CELL_ABORTED,
			    "%s has %" PRIu64 " rows in %s, but %s has %" PRIu64
			    " of them and %" PRIu64 " others%s%s",
			    copy->to.info->name, counted.n, cell_of(&copy->from),
			    cell_of(&copy->to), copy->n_equal, copy->n_other,
			    copy->n_other ? ", such as " : "",
			    copy->n_other ? copy->first_other : "");
}

/* ---- writing ---- */

static int emptied_count(struct copy *copy, const uint8_t *bytes, size_t len)
{
	const struct schema *schema = copy->from.schema;
	struct value *values = db_row_new(&copy->from);
	const int r = db_row_decode(&copy->from, bytes, len, values);

	if (r < 0)
		return r;
	for (size_t i = 0; i < schema->n_columns; i++)
		if (becomes_empty(copy,
				  column_named(&copy->to, schema->columns[i].told->name),
				  &values[i]))
			copy->n_emptied[i]++;
	return 0;
}

/* Values change here, so even -q does not hide it. */
static void emptied_tell(const struct copy *copy)
{
	struct command *command = copy->from.command;

	for (size_t i = 0; i < copy->from.schema->n_columns; i++) {
		const uint64_t n = copy->n_emptied[i];

		if (!n)
			continue;
		out_print(&command->err, OUT_PLAIN,
			  "%s: warning: %s.%s is NULL in %" PRIu64
			  " row%s; a table that Cell made has an empty list for that\n",
			  command->name, copy->from.info->name,
			  copy->from.schema->columns[i].told->name, n, n == 1 ? "" : "s");
	}
}

static int row_export(void *userdata, const uint8_t *bytes, size_t len)
{
	struct copy *copy = userdata;
	json_auto_t *row = NULL;
	int r = row_json(copy, &copy->from, bytes, len, &row);

	if (r == 0 && !copy->is_draft && copy->from.schema->has_lists)
		r = emptied_count(copy, bytes, len);
	if (r < 0)
		return r;
	if (copy->is_draft)
		row_detach(copy, row);
	if (json_dumpf(row, copy->file, JSON_COMPACT) < 0 || putc('\n', copy->file) == EOF)
		return db_scratch_fail(copy->from.command);
	return 0;
}

static int rows_copy(struct copy *copy, bool is_draft)
{
	struct command *command = copy->from.command;
	int r = db_scratch_open(command, &copy->file);

	if (r < 0)
		return r;
	copy->is_draft = is_draft;
	r = rows_each(copy, &copy->from, row_export);
	if (r < 0) {
		(void)fclose(copy->file);
		return r;
	}
	r = db_import_file(&copy->to, copy->file);
	if (r < 0)
		command_note(command,
			     "%s is not copied; its rows are counted in the order of the key",
			     copy->to.info->name);
	return r;
}

/*
 * The target's COLUMN gives no number below FIRST. celldb skips those of its rows by itself.
 */
static int serial_raise(const struct db_table *table, uint32_t column, int64_t first)
{
	const struct database_serial_floor floor = { &table->ref, column, first };
	struct table_next_request in = { .table = &table->ref, .column = column, .n = 1 };
	struct database_serial_raised raised;
	struct table_next_reply next;
	int r;

	if (table->engine)
		return database_raise_serial(table->call, &floor, &raised);
	while ((r = table_tables_next(table->call, &in, &next)) == 0 &&
	       next.first + in.n < first) {
		int64_t left = first - (next.first + in.n);

		in.n = left < NUMBERS_MAX ? (uint32_t)left : NUMBERS_MAX;
	}
	return r;
}

/* Numbers of deleted rows must not come again. */
static int serials_copy(const struct copy *copy)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < copy->to.schema->n_columns; i++) {
		const struct table_column *to = copy->to.schema->columns[i].told;
		const struct table_column *from = column_named(&copy->from, to->name);
		struct table_next_request in = { .table = &copy->from.ref, .n = 1 };
		struct table_next_reply next = { .first = 1 };

		if (!to->serial || !from)
			continue;
		in.column = from->number;
		r = from->serial ? table_tables_next(copy->from.call, &in, &next) : 0;
		if (r == 0)
			r = serial_raise(&copy->to, to->number, next.first);
	}
	return r;
}

static int table_copy(struct copy *copy)
{
	int r = 0;

	copy->n_emptied = db_take(copy->from.call, copy->from.schema->n_columns,
				  sizeof *copy->n_emptied);
	if (copy->refers_to_itself)
		r = rows_copy(copy, true);
	if (r)
		return r;
	r = rows_copy(copy, false);
	if (r)
		return r;
	emptied_tell(copy);
	return serials_copy(copy);
}

/* ---- the tables ---- */

static bool refers_to(const struct db_table *child, const struct db_table *parent)
{
	const struct table_table *declaration = child->schema->told;

	for (size_t i = 0; i < declaration->n_references; i++)
		if (strcmp(declaration->store, parent->info->store) == 0 &&
		    strcmp(declaration->references[i].table, parent->info->name) == 0)
			return true;
	return false;
}

/* Envelopes are copied as they are, so both sides must mean the same by them. */
static int personal_check(const struct copy *copy)
{
	const struct table_table *from = copy->from.schema->told, *to = copy->to.schema->told;
	const bool has_same_kind =
		strcmp(personal_kind_of(from) ?: "", personal_kind_of(to) ?: "") == 0;

	for (size_t i = 0; i < from->n_columns; i++) {
		const char *name = from->columns[i].name;
		const bool is_personal = personal_is_member(from, name);

		if (is_personal != personal_is_member(to, name) ||
		    (is_personal && !has_same_kind))
			return command_fail(
				copy->to.command, CELL_FAILED_PRECONDITION,
				"%s.%s is personal data: first give it the same security:: "
				"attributes in %s and in %s",
				to->name, name, cell_of(&copy->from), cell_of(&copy->to));
	}
	return 0;
}

/* No value may get lost, and the keys must be the same. */
static int columns_check(const struct copy *copy)
{
	const struct schema *from = copy->from.schema, *to = copy->to.schema;
	struct command *command = copy->to.command;
	const int r = personal_check(copy);

	if (r < 0)
		return r;
	for (size_t i = 0; i < from->n_columns; i++) {
		const struct schema_column *column = &from->columns[i];
		int other = schema_column_by_name(to, column->told->name);

		if (other < 0 && (!column->computed || column->is_key))
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"%s in %s has no column '%s': declare it there too",
				to->told->name, cell_of(&copy->to), column->told->name);
		if (other >= 0 && (to->columns[other].is_key != column->is_key ||
				   to->keys[0].n != from->keys[0].n))
			return command_fail(command, CELL_FAILED_PRECONDITION,
					    "%s has other key columns in %s than in %s",
					    to->told->name, cell_of(&copy->to),
					    cell_of(&copy->from));
		if (other >= 0 && column->told->encrypted &&
		    !to->columns[other].told->encrypted)
			return command_fail(command, CELL_FAILED_PRECONDITION,
					    "%s.%s is encrypted in %s: encrypt it in %s too",
					    to->told->name, column->told->name,
					    cell_of(&copy->from), cell_of(&copy->to));
	}
	return 0;
}

/* Open the table NAME of *STORE in ENGINE. That completes *STORE. */
static int side_open(struct db_table *table, struct command *command,
		     const struct facts *engine, const char **store, const char *name)
{
	int r = db_table_open_in(table, command, engine, *store, name);

	if (r < 0)
		return r;
	if (!table->engine)
		table->call = db_call(command, true);
	*store = table->info->store;
	return table->engine ? table_check_visible(table->call, &table->ref) : 0;
}

static int copy_open(struct copy *copy, struct command *command, const char *typed,
		     const struct facts *from, const struct facts *to)
{
	/* Only celldb finds a table without its store. */
	const bool is_target_first = to == table_engine_default();
	const char *store, *name;
	int r = db_name_parse(command, typed, &store, &name);

	if (r == 0 && !is_target_first)
		r = side_open(&copy->from, command, from, &store, name);
	if (r < 0)
		return r;
	r = side_open(&copy->to, command, to, &store, name);
	if (r == CELL_NOT_FOUND)
		command_note(
			command,
			"first build a program that declares it with %s::table; if that is deployed, use `cell deploy --copy-rows`",
			table_engine_namespace(to));
	if (r == 0 && is_target_first)
		r = side_open(&copy->from, command, from, &store, name);
	if (r < 0)
		return r;
	if (copy->from.versions || copy->to.versions)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s is a custom table in celldb; db-custom(7) says how to save "
			"its rows and put them back",
			name);
	copy->refers_to_itself = refers_to(&copy->to, &copy->to);
	copy->from.is_exported = true;
	return columns_check(copy) ?: db_owner_read(&copy->from) ?: db_owner_read(&copy->to);
}

static bool waits_for_any(const struct copy *copy, const struct copy *others, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (&others[i] != copy && refers_to(&copy->to, &others[i].to))
			return true;
	return false;
}

/* Each table comes after those that it refers to. */
static void copies_sort(struct copy *copies, size_t n)
{
	for (size_t done = 0; done < n; done++) {
		struct copy next;
		size_t i = done;

		while (i + 1 < n && waits_for_any(&copies[i], &copies[done], n - done))
			i++;
		next = copies[i];
		copies[i] = copies[done];
		copies[done] = next;
	}
}

static int copies_tell(struct command *command, const struct copy *copies, size_t n)
{
	json_t *all = command->is_json ? json_array() : NULL;

	for (const struct copy *copy = copies; copy < copies + n; copy++)
		if (all)
			(void)json_array_append_new(all,
						    json_pack("{s:s, s:s, s:I}", "store",
							      copy->to.info->store, "name",
							      copy->to.info->name, "rows",
							      (json_int_t)copy->n_equal));
		else
			command_note(command, "%s: %" PRIu64 " row%s, equal in both",
				     copy->to.info->name, copy->n_equal,
				     copy->n_equal == 1 ? "" : "s");
	return all ? command_json(command, all) : 0;
}

static int copies_run(struct copy *copies, size_t n, bool force)
{
	int r = 0;

	copies_sort(copies, n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = lag_check(&copies[i].from) ?: lag_check(&copies[i].to);
	for (size_t i = 0; r == 0 && !force && i < n; i++)
		r = target_check(&copies[i]);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = table_copy(&copies[i]);
	/* A row can go only after those that refer to it. */
	for (size_t i = n; r == 0 && i > 0; i--)
		r = result_check(&copies[i - 1], force);
	return r;
}

/* ---- the engines ---- */

static int engine_refuse(struct command *command, const char *question, const char *option)
{
	struct strbuf choices = strbuf_new(cell_arena(command_call(command)));

	table_engine_each(engine)
		if (engine != table_engine_default())
			strbuf_put(&choices, "%s %s, ", option, engine->name);
	if (choices.failed)
		return -ENOMEM;
	return command_fail(command, CELL_INVALID_ARGUMENT, "say %s: %sor %s celldb",
			    question, choices.text, option);
}

/* The source without --from. NULL if there are several. */
static const struct facts *source_find(struct command *command, const struct facts *to)
{
	const struct facts *found = NULL;

	if (to != table_engine_default())
		return table_engine_default();
	table_engine_each(engine) {
		if (engine == to || !table_engine_runs(command_call(command), engine))
			continue;
		if (found)
			return NULL;
		found = engine;
	}
	/* Released scripts mean this one, also while it does not run. */
	return found ?: table_engine_of_cell("postgres");
}

int db_copy(struct command *command, const struct options *options)
{
	const struct facts *from, *to = table_engine_of_cell(options->to ?: "");
	struct copy *copies;
	size_t n = 0;
	int r = 0;

	if (!to)
		return engine_refuse(command, "where the rows go", "--to");
	from = options->from ? table_engine_of_cell(options->from) : source_find(command, to);
	if (!from)
		return engine_refuse(command, "where the rows are", "--from");
	if (from == to)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--from and --to both name %s", to->name);
	while (command_arg(command, n))
		n++;
	copies = cell_arena_calloc(cell_arena(command_call(command)), n, sizeof *copies);
	if (!copies)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = copy_open(&copies[i], command, command_arg(command, i), from, to);
	if (r == 0)
		r = copies_run(copies, n, options->force);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = db_migrations_copy(command, from->name, to->name,
				       copies[i].to.schema->told);
	if (r == 0) {
		out_print(
			&command->err, OUT_PLAIN,
			"%s: warning: later writes to %s are not copied; no program on any node may still write these tables there\n",
			command->name, from->name);
		r = copies_tell(command, copies, n);
	}
	for (size_t i = 0; i < n; i++) {
		db_table_done(&copies[i].from);
		db_table_done(&copies[i].to);
	}
	return r;
}
