/*
 * SQL that writes. The build has made a SELECT of the statement: see table/exec.h. It runs as
 * a query of the transaction, and each of its rows becomes an ordinary write.
 */
#include "../libcell/base/clock.h"
#include "table_column.h"
#include "table_conflict.h"
#include "table_exec_trigger.h"
#include "txn_trial.h"

#include <cell/cell.h>
#include <cell/exec.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/nested.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/database_default.h>
#include <cell/internal/table/transient.h>
#include <cell/internal/table/write_flags.h>
#include <cell/internal/text.h>
#include <stdio.h>

/* A commit has at most so many writes, and is one message. */
#define ROWS_MAX  200000
#define BYTES_MAX ((size_t)15 << 20)
/* A trial of rows that conflict has about so many bytes; each row adds its flags to them. */
#define TRIAL_BYTES     ((size_t)2 << 20)
#define TRIAL_ROW_BYTES 64
/* The tags and lengths around a write in that message. */
#define WRITE_HEAD_BYTES 12

/* The write that a row of the query becomes. */
struct action {
	enum table_write_kind kind;
	uint32_t *results; /* for each column of the table: the number of its result, or 0 */
	bool *is_default;  /* for each: a NULL result stands for the keyword DEFAULT */
};

/* Rows of the query, for later. */
struct results {
	struct cell_bytes *at;
	size_t n;
};

struct exec {
	struct cell_call *call;
	struct cell_query query;
	struct cell_statement statement;
	const void *parameters;
	const struct cell_table *table;
	const struct table_write_hook *hook; /* or NULL */
	struct action action;
	struct action update; /* of DO UPDATE */
	uint32_t found;       /* the result that a row has if it gets that; or 0 */
	bool has_clause;      /* ON CONFLICT, or the RETURNING of an UPDATE */
	bool tries_rows;      /* the database says of each row whether it conflicts */
	bool skips_any;       /* DO NOTHING also means the indexes that the struct lacks */
	bool is_counted;      /* the caller wants the number of deleted rows */
	bool *is_excluded; /* for each column: the statement uses it of `excluded`; or NULL */
	struct known_traits traits;
	struct conflicts conflicts;
	uint64_t n_before; /* writes of the transaction before this run */
	uint64_t n_rows;
	uint64_t n_updated; /* of those, by DO UPDATE */
	size_t size_bytes;
	struct cell_arena scratch; /* of one row */
	struct results waiting;    /* for the check of those that conflict */
	struct results proposed;   /* they conflict, and are not checked yet */
	struct cell_arena kept;    /* has both */
};

static void varint_put(struct strbuf *out, uint64_t value)
{
	uint8_t bytes[10];

	strbuf_add(out, (const char *)bytes,
		   (size_t)(cell_encode_varint(bytes, value) - bytes));
}

void table_patch_put_null(struct strbuf *out, uint32_t number)
{
	varint_put(out, TABLE_PATCH_NULL << 3 | WIRE_VARINT);
	varint_put(out, number);
}

/* Add the fields FROM of ROW under the number TO. False if ROW has none. */
static bool fields_copy(struct strbuf *out, struct cell_bytes row, uint32_t from, uint32_t to)
{
	const size_t len = out->len;
	struct part field;

	for (const uint8_t *at = row.at; part_next(&at, row.at + row.len, &field);) {
		if (field.field != from)
			continue;
		varint_put(out, to << 3 | field.wire);
		if (field.wire == WIRE_BYTES)
			varint_put(out, part_len(&field));
		strbuf_add(out, (const char *)field.at, part_len(&field));
	}
	return out->len > len;
}

static bool is_in_key(const struct cell_table *table, size_t i)
{
	for (size_t k = 0; k < table->keys[0].n; k++)
		if (table->keys[0].columns[k] == i)
			return true;
	return false;
}

static bool has_default(const struct cell_column *column)
{
	return column->fallback ||
	       column->flags & (CELL_COLUMN_SERIAL | CELL_COLUMN_NOW | CELL_COLUMN_UUID);
}

