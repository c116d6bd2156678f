/* cell db sql --write: describe the statement as the text of db::exec does, and run that. */
#include "sql.h"

#include <cell/cell.h>
#include <cell/exec.h>
#include <cell/internal/table/births.h>
#include <cell/internal/table/value_decimal.h>
#include <string.h>

static struct cell_ref celldb = { .cell = "celldb" };

/* The members of a struct for one column, of any type. */
struct member {
	union {
		bool boolean;
		int64_t integer;
		double real;
		const void *bytes;
		uint8_t uuid[16];
		cell_decimal decimal;
	};
	size_t n;
	bool has;
};

/* TOLD as member I of a struct. celldb fills in the defaults that are constant. */
static struct cell_column column_describe(const struct table_column *told, size_t i)
{
	static const uint8_t kinds[] = {
		[TABLE_COLUMN_TYPE_BOOL] = CELL_COLUMN_BOOL,
		[TABLE_COLUMN_TYPE_INT32] = CELL_COLUMN_INT32,
		[TABLE_COLUMN_TYPE_UINT32] = CELL_COLUMN_UINT32,
		[TABLE_COLUMN_TYPE_INT64] = CELL_COLUMN_INT64,
		[TABLE_COLUMN_TYPE_UINT64] = CELL_COLUMN_UINT64,
		[TABLE_COLUMN_TYPE_FLOAT] = CELL_COLUMN_FLOAT,
		[TABLE_COLUMN_TYPE_DOUBLE] = CELL_COLUMN_DOUBLE,
		[TABLE_COLUMN_TYPE_TEXT] = CELL_COLUMN_TEXT,
		[TABLE_COLUMN_TYPE_BYTES] = CELL_COLUMN_BYTES,
		[TABLE_COLUMN_TYPE_ENUM] = CELL_COLUMN_ENUM,
		[TABLE_COLUMN_TYPE_MESSAGE] = CELL_COLUMN_MESSAGE,
		[TABLE_COLUMN_TYPE_TIME] = CELL_COLUMN_INT64,
		[TABLE_COLUMN_TYPE_DECIMAL] = CELL_COLUMN_MESSAGE,
		[TABLE_COLUMN_TYPE_DATE] = CELL_COLUMN_INT32,
	};
	const uint32_t offset = (uint32_t)(i * sizeof(struct member));
	struct cell_column column = {
		.name = told->name,
		.number = told->number,
		.kind = kinds[told->type],
		.offset = offset,
		.has_offset =
			told->nullable ? offset + offsetof(struct member, has) : UINT32_MAX,
		.count_offset = offset + offsetof(struct member, n),
		.size = sizeof(int64_t),
	};

	if (column.kind == CELL_COLUMN_INT32 || column.kind == CELL_COLUMN_UINT32)
		column.size = sizeof(int32_t);
	if (told->type == TABLE_COLUMN_TYPE_TIME)
		column.flags |= CELL_COLUMN_TIME;
	if (told->type == TABLE_COLUMN_TYPE_DATE)
		column.message = &cell_wire_date_type;
	if (told->type == TABLE_COLUMN_TYPE_DECIMAL) {
		column.message = &cell_wire_decimal_type;
		column.size = sizeof(cell_decimal);
	}
	if (told->repeated)
		column.flags |= CELL_COLUMN_REPEATED;
	if (told->serial)
		column.flags |= CELL_COLUMN_SERIAL;
	if (told->fallback && strcmp(told->fallback, "uuid()") == 0) {
		column.kind = CELL_COLUMN_BLOCK;
		column.flags |= CELL_COLUMN_UUID;
		column.size = sizeof((struct member){ 0 }.uuid);
	}
	return column;
}

static const struct cell_column *columns_describe(struct cell_call *call,
						  const struct table_column *told, size_t n)
{
	struct cell_column *columns = db_take(call, n, sizeof *columns);

	for (size_t i = 0; i < n; i++)
		columns[i] = column_describe(&told[i], i);
	return columns;
}

/* Give TABLE the columns and the key of TOLD. */
static void target_describe(struct cell_call *call, const struct table_table *told,
			    struct cell_table *table)
{
	struct cell_table_key *key = db_take(call, 1, sizeof *key);
	uint16_t *places = db_take(call, told->n_columns, sizeof *places);

	*key = (struct cell_table_key){ .name = "", .columns = places, .is_unique = true };
	for (size_t k = 0; told->key && k < told->key->n_columns; k++)
		for (uint16_t i = 0; i < told->n_columns; i++)
			if (told->columns[i].number == told->key->columns[k])
				places[key->n++] = i;
	table->row_size = told->n_columns * sizeof(struct member);
	table->columns = columns_describe(call, told->columns, told->n_columns);
	table->n_columns = told->n_columns;
	table->keys = key;
	table->n_keys = 1;
}

