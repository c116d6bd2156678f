/* ON CONFLICT: decides for each row of an exec whether it is inserted, updated or skipped. */
#include "table_exec.h"
#include "table_exec_trigger.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>

/* A trial of rows that conflict has about so many bytes; each row adds its flags to them. */
#define TRIAL_BYTES     ((size_t)2 << 20)
#define TRIAL_ROW_BYTES 64

/* Whether the query has NAME in quotes between BEFORE and AFTER. */
static bool query_has(const struct exec *exec, const char *before, const char *name,
		      const char *after)
{
	char part[256];

	return snprintf(part, sizeof part, "%s\"%s\"%s", before, name, after) <
		       (int)sizeof part &&
	       strstr(exec->query.text, part);
}

/* PostgreSQL has its own names for an external table. The query shows them: see
 * exec_select.c. */
static bool violation_has(const struct exec *exec, const struct table_violation *broken,
			  const char *member)
{
	char as[128];

	if (!query_has(exec, ".", broken->table, " AS cell__table)"))
		return strcmp(broken->table, exec->table->name) == 0 &&
		       strings_have(broken->columns, broken->n_columns, member);
	(void)snprintf(as, sizeof as, " AS \"%s\"", member);
	for (size_t i = 0; i < broken->n_columns; i++)
		if (query_has(exec, "cell__table.", broken->columns[i], as))
			return true;
	return false;
}

/* Whether the N columns of a key of ON CONFLICT, at RESULTS, are those of BROKEN. */
static bool is_broken(const struct exec *exec, const uint32_t *results, size_t n,
		      const struct table_violation *broken)
{
	size_t n_equal = 0;

	for (size_t i = 0; i < exec->table->n_columns; i++)
		for (size_t k = 0; k < n; k++)
			n_equal += exec->action.results[i] == results[k] &&
				   violation_has(exec, broken, exec->table->columns[i].name);
	return n_equal == n && n == broken->n_columns;
}

bool table_exec_is_conflict(const struct exec *exec, int r)
{
	const uint32_t *at = exec->conflicts.results, *end = at + exec->conflicts.n_results;
	struct table_violation broken;

	if (r != CELL_ALREADY_EXISTS)
		return false;
	if (exec->skips_any)
		return true;
	if (!cell_error_detail(exec->call, &table_violation_type, &broken))
		return false;
	/* A 0 stands before the columns of each key. */
	while (at < end) {
		const uint32_t *first = ++at;

		while (at < end && *at)
			at++;
		if (is_broken(exec, first, (size_t)(at - first), &broken))
			return true;
	}
	return false;
}

static int write_try(struct exec *exec, struct cell_bytes result)
{
	int r = cell_txn_begin(exec->call);
	bool skips;

	if (r < 0)
		return r;
	r = table_exec_write(exec, &exec->action, result)
		    ?: txn_trial_check(exec->call, exec->table);
	skips = table_exec_is_conflict(exec, r);
	if (skips)
		r = txn_trial_note_conflict(exec->call, exec->table) ?: r;
	r = cell_txn_end(exec->call, r);
	if (!skips || r != CELL_ALREADY_EXISTS)
		return r;
	exec->n_rows--;
	return exec_trigger_check_conflict(exec->call, exec->table, &exec->traits);
}

static int result_keep(struct exec *exec, struct results *results, struct cell_bytes result)
{
	result.at = arena_copy(&exec->kept, result.at, result.len);
	if (!result.at || !array_push(&exec->kept, results->at, results->n))
		return no_memory(cell_error_slot(exec->call), "the rows of a statement");
	results->at[results->n - 1] = result;
	return 0;
}

/* One trial, which fits into a message, takes the proposed rows from *AT on. */
static int proposed_try(struct exec *exec, size_t *at)
{
	size_t size_bytes = 0;
	int r = cell_txn_begin(exec->call);

	if (r < 0)
		return r;
	for (; r == 0 && *at < exec->proposed.n && size_bytes < TRIAL_BYTES; ++*at) {
		size_bytes += TRIAL_ROW_BYTES + exec->proposed.at[*at].len;
		r = table_exec_propose(exec, exec->proposed.at[*at]);
	}
	if (r == 0)
		r = txn_trial_check(exec->call, exec->table);
	/* The writes are taken back in any case. An older cell reports the conflict. */
	r = cell_txn_end(exec->call, r ?: CELL_ALREADY_EXISTS);
	return r == CELL_ALREADY_EXISTS ? 0 : r;
}