/* The engine gives a column the database's default. But a write must know its key. */
static bool computes_default(const struct cell_table *table, size_t i)
{
	if (column_has_database_default(&table->columns[i]))
		return is_in_key(table, i);
	return has_default(&table->columns[i]);
}

static int default_put(struct exec *exec, const struct cell_column *column,
		       struct strbuf *out)
{
	void *row = cell_arena_calloc(&exec->scratch, 1, exec->table->row_size);
	uint8_t *bytes;
	int r;

	if (!row)
		return no_memory(cell_error_slot(exec->call), "a row");
	r = table_column_default(exec->call, exec->table, column, row, exec->n_rows);
	if (r < 0)
		return r;
	bytes = cell_arena_alloc(&exec->scratch,
				 COLUMN_HEAD_MAX + table_column_bound(column, row));
	if (!bytes)
		return no_memory(cell_error_slot(exec->call), "a row");
	strbuf_add(out, (const char *)bytes,
		   (size_t)(table_column_encode(column, row, bytes) - bytes));
	return 0;
}

static void flag_put(struct strbuf *out, uint32_t flag, uint32_t number)
{
	uint8_t bytes[WRITE_FLAG_BYTES_MAX];

	strbuf_add(out, (const char *)bytes,
		   (size_t)(write_flag_encode(bytes, flag, number) - bytes));
}

/* The owner of an adopted table may have a default that the struct does not declare. */
static int default_leave(struct exec *exec, const struct cell_column *column,
			 struct strbuf *out)
{
	struct txn_table *where;

	if (table_database_is_default(exec->table->ref))
		return 0;
	where = table_txn_table(exec->call, exec->table);
	if (!where)
		return CELL_RESOURCE_EXHAUSTED;
	where->has_defaults = true;
	flag_put(out, WRITE_FLAG_DEFAULT, column->number);
	return 0;
}

/* The table is adopted, and in PostgreSQL: only that has holds. */
static bool is_adopted_on_server(const struct exec *exec)
{
	return exec->traits.is_adopted && exec->traits.holds;
}

/* The query refuses most such NULLs. But not those that might stand for a default. */
static bool refuses_null(const struct exec *exec, const struct action *action, size_t i)
{
	const struct cell_column *column = &exec->table->columns[i];
	const bool is_text =
		column->kind == CELL_COLUMN_TEXT || column->kind == CELL_COLUMN_CHARS;

	if (column->flags & CELL_COLUMN_REPEATED)
		return false;
	/* The results of DO UPDATE are NULL for new rows. */
	if (action == &exec->update)
		return column->has_offset == UINT32_MAX && column->kind != CELL_COLUMN_NESTED;
	if (!column_has_database_default(column))
		return column->flags & CELL_COLUMN_SERIAL && is_adopted_on_server(exec);
	/* SQLite numbers a row whose integer key is NULL. */
	if (is_in_key(exec->table, i))
		return is_text || exec->traits.holds;
	return column->has_offset == UINT32_MAX;
}

/* Add the column I of the table to a write, as RESULT has it. */
static int column_put(struct exec *exec, const struct action *action, size_t i,
		      struct cell_bytes result, struct strbuf *out)
{
	const struct cell_column *column = &exec->table->columns[i];
	const bool inserts = action->kind == TABLE_WRITE_KIND_INSERT;
	const bool is_list = column->flags & CELL_COLUMN_REPEATED;

	if (action->results[i] &&
	    fields_copy(out, result, action->results[i], column->number))
		return 0;
	if (!inserts && !action->results[i])
		return 0;
	if (action->results[i] && !action->is_default[i] && refuses_null(exec, action, i))
		return call_refuse(exec->call, CELL_FAILED_PRECONDITION,
				   "%s.%s may not be NULL", exec->table->name, column->name);
	if ((inserts || action->is_default[i]) && computes_default(exec->table, i))
		return default_put(exec, column, out);
	if (action->is_default[i] || !action->results[i]) {
		if (!inserts)
			table_patch_put_null(out, column->number);
		return default_leave(exec, column, out);
	}
	if (is_list && row_has_flag(result, WRITE_FLAG_NULL_LIST, action->results[i]))
		flag_put(out, WRITE_FLAG_NULL_LIST, column->number);
	if (inserts)
		return 0;
	table_patch_put_null(out, column->number);
	return 0;
}

