/* RETURNING: a query for the rows that the innermost level of the transaction has written. */
#include "table_column.h"
#include "txn_trial.h"

#include <cell/cell.h>
#include <cell/exec.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/exec_note.h>
#include <cell/internal/table/write_flags.h>
#include <cell/row.h>

/* Each query is sent with all writes so far. */
#define SINGLE_ROWS_MAX 100

struct returning {
	struct cell_call *call;
	const struct cell_table *table;
	struct cell_query query;
	struct cell_statement statement;
	const struct txn_write *first; /* and all behind it, up to `n_writes` */
	size_t n_writes;
	uint8_t *keys; /* structs of the table */
	size_t n_keys;
};

static void *key_at(const struct returning *it, size_t i)
{
	return it->keys + i * it->table->row_size;
}

static int keys_read(struct returning *it)
{
	struct cell_call *call = it->call;
	int r = 0;

	for (const struct txn_write *at = it->first; at; at = at->next)
		it->n_writes++;
	it->keys = cell_arena_calloc(cell_arena(call), it->n_writes + 1, it->table->row_size);
	if (!it->keys)
		return no_memory(cell_error_slot(call), "the keys of %zu rows", it->n_writes);
	for (const struct txn_write *at = it->first; r == 0 && at; at = at->next)
		if (at->row->table->table == it->table)
			r = cell_table_decode(call, it->table, at->row->key, at->row->key_len,
					      key_at(it, it->n_keys++));
	return r;
}

static enum sql_note_kind note_of_writes(const struct returning *it)
{
	bool inserts = false, updates = false;

	for (const struct txn_write *at = it->first; at; at = at->next) {
		inserts |= at->kind == TABLE_WRITE_KIND_INSERT;
		updates |= at->kind == TABLE_WRITE_KIND_INCREMENT;
	}
	if (inserts)
		return updates ? SQL_NOTE_UPSERT : SQL_NOTE_INSERT;
	return updates ? SQL_NOTE_UPDATE : SQL_NOTE_DELETE;
}

/* The builds of 53d92b58 wrote no note. Without one, PostgreSQL gets no check. */
static int note_add(struct returning *it)
{
	struct known_traits traits;
	int r;

	if (!it->n_keys || strstr(it->query.text, SQL_NOTE_START))
		return 0;
	r = table_traits(it->call, it->table, &traits);
	if (r < 0 || !traits.holds)
		return r;
	it->query.text =
		cell_arena_printf(cell_arena(it->call), "%s" SQL_NOTE_FORMAT, it->query.text,
				  (int)note_of_writes(it), it->table->name);
	return it->query.text ? 0 : no_memory(cell_error_slot(it->call), "a statement");
}

static int list_ask(struct returning *it, size_t *ret_n, void **ret_rows)
{
	struct list {
		size_t n;
		uint8_t *items;
	} list = { .n = it->n_keys };
	const struct cell_column *key = &it->table->columns[it->table->keys[0].columns[0]];
	const bool is_chars = key->kind == CELL_COLUMN_CHARS;
	const struct cell_column parameter = {
		.name = key->name,
		.number = 1,
		.kind = is_chars ? CELL_COLUMN_TEXT : key->kind,
		.flags = CELL_COLUMN_REPEATED,
		.offset = offsetof(struct list, items),
		.has_offset = UINT32_MAX,
		.count_offset = offsetof(struct list, n),
		.size = is_chars ? sizeof(char *) : key->size,
	};
	struct cell_arena *arena = cell_arena(it->call);
	struct cell_query query = it->query;
	struct cell_statement statement = it->statement;

	list.items = cell_arena_calloc(arena, list.n, parameter.size);
	for (size_t i = 0; list.items && i < list.n; i++) {
		const void *member = column_member(key, key_at(it, i));
		const char *text =
			is_chars ? cell_arena_strndup(arena, member, key->size) : "";

		if (!text)
			return no_memory(cell_error_slot(it->call), "a key");
		memcpy(list.items + i * parameter.size,
		       is_chars ? (const void *)&text : member, parameter.size);
	}
	if (!list.items)
		return no_memory(cell_error_slot(it->call), "the keys of %zu rows", list.n);
	query.parameters = &parameter;
	query.n_parameters = 1;
	statement.query = &query;
	return cell_statement_all(it->call, &statement, &list, ret_n, ret_rows);
}

