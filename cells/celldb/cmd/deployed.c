/*
 * A table keeps an enumerator after an undo. The deployed version does not know it, and
 * would take it for a plain number. So commands do not store it. The same holds for the
 * alternatives and enumerators in a nested column, which that version could not read.
 */
#include "cmd.h"

#include "core.cell.h"
#include "ops_starts.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/nested.h>
#include <string.h>

#define NUCLEUS "nucleus"

static bool has_choices(const struct table_table *table)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (table->columns[i].n_values)
			return true;
	return false;
}

static int declared_list(struct cell_call *call, const char *name,
			 struct ops_declared_tables *ret)
{
	const struct ops_declared_request request = { .names = &name, .n_names = 1 };
	struct core_cell_page page;
	int r = core_list_cells(call, &(struct core_list_request){ .cell = NUCLEUS }, &page);

	/* A node without a nucleus has no deployments, and a call would start one. */
	if (r == 0 && page.n_cells && !page.cells->of_user &&
	    page.cells->state != CORE_INSTANCE_STATE_GONE)
		r = ops_table_starts_list_declared(cell_to(call, NUCLEUS, 0), &request, ret);
	/* The nucleus is of an earlier release. */
	return r == CELL_UNIMPLEMENTED || r == CELL_PERMISSION_DENIED ? 0 : r;
}

int db_deployed_read(struct command *command, const struct table_table *table,
		     struct db_deployed *ret)
{
	struct cell_call *call = command_call(command);
	struct ops_declared_tables found = { 0 };
	int r = has_choices(table) ? declared_list(call, table->name, &found) : 0;

	*ret = (struct db_deployed){ 0 };
	for (size_t i = 0; r == 0 && i < found.n_tables; i++) {
		const struct ops_declared_table *it = &found.tables[i];
		struct table_table declared;

		r = message_decode(cell_arena(call), &table_table_type,
				   (struct cell_bytes){ .at = it->body, .len = it->n_body },
				   &declared, cell_error_slot(call));
		if (r < 0 || strcmp(declared.store, table->store) != 0)
			continue;
		ret->program = it->program;
		r = cell_append(call, ret->n, ret->tables, declared);
	}
	return r;
}

/* Whether deployed versions have COLUMN, and none of them has the enumerator NUMBER. */
static bool is_lacking(const struct db_deployed *deployed, const struct table_column *column,
		       int64_t number)
{
	bool has_column = false;

	for (const struct table_table *it = deployed->tables;
	     it < deployed->tables + deployed->n; it++)
		for (size_t i = 0; i < it->n_columns; i++) {
			const struct table_column *its = &it->columns[i];

			if (its->number != column->number || its->type != column->type)
				continue;
			has_column = true;
			for (size_t k = 0; k < its->n_values; k++)
				if (its->values[k].number == number)
					return false;
		}
	return has_column;
}

/* The same for a nested COLUMN: the name of such a choice in VALUE, or without one in any. */
static const char *choice_lacking(struct command *command, const struct db_deployed *deployed,
				  const struct table_column *column,
				  const struct value *value)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const char *choice = NULL;

	for (const struct table_table *it = deployed->tables;
	     it < deployed->tables + deployed->n; it++)
		for (size_t i = 0; i < it->n_columns; i++) {
			if (it->columns[i].number != column->number)
				continue;
			choice = nested_lost_choice(column, &it->columns[i], value, &scratch);
			if (!choice)
				return NULL;
		}
	if (!choice)
		return NULL;
	return cell_arena_printf(cell_arena(command_call(command)), "%s", choice)
		       ?: "a value";
}

static bool value_has(struct value value, int64_t number)
{
	struct value item;

	if (value.kind != VALUE_LIST)
		return value.kind == VALUE_INT && value.integer == number;
	while (value_next(&value, TABLE_COLUMN_TYPE_ENUM, &item))
		if (item.integer == number)
			return true;
	return false;
}

/* The name of an enumerator or alternative that deployed versions lack; or NULL. With VALUE,
 * only one that it has. */
static const char *lacking_find(struct command *command, const struct db_deployed *deployed,
				const struct table_column *column, const struct value *value)
{
	if (column->type != TABLE_COLUMN_TYPE_ENUM)
		return choice_lacking(command, deployed, column, value);
	for (size_t i = 0; i < column->n_values; i++)
		if ((!value || value_has(*value, column->values[i].number)) &&
		    is_lacking(deployed, column, column->values[i].number))
			return column->values[i].name;
	return NULL;
}

int db_deployed_check(const struct db_table *table, const struct value *values)
{
	const struct db_deployed *deployed = &table->deployed;

	for (size_t i = 0; deployed->n && i < table->schema->n_columns; i++) {
		const struct table_column *column = table->schema->columns[i].told;
		const char *name = lacking_find(table->command, deployed, column, &values[i]);

		if (name)
			return command_fail(
				table->command, CELL_FAILED_PRECONDITION,
				"the deployed version of %s lacks %s of %s.%s; use another "
				"value, or first deploy a version that has it",
				deployed->program, name, table->info->name, column->name);
	}
	return 0;
}

int db_deployed_check_column(struct command *command, const struct db_deployed *deployed,
			     const struct table_column *column)
{
	const char *name = lacking_find(command, deployed, column, NULL);

	if (!name)
		return 0;
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "the deployed version of %s lacks %s, which SQL could "
			    "store in '%s'; set that column with `cell db put` or "
			    "`cell db update`",
			    deployed->program, name, column->name);
}