static int row_put(struct exec *exec, const struct action *action, struct cell_bytes result,
		   struct strbuf *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < exec->table->n_columns; i++)
		r = column_put(exec, action, i, result, out);
	if (r < 0 || !exec->hook || action == &exec->update || out->failed)
		return r;
	return exec->hook->run(exec->call, exec->hook->userdata, out);
}

static bool is_arbiter(const struct exec *exec, size_t i)
{
	for (size_t k = 0; k < exec->conflicts.n_results; k++)
		if (exec->action.results[i] &&
		    exec->conflicts.results[k] == exec->action.results[i])
			return true;
	return false;
}

/* Whether DO UPDATE sets the column I to the value that the INSERT gives. */
static bool is_copied(struct exec *exec, size_t i, struct cell_bytes result)
{
	struct strbuf given = strbuf_new(&exec->scratch), set = strbuf_new(&exec->scratch);

	if (!exec->update.results[i])
		return false;
	(void)fields_copy(&given, result, exec->action.results[i], 1);
	(void)fields_copy(&set, result, exec->update.results[i], 1);
	return given.len == set.len &&
	       (!set.len || memcmp(given.text, set.text, set.len) == 0);
}

/* A trigger may change the row of the INSERT, which the query has not seen. The cell checks.
 */
static int excluded_put(struct exec *exec, struct cell_bytes result, bool updates,
			struct strbuf *out)
{
	struct strbuf row = strbuf_new(&exec->scratch);
	const int r = row_put(exec, &exec->action, result, &row);

	if (r < 0)
		return r;
	for (size_t i = 0; i < exec->table->n_columns; i++) {
		uint32_t flag = WRITE_FLAG_USED;

		if (!exec->is_excluded[i])
			continue;
		if (is_arbiter(exec, i))
			flag = WRITE_FLAG_ARBITER;
		else if (updates && is_copied(exec, i, result))
			flag = WRITE_FLAG_COPIED;
		flag_put(&row, flag, exec->table->columns[i].number);
	}
	flag_put(&row, WRITE_FLAG_NAMED, 0);
	varint_put(out, WRITE_FIELD_EXCLUDED << 3 | WIRE_BYTES);
	varint_put(out, row.len);
	strbuf_add(out, row.text, row.len);
	out->failed |= row.failed;
	return 0;
}

/* The row of the transaction that ROW has the key of. */
static int row_name(struct exec *exec, struct cell_bytes row, struct txn_named *ret)
{
	const struct cell_table *table = exec->table;
	struct strbuf key = strbuf_new(&exec->scratch);
	int r;

	for (size_t i = 0; i < table->keys[0].n; i++) {
		const uint32_t number = table->columns[table->keys[0].columns[i]].number;

		(void)fields_copy(&key, row, number, number);
	}
	if (key.failed)
		return no_memory(cell_error_slot(exec->call), "a key");
	*ret = (struct txn_named){ .key = (const uint8_t *)key.text, .len = key.len };
	r = table_key_reduce(table, &ret->key, &ret->len, &exec->scratch,
			     cell_error_slot(exec->call));
	if (r < 0)
		return r;
	ret->hash = table_key_hash(exec->call, table, ret->key, ret->len);
	ret->row = table_txn_find(call_txn(exec->call), table, ret->hash, ret->key, ret->len);
	return table_txn_add(exec->call, table, ret);
}