static struct member member_of(struct cell_call *call, const struct value *value)
{
	struct member member = { .has = value->kind != VALUE_NULL };

	if (value->kind == VALUE_DECIMAL) {
		member.decimal = value_decimal_of(value);
	} else if (value->kind >= VALUE_TEXT) {
		member.n = value->len;
		member.bytes = memcpy(db_take(call, value->len, 1),
				      (const void *)value->bytes ?: "", value->len);
	} else if (value->kind == VALUE_REAL) {
		member.real = value->real;
	} else if (value->kind == VALUE_BOOL) {
		member.boolean = value->boolean;
	} else if (member.has) {
		member.integer = value->integer;
	}
	return member;
}

/* The column that gets the parameter NUMBER, or NULL. */
static const struct table_column *assigned_find(const struct sql_exec *exec, uint32_t number)
{
	for (size_t i = 0; i < exec->n_results; i++)
		if (exec->results[i].parameter == number)
			return exec->results[i].column;
	return NULL;
}

static int parameters_read(const struct db_table *table, const struct sql_personal *personal,
			   const struct sql_exec *exec,
			   const struct query_description *description,
			   struct cell_query *query, struct member *members)
{
	struct table_column *types =
		db_take(table->call, description->parameters, sizeof *types);

	for (uint32_t i = 0; i < description->parameters; i++) {
		struct value value;
		int r = db_sql_parameter(table, personal, description, i + 1,
					 assigned_find(exec, i + 1), &types[i], &value);

		if (r < 0)
			return r;
		members[i] = member_of(table->call, &value);
	}
	query->n_parameters = description->parameters;
	query->parameters = columns_describe(table->call, types, query->n_parameters);
	return 0;
}

static int report(struct command *command, const struct sql_exec *exec, uint64_t n)
{
	const char *verb = "updated";

	db_audit_count("rows", n);
	if (command->is_json)
		return command_json(command, json_pack("{sI}", "changed", (json_int_t)n));
	if (exec->kind == TABLE_WRITE_KIND_INSERT)
		verb = exec->n_arbiters && exec->n_results > exec->n_inserted
			       ? "inserted or updated"
			       : "inserted";
	if (exec->kind == TABLE_WRITE_KIND_DELETE)
		verb = "deleted";
	printf("%s %" PRIu64 " row%s\n", verb, n, n == 1 ? "" : "s");
	return 0;
}

static int enums_check(struct command *command, const struct sql_exec *exec)
{
	struct db_deployed deployed;
	int r;

	if (exec->kind == TABLE_WRITE_KIND_DELETE)
		return 0;
	r = db_deployed_read(command, exec->table, &deployed);
	for (size_t i = 0; r == 0 && i < exec->n_results; i++)
		r = db_deployed_check_column(command, &deployed, exec->results[i].column);
	return r;
}

int db_sql_write(struct command *command, const struct sql_personal *personal,
		 const struct query_request *request,
		 const struct query_description *description, const struct sql_exec *exec)
{
	struct cell_call *call = command_call(command);
	struct cell_table target = { .ref = &celldb,
				     .store = exec->table->store,
				     .name = exec->table->name };
	struct cell_table *others = db_take(call, request->n_tables, sizeof *others);
	const struct cell_table **tables = db_take(call, request->n_tables, sizeof(void *));
	struct member *members = db_take(call, description->parameters, sizeof *members);
	size_t n_numbers = 0;
	const uint32_t *numbers = sql_exec_numbers(exec, &n_numbers);
	struct cell_query query = { .ref = &celldb, .text = request->text };
	const struct cell_statement statement = { .query = &query,
						  .tables = tables,
						  .n_tables = request->n_tables };
	uint64_t n;
	int r = parameters_read(&(struct db_table){ .command = command, .call = call },
				personal, exec, description, &query, members);

	if (r == 0)
		r = enums_check(command, exec) ?: subject_table_declare(call, exec->table);
	if (r < 0)
		return r;
	target_describe(call, exec->table, &target);
	for (size_t i = 0; i < request->n_tables; i++) {
		others[i] = (struct cell_table){ .ref = &celldb,
						 .store = request->tables[i].store,
						 .name = request->tables[i].name };
		tables[i] = strcmp(others[i].name, target.name) == 0 ? &target : &others[i];
	}
	if (!numbers)
		return -ENOMEM;
	db_audit_write(command, target.store, target.name);
	r = cell_statement_write(call, &statement, members, &target, (int)exec->kind, numbers,
				 n_numbers, &n);
	return r < 0 ? r : report(command, exec, n);
}
