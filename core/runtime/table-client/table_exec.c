/*
 * SQL that writes. The build has made a SELECT of the statement: see table/exec.h. It runs as
 * a query of the transaction, and each of its rows becomes an ordinary write.
 */
#include "table_exec.h"

#include "../libcell/base/clock.h"
#include "table_exec_trigger.h"

#include <cell/cell.h>
#include <cell/exec.h>
#include <cell/internal/table/exec_note.h>
#include <cell/internal/table/transient.h>
#include <cell/internal/table/write_flags.h>

static int statement_check(const struct exec *exec)
{
	const struct exec_counts counts = { .kind = exec->action.kind,
					    .upserts = exec->found,
					    .n_rows = exec->n_rows,
					    .n_updated = exec->n_updated };

	return exec_trigger_check_statement(exec->call, exec->table, &exec->traits, &counts);
}

static int rows_write(struct cell_call *call, struct exec *exec)
{
	struct txn *txn = call_txn(call);
	const struct table_updating updating = { .table = table_ref_of(exec->table),
						 .on_patch = table_exec_on_patch,
						 .userdata = exec };
	const bool takes_patch = exec->action.kind == TABLE_WRITE_KIND_INCREMENT &&
				 !exec->has_clause && !exec->hook &&
				 !exec_has_own_triggers(exec) &&
				 table_txn_may_presume(call, exec->table);
	int r;

	/* PostgreSQL converts each time to the type of the column that gets it. */
	if (!table_database_is_default(exec->table->ref) &&
	    !table_txn_table(call, exec->table))
		return CELL_RESOURCE_EXHAUSTED;
	if (!txn->exec_began_ns)
		txn->exec_began_ns = clock_now_ns();
	exec->call = call;
	exec->n_before = txn->n_writes;
	exec->n_rows = exec->n_updated = exec->size_bytes = 0;
	conflicts_clear(&exec->conflicts);
	cell_arena_reset(&exec->kept);
	exec->waiting = exec->proposed = (struct results){ 0 };
	r = table_exec_describe_excluded(exec) ?: table_exec_try_skipped(exec);
	if (r < 0)
		return r;
	if (exec_checks_proposed(exec))
		return table_exec_write_checked(exec) ?: statement_check(exec);
	/* A query runs to its end, also after our refusal. This limit makes sure that it has
	 * one. */
	r = table_statement_each(call, &exec->statement, exec->parameters, 2 * EXEC_ROWS_MAX,
				 takes_patch ? &updating : NULL, table_exec_on_result, exec);
	return r ?: statement_check(exec);
}

/*
 * The owner may add a trigger at any time. The engine checks a write that knows of none. In
 * the other cases, the cache of traits may not answer.
 */
static int run(struct cell_call *call, void *userdata)
{
	struct exec *exec = userdata;
	int r = table_traits(call, exec->table, &exec->traits);

	if (r < 0)
		return r;
	if (traits_have_triggers(&exec->traits))
		return table_traits_renew(call, exec->table, &exec->traits)
			       ?: rows_write(call, exec);
	r = rows_write(call, exec);
	/* Without rows, only a statement trigger or a conflict fires anything. */
	if (r < 0 || exec->n_rows || !(exec->traits.holds || exec->has_clause))
		return r;
	r = table_traits_renew(call, exec->table, &exec->traits);
	if (r < 0 || !traits_have_triggers(&exec->traits))
		return r;
	return rows_write(call, exec);
}

/* The query takes each NULL as a new key. An index with NULLS NOT DISTINCT does not. */
static bool may_miss_null(const struct exec *exec)
{
	return exec->conflicts.has_null && exec_is_adopted_on_server(exec);
}

/* The query has compared the rows with the stored ones. We have compared their own bytes. */
static bool may_have_missed(const struct exec *exec)
{
	if (exec->skips_any || may_miss_null(exec))
		return exec->n_rows > 0;
	return exec->traits.compares_loosely && exec->n_rows > 1;
}

static int rows_try(struct exec *exec, bool *ret_conflicts)
{
	int r;

	if (!may_have_missed(exec))
		return 0;
	r = txn_trial_check(exec->call, exec->table);
	*ret_conflicts = table_exec_is_conflict(exec, r);
	if (*ret_conflicts || exec->skips_any || table_status_is_transient(r))
		return r;
	/* A later write may mend another rule, so the commit decides. */
	return 0;
}

/*
 * Only the database knows the owner's indexes, and which texts of a type such as citext are
 * equal. It gets all rows at once, or else one by one.
 */