static int limits_check(struct exec *exec, size_t len)
{
	exec->size_bytes += WRITE_HEAD_BYTES + TABLE_INCREMENT_HEAD + len;
	if (++exec->n_rows > ROWS_MAX)
		return call_refuse(
			exec->call, CELL_RESOURCE_EXHAUSTED,
			"the statement changes more than %d rows of %s; nothing was "
			"changed: change fewer rows at a time",
			ROWS_MAX, exec->table->name);
	if (exec->size_bytes > BYTES_MAX)
		return call_refuse(
			exec->call, CELL_RESOURCE_EXHAUSTED,
			"the statement has more than %zu MiB of keys and new values for "
			"%s; nothing was changed: change fewer rows at a time",
			BYTES_MAX >> 20, exec->table->name);
	return 0;
}

static bool has_result(struct cell_bytes result, uint32_t number)
{
	struct part field;

	for (const uint8_t *at = result.at; part_next(&at, result.at + result.len, &field);)
		if (field.field == number)
			return true;
	return false;
}

static bool has_own_triggers(const struct exec *exec)
{
	return !exec->traits.is_adopted && traits_have_triggers(&exec->traits);
}

/* Tell the engine what the write assumes of the triggers. */
static void traits_put(const struct exec *exec, struct strbuf *out)
{
	if (has_own_triggers(exec))
		flag_put(out, WRITE_FLAG_TRIGGERED, 0);
	if (traits_have_triggers(&exec->traits))
		flag_put(out, WRITE_FLAG_ROW, (uint32_t)exec->n_rows + 1);
	else if (exec->traits.now_us)
		flag_put(out, WRITE_FLAG_PLAIN, 0);
}

static int write_add(struct exec *exec, const struct action *action, struct cell_bytes result)
{
	const bool updates = action == &exec->update;
	const uint64_t n_alike = updates ? exec->n_updated : exec->n_rows - exec->n_updated;
	struct txn_named named = { 0 };
	struct cell_bytes row;
	struct strbuf out;
	int r;

	cell_arena_reset(&exec->scratch);
	out = strbuf_new(&exec->scratch);
	r = row_put(exec, action, result, &out);
	if (r == 0 && exec->found && exec->is_excluded && has_result(result, exec->found))
		r = excluded_put(exec, result, updates, &out);
	if (r < 0)
		return r;
	traits_put(exec, &out);
	if (n_alike == 1 && !table_database_is_default(exec->table->ref))
		flag_put(&out, WRITE_FLAG_SECOND, 0);
	if (action->kind == TABLE_WRITE_KIND_DELETE)
		table_patch_put_null(&out, 0); /* for write_is_of_sql() */
	if (exec->is_counted)
		flag_put(&out, WRITE_FLAG_COUNTED, 0);
	if (action->kind == TABLE_WRITE_KIND_INSERT &&
	    !table_database_is_default(exec->table->ref))
		flag_put(&out, WRITE_FLAG_NAMED, 0);
	if (out.failed)
		return no_memory(cell_error_slot(exec->call), "a row");
	row = (struct cell_bytes){ .at = (const uint8_t *)out.text, .len = out.len };
	r = row_name(exec, row, &named);
	if (r < 0)
		return r;
	/* A join may give a row several times. The first counts. */
	if (action->kind != TABLE_WRITE_KIND_INSERT && named.row->write &&
	    named.row->write->number > exec->n_before)
		return 0;
	exec->n_updated += updates;
	return limits_check(exec, row.len)
		       ?: table_txn_write_bytes(exec->call, named.row, action->kind, row);
}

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

/* Whether the call has failed with R, because a key of ON CONFLICT is taken. */
static bool is_conflict(const struct exec *exec, int r)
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

static bool has_one_key(const struct exec *exec)
{
	for (size_t i = 1; i < exec->conflicts.n_results; i++)
		if (!exec->conflicts.results[i])
			return false;
	return !exec->skips_any;
}

static int write_try(struct exec *exec, struct cell_bytes result)
{
	int r = cell_txn_begin(exec->call);
	bool skips;

	if (r < 0)
		return r;
	r = write_add(exec, &exec->action, result)
		    ?: txn_trial_check(exec->call, exec->table);
	skips = is_conflict(exec, r);
	if (skips)
		r = txn_trial_note_conflict(exec->call, exec->table) ?: r;
	r = cell_txn_end(exec->call, r);
	if (!skips || r != CELL_ALREADY_EXISTS)
		return r;
	exec->n_rows--;
	return exec_trigger_check_conflict(exec->call, exec->table, &exec->traits);
}