static int each_ask(struct returning *it, size_t *ret_n, void **ret_rows)
{
	const struct cell_table_key *key = &it->table->keys[0];
	struct cell_arena *arena = cell_arena(it->call);
	struct cell_column *parameters =
		cell_arena_calloc(arena, key->n + 1u, sizeof *parameters);
	uint8_t *rows;
	int r = 0;

	if (it->n_keys > SINGLE_ROWS_MAX)
		return call_refuse(
			it->call, CELL_RESOURCE_EXHAUSTED,
			"with the key of %s, RETURNING gives at most %d rows; nothing "
			"was changed: change fewer rows at a time",
			it->table->name, SINGLE_ROWS_MAX);
	rows = cell_arena_calloc(arena, it->n_keys, it->query.row_size);
	if (!parameters || !rows)
		return no_memory(cell_error_slot(it->call), "%zu rows", it->n_keys);
	for (uint32_t i = 0; i < key->n; i++) {
		parameters[i] = it->table->columns[key->columns[i]];
		parameters[i].number = i + 1;
	}
	it->query.parameters = parameters;
	it->query.n_parameters = key->n;
	it->statement.query = &it->query;
	for (size_t i = 0; r == 0 && i < it->n_keys; i++)
		r = cell_statement_one(it->call, &it->statement, key_at(it, i),
				       rows + i * it->query.row_size);
	*ret_n = it->n_keys;
	*ret_rows = rows;
	return r;
}

static int deletion_add(const struct returning *it, const struct txn_write *write)
{
	uint8_t *bytes =
		cell_arena_alloc(cell_arena(it->call), write->len + WRITE_FLAG_BYTES_MAX);
	uint8_t *end;

	if (!bytes)
		return no_memory(cell_error_slot(it->call), "a key");
	end = mempcpy(bytes, write->bytes, write->len);
	if (!table_database_is_default(it->table->ref))
		end = write_flag_encode(end, WRITE_FLAG_COUNTED, 0);
	return table_txn_write_bytes(it->call, write->row, write->kind,
				     (struct cell_bytes){ .at = bytes,
							  .len = (size_t)(end - bytes) });
}

/* Make the deletions again that were taken back for the query. */
static int deletions_add(const struct returning *it)
{
	const struct txn_write *at = it->first;
	int r = 0;

	for (size_t i = 0; r == 0 && i < it->n_writes; i++, at = at->next)
		r = deletion_add(it, at);
	return r;
}

static int rows_ask(struct returning *it, bool takes_list, size_t *ret_n, void **ret_rows)
{
	const bool deletes = it->first && it->first->kind == TABLE_WRITE_KIND_DELETE;
	int r = 0;

	(void)cell_txn_end(it->call, deletes ? CELL_CANCELLED : 0);
	if (it->n_keys && takes_list)
		r = list_ask(it, ret_n, ret_rows);
	else if (it->n_keys)
		r = each_ask(it, ret_n, ret_rows);
	if (r == CELL_NOT_FOUND || (r == 0 && *ret_n != it->n_keys))
		return call_refuse(
			it->call, CELL_FAILED_PRECONDITION,
			"RETURNING cannot find a row of %s by the key that was "
			"written: a trigger has set another key, or deleted the row; use "
			"the table's functions",
			it->table->name);
	return r < 0 || !deletes ? r : deletions_add(it);
}

int cell_statement_returning(struct cell_call *call, int err,
			     const struct cell_statement *statement,
			     const struct cell_table *table, bool takes_list, size_t *ret_n,
			     void **ret_rows)
{
	const struct txn *txn = call_txn(call);
	struct returning it = {
		.call = call,
		.table = table,
		.query = *statement->query,
		.statement = *statement,
		.first = txn->level->last ? txn->level->last->next : txn->writes,
	};
	size_t n = 0;
	int r = err ?: keys_read(&it) ?: note_add(&it);

	if (r == 0 && !ret_n && it.n_keys > 1)
		r = call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the statement would change %zu rows of %s, and its function takes one",
			it.n_keys, table->name);
	if (r < 0)
		return cell_txn_end(call, r);
	*ret_rows = NULL;
	r = rows_ask(&it, takes_list, &n, ret_rows);
	if (r < 0)
		return r;
	if (!ret_n && !n)
		return call_refuse(call, CELL_NOT_FOUND, "the statement changed no row");
	if (ret_n)
		*ret_n = n;
	return 0;
}