static int run_skipping(struct cell_call *call, void *userdata)
{
	struct exec *exec = userdata;
	bool conflicts = false;
	int r = cell_txn_begin(call);

	if (r < 0)
		return r;
	exec->tries_rows = false;
	r = run(call, exec) ?: rows_try(exec, &conflicts);
	r = cell_txn_end(call, r);
	if (!conflicts || r != CELL_ALREADY_EXISTS)
		return r;
	/* If the earlier writes break a rule, each row would seem to conflict. */
	r = call_txn(call)->n_writes ? txn_trial_check(call, exec->table) : 0;
	if (table_status_is_transient(r))
		return r;
	exec->tries_rows = r == 0;
	return run(call, exec);
}

/* Whether only the database may know that two keys are equal: texts, or NULLs. */
static bool may_skip_unseen(const struct exec *exec)
{
	if (exec->found || table_database_is_default(exec->table->ref))
		return false;
	for (size_t i = 0; i < exec->table->n_columns; i++) {
		const struct cell_column *column = &exec->table->columns[i];

		if (table_exec_is_arbiter(exec, i) &&
		    (column->kind == CELL_COLUMN_TEXT || column->kind == CELL_COLUMN_CHARS ||
		     column->has_offset != UINT32_MAX))
			return true;
	}
	return false;
}

/* Within the caller's transaction, the commit would report a NULL key without its cause. */
static int run_upserting(struct cell_call *call, void *userdata)
{
	struct exec *exec = userdata;
	int r = run(call, exec);

	if (r < 0 || !exec->n_rows || !may_miss_null(exec))
		return r;
	r = txn_trial_check(call, exec->table);
	return table_exec_is_conflict(exec, r) || table_status_is_transient(r) ? r : 0;
}

static int run_atomically(struct cell_call *call, struct exec *exec)
{
	int r;

	if (exec->found && call_has_txn(call))
		return cell_atomically(call, run_upserting, exec);
	if (!exec->skips_any && !may_skip_unseen(exec))
		return cell_atomically(call, run, exec);
	r = cell_atomically(call, run_skipping, exec);
	/* Another writer has taken a value between the trial and the commit. */
	if (r == CELL_ALREADY_EXISTS && exec->skips_any && !call_has_txn(call))
		return cell_atomically(call, run_skipping, exec);
	return r;
}

int table_statement_write(struct cell_call *call, const struct cell_statement *statement,
			  const void *parameters, const struct cell_table *table, int kind,
			  const uint32_t *columns, size_t n_columns,
			  const struct table_write_hook *hook, uint64_t *ret_n)
{
	struct exec exec = { .call = call,
			     .query = *statement->query,
			     .statement = *statement,
			     .parameters = parameters,
			     .table = table,
			     .hook = hook,
			     .action.kind = (enum table_write_kind)kind,
			     .update.kind = TABLE_WRITE_KIND_INCREMENT };
	int r;

	if (table_meant(call, table) != table)
		return call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"SQL cannot write %s while it is rebuilt: use the table's functions",
			table->name);
	exec.statement.query = &exec.query;
	exec.is_by_place = strstr(exec.query.text, SQL_NOTE_START);
	exec.is_counted = ret_n && kind == TABLE_WRITE_KIND_DELETE &&
			  !table_database_is_default(table->ref);
	r = table_exec_describe_results(&exec, columns, n_columns);
	if (r < 0)
		return r;
	cell_arena_init(&exec.scratch, 0);
	cell_arena_init(&exec.kept, 0);
	exec.skips_any = n_columns && columns[0] & RESULT_SKIPS_ANY_CONFLICT;
	r = run_atomically(call, &exec);
	/* The query has found the key free. If it is taken, it is NULL, or a trigger has
	 * changed it. */
	if (may_miss_null(&exec) && table_exec_has_one_key(&exec) &&
	    table_exec_is_conflict(&exec, r))
		r = cell_wrap(
			cell_error_slot(call), r,
			"DO UPDATE in an exec misses a NULL key if the index has NULLS NOT DISTINCT; "
			"run it with %s::query",
			table->ref->cell);
	else if (exec.is_excluded && table_exec_has_one_key(&exec) &&
		 table_exec_is_conflict(&exec, r))
		r = cell_wrap(cell_error_slot(call), r,
			      "ON CONFLICT in an exec misses a key that a trigger changes; "
			      "run it with %s::query",
			      table->ref->cell);
	cell_arena_deinit(&exec.scratch);
	cell_arena_deinit(&exec.kept);
	conflicts_clear(&exec.conflicts);
	if (r == 0 && ret_n)
		*ret_n = exec.n_rows;
	return r;
}

int cell_statement_write(struct cell_call *call, const struct cell_statement *statement,
			 const void *parameters, const struct cell_table *table, int kind,
			 const uint32_t *columns, size_t n_columns, uint64_t *ret_n)
{
	return table_statement_write(call, statement, parameters, table, kind, columns,
				     n_columns, NULL, ret_n);
}