/* Plain SQL checks a row by the table's rules, even if it conflicts. Cell's own tables do
 * not. */
static bool checks_proposed(const struct exec *exec)
{
	return exec->traits.is_adopted && !exec->traits.sees_inserts &&
	       exec->conflicts.n_results;
}

static int result_keep(struct exec *exec, struct results *results, struct cell_bytes result)
{
	result.at = arena_copy(&exec->kept, result.at, result.len);
	if (!result.at || !array_push(&exec->kept, results->at, results->n))
		return no_memory(cell_error_slot(exec->call), "the rows of a statement");
	results->at[results->n - 1] = result;
	return 0;
}

static int proposed_add(struct exec *exec, struct cell_bytes result)
{
	struct txn_named named = { 0 };
	struct cell_bytes row;
	struct strbuf out;
	int r;

	cell_arena_reset(&exec->scratch);
	out = strbuf_new(&exec->scratch);
	r = row_put(exec, &exec->action, result, &out);
	if (r < 0)
		return r;
	for (size_t i = 0; has_one_key(exec) && i < exec->table->n_columns; i++)
		if (is_arbiter(exec, i))
			flag_put(&out, WRITE_FLAG_ARBITER, exec->table->columns[i].number);
	flag_put(&out, WRITE_FLAG_NAMED, 0);
	flag_put(&out, WRITE_FLAG_PROPOSED, 0);
	if (out.failed)
		return no_memory(cell_error_slot(exec->call), "a row");
	row = (struct cell_bytes){ .at = (const uint8_t *)out.text, .len = out.len };
	return row_name(exec, row, &named)
		       ?: table_txn_write_bytes(exec->call, named.row,
						TABLE_WRITE_KIND_INSERT, row);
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
		r = proposed_add(exec, exec->proposed.at[*at]);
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
	r = write_add(exec, &exec->action, result)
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

	if (checks_proposed(exec))
		return result_keep(exec, &exec->proposed, result);
	return conflict_try(exec, result);
}

static int on_result(void *userdata, struct cell_bytes result)
{
	struct exec *exec = userdata;
	bool is_taken = false;

	/* A row that the database skips for one key does not take the others. */
	if (exec->tries_rows && !has_one_key(exec))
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
	if (!exec->found || !has_result(result, exec->found))
		return write_add(exec, &exec->action, result);
	/* PostgreSQL fires the triggers of the INSERT with the patch. */
	if (exec->is_excluded)
		return write_add(exec, &exec->update, result);
	return conflict_try(exec, result) ?: write_add(exec, &exec->update, result);
}

/* Try the rows that the query leaves out. */
static int skipped_try(struct exec *exec)
{
	struct cell_query query = exec->query;
	struct cell_statement statement = exec->statement;
	int r;

	if (!checks_proposed(exec) &&
	    (!exec->traits.sees_inserts || !exec->conflicts.n_results))
		return 0;
	r = exec_trigger_skipped_text(exec->call, exec->query.text, exec->found, &query.text);
	if (r < 0 || !query.text)
		return r;
	statement.query = &query;
	return table_statement_each(exec->call, &statement, exec->parameters, 2 * ROWS_MAX,
				    NULL, on_skipped, exec);
}

static int on_waiting(void *userdata, struct cell_bytes result)
{
	struct exec *exec = userdata;
	const int r = result_keep(exec, &exec->waiting, result);

	if (r < 0 || !exec->found || !has_result(result, exec->found))
		return r;
	return result_keep(exec, &exec->proposed, result);
}

/* An update may free a key, so the rows that meet stored ones are checked before all writes.
 */
static int checked_write(struct exec *exec)
{
	int r = table_statement_each(exec->call, &exec->statement, exec->parameters,
				     2 * ROWS_MAX, NULL, on_waiting, exec)
			?: proposed_check(exec);

	for (size_t i = 0; r == 0 && i < exec->waiting.n; i++)
		r = on_result(exec, exec->waiting.at[i]);
	return r ?: proposed_check(exec);
}

