/* Makes a write of the transaction from a row of an exec's query. */
#include "table_column.h"
#include "table_exec.h"
#include "table_warn.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/database_default.h>
#include <cell/internal/table/write_flags.h>

/* A commit is one message. */
#define BYTES_MAX ((size_t)15 << 20)
/* The tags and lengths around a write in that message. */
#define WRITE_HEAD_BYTES 12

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

/* The engine gives a column the database's default. But a write must know its key. */
static bool computes_default(const struct cell_table *table, size_t i)
{
	if (column_has_database_default(&table->columns[i]))
		return is_in_key(table, i);
	return exec_column_has_default(&table->columns[i]);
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
		return column->flags & CELL_COLUMN_SERIAL && exec_is_adopted_on_server(exec);
	/* SQLite numbers a row whose integer key is NULL. */
	if (is_in_key(exec->table, i))
		return is_text || exec->traits.holds;
	return column->has_offset == UINT32_MAX;
}

/* Whether an inserted NULL is a value of COLUMN, and must not get its default. */
static bool keeps_null(const struct exec *exec, const struct cell_column *column)
{
	if (column->has_offset == UINT32_MAX || column->flags & CELL_COLUMN_REPEATED)
		return false;
	/* A tool has no version, and leaves most defaults to the engine. */
	return exec_column_has_default(column) || !exec->table->version;
}

/* Whether an inserted NULL gets the default of COLUMN, though plain SQL would refuse it. */
static bool replaces_null(const struct exec *exec, const struct cell_column *column)
{
	/* SQLite numbers such a row too. */
	if (column->flags & CELL_COLUMN_SERIAL)
		return exec->traits.holds;
	return !(column->flags & CELL_COLUMN_REPEATED) && exec_column_has_default(column) &&
	       !column_has_database_default(column);
}

/* Add the column I of the table to a write, as RESULT has it. */
static int column_put(struct exec *exec, const struct action *action, size_t i,
		      struct cell_bytes result, struct strbuf *out)
{
	const struct cell_column *column = &exec->table->columns[i];
	const bool inserts = action->kind == TABLE_WRITE_KIND_INSERT;
	const bool is_list = column->flags & CELL_COLUMN_REPEATED;

	if (action->results[i] &&
	    fields_copy(out, result, action->results[i], column->number)) {
		if (column->kind == CELL_COLUMN_NESTED &&
		    !table_database_is_default(exec->table->ref))
			flag_put(out, WRITE_FLAG_VERBATIM, column->number);
		return 0;
	}
	if (!inserts && !action->results[i])
		return 0;
	if (action->results[i] && !action->is_default[i] && refuses_null(exec, action, i))
		return call_refuse(exec->call, CELL_FAILED_PRECONDITION,
				   "%s.%s may not be NULL", exec->table->name, column->name);
	if (inserts && action->results[i] && !action->is_default[i] &&
	    keeps_null(exec, column)) {
		flag_put(out, WRITE_FLAG_KEEPS_NULLS, column->number);
		return 0;
	}
	if (inserts && action->results[i] && !action->is_default[i] &&
	    replaces_null(exec, column))
		table_warn_null_default(exec->table->name, column->name);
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

bool table_exec_is_arbiter(const struct exec *exec, size_t i)
{
	for (size_t k = 0; k < exec->conflicts.n_results; k++)
		if (exec->action.results[i] &&
		    exec->conflicts.results[k] == exec->action.results[i])
			return true;
	return false;
}

bool table_exec_has_one_key(const struct exec *exec)
{
	for (size_t i = 1; i < exec->conflicts.n_results; i++)
		if (!exec->conflicts.results[i])
			return false;
	return !exec->skips_any;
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
		if (table_exec_is_arbiter(exec, i))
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
	if (++exec->n_rows > EXEC_ROWS_MAX)
		return call_refuse(
			exec->call, CELL_RESOURCE_EXHAUSTED,
			"the statement changes more than %d rows of %s; nothing was "
			"changed: change fewer rows at a time",
			EXEC_ROWS_MAX, exec->table->name);
	if (exec->size_bytes > BYTES_MAX)
		return call_refuse(
			exec->call, CELL_RESOURCE_EXHAUSTED,
			"the statement has more than %zu MiB of keys and new values for "
			"%s; nothing was changed: change fewer rows at a time",
			BYTES_MAX >> 20, exec->table->name);
	return 0;
}

bool table_exec_has_result(struct cell_bytes result, uint32_t number)
{
	struct part field;

	for (const uint8_t *at = result.at; part_next(&at, result.at + result.len, &field);)
		if (field.field == number)
			return true;
	return false;
}

static bool may_refer_to_later_row(const struct exec *exec)
{
	return exec->traits.refers_to_itself && exec->action.kind == TABLE_WRITE_KIND_INSERT;
}

/* No trait tells of a new trigger of a child, or of any cascade of Cell's table. */
static bool may_fire_cascade(const struct exec *exec)
{
	return exec->action.kind == TABLE_WRITE_KIND_DELETE && exec->traits.holds &&
	       (!exec->traits.is_adopted || exec->traits.cascades);
}

/* An engine that has not told the traits may have the table by the time of the commit. */
static bool may_be_adopted(const struct exec *exec)
{
	if (table_database_is_default(exec->table->ref))
		return false;
	return exec->traits.is_adopted || !exec->traits.now_us;
}

/* Tell the engine what the write assumes of its table. */
static void traits_put(const struct exec *exec, struct strbuf *out)
{
	/* A trigger or a cascade may change what RETURNING names. */
	const size_t n_returned = exec->traits.changes_others ? exec->n_returned : 0;

	if (exec_has_own_triggers(exec))
		flag_put(out, WRITE_FLAG_TRIGGERED, 0);
	if (traits_have_triggers(&exec->traits) || may_refer_to_later_row(exec) ||
	    may_fire_cascade(exec) || n_returned)
		flag_put(out, WRITE_FLAG_ROW, (uint32_t)exec->n_rows + 1);
	if (!traits_have_triggers(&exec->traits) && exec->traits.now_us)
		flag_put(out, WRITE_FLAG_PLAIN, 0);
	if (exec->is_by_place && may_be_adopted(exec))
		flag_put(out, WRITE_FLAG_BY_PLACE, 0);
	for (size_t i = 0; i < n_returned; i++) {
		const uint32_t number = RESULT_NUMBER(exec->returned[i]);

		flag_put(out, number ? WRITE_FLAG_RETURNED : WRITE_FLAG_RETURNS_OTHER,
			 number);
	}
}

int table_exec_write(struct exec *exec, const struct action *action, struct cell_bytes result)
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
	if (r == 0 && exec->found && exec->is_excluded &&
	    table_exec_has_result(result, exec->found))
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

int table_exec_propose(struct exec *exec, struct cell_bytes result)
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
	for (size_t i = 0; table_exec_has_one_key(exec) && i < exec->table->n_columns; i++)
		if (table_exec_is_arbiter(exec, i))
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

int table_exec_on_patch(void *userdata, struct cell_bytes patch, uint64_t version)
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