/* If an earlier write breaks a rule, the rows cannot be checked. Its error is the result. */
static int proposed_check(struct exec *exec)
{
	int r = 0;

	for (size_t at = 0; r == 0 && at < exec->proposed.n;)
		r = proposed_try(exec, &at);
	exec->proposed.n = 0;
	return r;
}

/* Plain SQL shows a row to the BEFORE INSERT triggers, even if it conflicts. So try that. */
static int conflict_try(struct exec *exec, struct cell_bytes result)
{
	const struct exec before = *exec;
	int r;

	if (!exec->traits.sees_inserts)
		return 0;
	r = exec_trigger_check_conflict(exec->call, exec->table, &exec->traits)
		    ?: cell_txn_begin(exec->call);
	if (r < 0)
		return r;
	r = table_exec_write(exec, &exec->action, result)
		    ?: txn_trial_check(exec->call, exec->table);
	if (r == 0)
		r = exec_trigger_refuse_key(exec->call, exec->table, &exec->traits);
	r = cell_txn_end(exec->call, r);
	exec->n_rows = before.n_rows;
	exec->size_bytes = before.size_bytes;
	return r == CELL_ALREADY_EXISTS ? 0 : r;
}

/* The statement leaves out the row of RESULT. */
static int on_skipped(void *userdata, struct cell_bytes result)
{
	struct exec *exec = userdata;

	if (exec_checks_proposed(exec))
		return result_keep(exec, &exec->proposed, result);
	return conflict_try(exec, result);
}

int table_exec_on_result(void *userdata, struct cell_bytes result)
{
	struct exec *exec = userdata;
	bool is_taken = false;

	/* A row that the database skips for one key does not take the others. */
	if (exec->tries_rows && !table_exec_has_one_key(exec))
		return write_try(exec, result);
	if (exec->conflicts.n_results &&
	    conflicts_add(&exec->conflicts, result, &is_taken) < 0)
		return no_memory(cell_error_slot(exec->call), "the keys of a statement");
	if (is_taken && exec->found)
		return call_refuse(exec->call, CELL_INVALID_ARGUMENT,
				   "ON CONFLICT DO UPDATE would write one row of %s twice",
				   exec->table->name);
	if (is_taken)
		return on_skipped(exec, result);
	if (exec->tries_rows)
		return write_try(exec, result);
	if (!exec->found || !table_exec_has_result(result, exec->found))
		return table_exec_write(exec, &exec->action, result);
	/* PostgreSQL fires the triggers of the INSERT with the patch. */
	if (exec->is_excluded)
		return table_exec_write(exec, &exec->update, result);
	return conflict_try(exec, result) ?: table_exec_write(exec, &exec->update, result);
}

int table_exec_try_skipped(struct exec *exec)
{
	struct cell_query query = exec->query;
	struct cell_statement statement = exec->statement;
	int r;

	if (!exec_checks_proposed(exec) &&
	    (!exec->traits.sees_inserts || !exec->conflicts.n_results))
		return 0;
	r = exec_trigger_skipped_text(exec->call, exec->query.text, exec->found, &query.text);
	if (r < 0 || !query.text)
		return r;
	statement.query = &query;
	return table_statement_each(exec->call, &statement, exec->parameters,
				    2 * EXEC_ROWS_MAX, NULL, on_skipped, exec);
}

static int on_waiting(void *userdata, struct cell_bytes result)
{
	struct exec *exec = userdata;
	const int r = result_keep(exec, &exec->waiting, result);

	if (r < 0 || !exec->found || !table_exec_has_result(result, exec->found))
		return r;
	return result_keep(exec, &exec->proposed, result);
}

/* An update may free a key, so the rows that meet stored ones are checked before all writes.
 */
int table_exec_write_checked(struct exec *exec)
{
	int r = table_statement_each(exec->call, &exec->statement, exec->parameters,
				     2 * EXEC_ROWS_MAX, NULL, on_waiting, exec)
			?: proposed_check(exec);

	for (size_t i = 0; r == 0 && i < exec->waiting.n; i++)
		r = table_exec_on_result(exec, exec->waiting.at[i]);
	return r ?: proposed_check(exec);
}