static int statement_check(const struct exec *exec)
{
	const struct exec_counts counts = { .kind = exec->action.kind,
					    .upserts = exec->found,
					    .n_rows = exec->n_rows,
					    .n_updated = exec->n_updated };

	return exec_trigger_check_statement(exec->call, exec->table, &exec->traits, &counts);
}

static int on_patch(void *userdata, struct cell_bytes patch, uint64_t version)
{
	struct exec *exec = userdata;
	struct txn_named named = { 0 };
	struct strbuf out;
	int r;

	cell_arena_reset(&exec->scratch);
	out = strbuf_new(&exec->scratch);
	strbuf_add(&out, (const char *)patch.at, patch.len);
	traits_put(exec, &out);
	if (out.failed)
		return no_memory(cell_error_slot(exec->call), "a row");
	patch = (struct cell_bytes){ .at = (const uint8_t *)out.text, .len = out.len };
	r = limits_check(exec, patch.len) ?: row_name(exec, patch, &named);
	return r ?: table_txn_presume(exec->call, named.row, patch, version);
}

/* The query names each column of `excluded` once as a result: see exec_select.c. */
static int excluded_describe(struct exec *exec)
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

static int rows_write(struct cell_call *call, struct exec *exec)
{
	struct txn *txn = call_txn(call);
	const struct table_updating updating = { .table = table_ref_of(exec->table),
						 .on_patch = on_patch,
						 .userdata = exec };
	const bool takes_patch = exec->action.kind == TABLE_WRITE_KIND_INCREMENT &&
				 !exec->has_clause && !exec->hook &&
				 !has_own_triggers(exec) &&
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
	r = excluded_describe(exec) ?: skipped_try(exec);
	if (r < 0)
		return r;
	if (checks_proposed(exec))
		return checked_write(exec) ?: statement_check(exec);
	/* A query runs to its end, also after our refusal. This limit makes sure that it has
	 * one. */
	r = table_statement_each(call, &exec->statement, exec->parameters, 2 * ROWS_MAX,
				 takes_patch ? &updating : NULL, on_result, exec);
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
	return exec->conflicts.has_null && is_adopted_on_server(exec);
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
	*ret_conflicts = is_conflict(exec, r);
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

		if (is_arbiter(exec, i) &&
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
	return is_conflict(exec, r) || table_status_is_transient(r) ? r : 0;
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
		    (action->kind == TABLE_WRITE_KIND_INSERT && has_default(result) &&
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

/* NUMBERS are the columns of cell_statement_write(). */
static int results_describe(struct exec *exec, const uint32_t *numbers, size_t n)
{
	struct cell_column *results =
		cell_arena_calloc(cell_arena(exec->call), n, sizeof *results);
	const uint32_t *at = numbers, *end = numbers + n;
	int r;

	if (!results)
		return no_memory(cell_error_slot(exec->call), "a statement");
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
	exec.is_counted = ret_n && kind == TABLE_WRITE_KIND_DELETE &&
			  !table_database_is_default(table->ref);
	r = results_describe(&exec, columns, n_columns);
	if (r < 0)
		return r;
	cell_arena_init(&exec.scratch, 0);
	cell_arena_init(&exec.kept, 0);
	exec.skips_any = n_columns && columns[0] & RESULT_SKIPS_ANY_CONFLICT;
	r = run_atomically(call, &exec);
	/* The query has found the key free. If it is taken, it is NULL, or a trigger has
	 * changed it. */
	if (may_miss_null(&exec) && has_one_key(&exec) && is_conflict(&exec, r))
		r = cell_wrap(
			cell_error_slot(call), r,
			"DO UPDATE in an exec misses a NULL key if the index has NULLS NOT DISTINCT; "
			"run it with %s::query",
			table->ref->cell);
	else if (exec.is_excluded && has_one_key(&exec) && is_conflict(&exec, r))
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
