/* Finds which results of an exec's query belong to which columns of its table. */
#include "table_exec.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/write_flags.h>

static int column_find(const struct exec *exec, uint32_t number, size_t *ret)
{
	for (*ret = 0; *ret < exec->table->n_columns; ++*ret)
		if (exec->table->columns[*ret].number == number)
			return 0;
	return call_refuse(exec->call, CELL_FAILED_PRECONDITION,
			   "%s has no column %u: build the program again", exec->table->name,
			   number);
}

/* The next RESULTS of the query are the columns from *AT on, up to a 0 or END. */
static int action_describe(struct exec *exec, struct action *action,
			   struct cell_column *results, const uint32_t **at,
			   const uint32_t *end)
{
	action->results = cell_arena_calloc(cell_arena(exec->call), exec->table->n_columns,
					    sizeof *action->results);
	action->is_default = cell_arena_calloc(cell_arena(exec->call), exec->table->n_columns,
					       sizeof *action->is_default);
	if (!action->results || !action->is_default)
		return no_memory(cell_error_slot(exec->call), "a statement");
	for (; *at < end && **at; ++*at) {
		struct cell_column *result = &results[exec->query.n_columns++];
		size_t i;
		int r = column_find(exec, RESULT_NUMBER(**at), &i);

		if (r < 0)
			return r;
		*result = exec->table->columns[i];
		result->number = action->results[i] = (uint32_t)exec->query.n_columns;
		action->is_default[i] = **at & RESULT_IS_DEFAULT;
		/* It may be NULL. No struct is filled, so any offset will do. */
		if (action == &exec->update || action->is_default[i] ||
		    (action->kind == TABLE_WRITE_KIND_INSERT &&
		     exec_column_has_default(result) &&
		     !(result->flags & CELL_COLUMN_REPEATED)))
			result->has_offset = 0;
		/* The INSERT may have a result of the same name. */
		if (action == &exec->update)
			result->name =
				cell_arena_printf(cell_arena(exec->call), "cell_set%zu_%.40s",
						  i, result->name);
		if (!result->name)
			return no_memory(cell_error_slot(exec->call), "a statement");
	}
	return 0;
}

static int conflicts_describe(struct exec *exec, const uint32_t *numbers, size_t n)
{
	uint32_t *results = cell_arena_calloc(cell_arena(exec->call), n + 1, sizeof *results);

	if (!results)
		return no_memory(cell_error_slot(exec->call), "a statement");
	for (size_t k = 0, i; k < n; k++) {
		if (!numbers[k])
			continue;
		if (column_find(exec, numbers[k], &i) < 0)
			return CELL_FAILED_PRECONDITION;
		results[k] = exec->action.results[i];
	}
	exec->conflicts.results = results;
	exec->conflicts.n_results = n;
	return 0;
}

int table_exec_describe_results(struct exec *exec, const uint32_t *numbers, size_t n)
{
	struct cell_column *results =
		cell_arena_calloc(cell_arena(exec->call), n, sizeof *results);
	const uint32_t *at = numbers, *end = numbers + n;
	int r;

	if (!results)
		return no_memory(cell_error_slot(exec->call), "a statement");
	while (end > numbers && end[-1] & RESULT_IS_RETURNED)
		end--;
	exec->returned = end;
	exec->n_returned = (size_t)(numbers + n - end);
	exec->query.columns = results;
	exec->query.n_columns = 0;
	r = action_describe(exec, &exec->action, results, &at, end);
	if (r < 0 || at == end)
		return r;
	exec->has_clause = true;
	if (++at < end && *at)
		exec->found = (uint32_t)exec->query.n_columns + 1;
	return action_describe(exec, &exec->update, results, &at, end)
		       ?: conflicts_describe(exec, at, (size_t)(end - at));
}

/* The query names each column of `excluded` once as a result: see exec_select.c. */
int table_exec_describe_excluded(struct exec *exec)
{
	const struct cell_table *table = exec->table;
	struct cell_arena *arena = cell_arena(exec->call);

	exec->is_excluded = NULL;
	if (!exec->conflicts.n_results || !exec->traits.holds ||
	    !traits_have_triggers(&exec->traits))
		return 0;
	exec->is_excluded = cell_arena_calloc(arena, table->n_columns, sizeof(bool));
	for (size_t i = 0; i < table->n_columns; i++) {
		const char *name = cell_arena_printf(arena, ".\"%s.%s\"", table->name,
						     table->columns[i].name);
		const char *first;

		if (!name || !exec->is_excluded)
			return no_memory(cell_error_slot(exec->call), "a statement");
		first = strstr(exec->query.text, name);
		exec->is_excluded[i] = first && strstr(first + 1, name);
	}
	return 0;
}
