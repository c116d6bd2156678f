#include "store.h"

#include "subject.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/own.h>
#include <sodium.h>

/* A lone node keeps raft tables on its disk, and celldb moves them when a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

enum { BY_NAME = 1 };

static const struct cell_column head_columns[] = {
	CELL_OWN_COLUMN(head, token, UINT64), CELL_OWN_COLUMN(head, name, TEXT),
	CELL_OWN_COLUMN(head, owner, TEXT),   CELL_OWN_COLUMN(head, first, UINT64),
	CELL_OWN_COLUMN(head, next, UINT64),  CELL_OWN_COLUMN(head, size_bytes, UINT64),
	CELL_OWN_TIME(head, changed),
};
static const struct cell_table_key head_keys[] = {
	CELL_OWN_KEY("token", true, 0),
	[BY_NAME] = CELL_OWN_KEY("name", true, 1),
};
static const struct cell_own_table heads = {
	CELL_OWN_TABLE("cell_collab_heads", head, head_columns, head_keys),
};

struct row {
	const char *name;
	uint64_t number;
	size_t n_record;
	const uint8_t *record;
};

static const struct cell_column row_columns[] = {
	CELL_OWN_COLUMN(row, name, TEXT),
	CELL_OWN_COLUMN(row, number, UINT64),
	CELL_OWN_BYTES(row, record),
};
static const struct cell_table_key row_keys[] = { CELL_OWN_KEY("name, number", true, 0, 1) };
static const struct cell_own_table records = {
	CELL_OWN_TABLE("cell_collab_records", row, row_columns, row_keys),
};

struct commit commit_after(const struct head *head)
{
	struct commit commit = { .before = *head, .after = *head };

	randombytes_buf(&commit.after.token, sizeof commit.after.token);
	commit.after.token = commit.after.token >> 1 | 1;
	return commit;
}

int store_get(struct cell_call *call, const char *name, struct head *ret_head)
{
	const struct cell_table *table;
	int err;

	*ret_head = (struct head){ .name = name, .owner = "" };
	err = cell_own_table_of(call, &heads, "celldb", COLLAB_CELL, &table)
		      ?: cell_table_get(call, table, BY_NAME, ret_head, ret_head);
	return err == CELL_NOT_FOUND ? 0 : err;
}

static int head_write(struct cell_call *call, const struct cell_table *table,
		      const struct commit *commit)
{
	struct head after = commit->after;
	int err = 0;

	if (commit->before.token)
		err = cell_table_delete(call, table, &commit->before);
	if (!err && after.token)
		err = cell_table_insert(call, table, &after);
	return err;
}

static int log_write(struct cell_call *call, const struct cell_table *table,
		     const struct commit *commit)
{
	struct row row = { .name = commit->before.name };

	for (row.number = commit->before.first; row.number < commit->after.first;
	     row.number++) {
		/* The put lets the delete pass, even if a damaged log lacks the row. */
		int err = commit->after.token ? 0 : cell_table_put(call, table, &row);

		if (!err)
			err = cell_table_delete(call, table, &row);
		if (err)
			return err;
	}
	if (!commit->record.len)
		return 0;
	row.number = commit->before.next;
	row.record = commit->record.at;
	row.n_record = commit->record.len;
	return cell_table_put(call, table, &row);
}

int store_commit(struct cell_call *call, const struct commit *commits, size_t n)
{
	const struct cell_table *head_table, *log_table;
	int err = cell_own_table(call, &records, &log_table) ?: cell_own_table(call, &heads, &head_table) ?: cell_txn_begin(call);

	if (err)
		return err;
	for (size_t i = 0; !err && i < n; i++)
		err = head_write(call, head_table, &commits[i])
			      ?: log_write(call, log_table, &commits[i]);
	err = cell_txn_end(call, err);
	if (err == CELL_NOT_FOUND || err == CELL_ALREADY_EXISTS)
		return cell_refuse(call, CELL_ABORTED, "the document has another owner");
	return err;
}

static int record_join(struct cell_call *call, const struct row *row, struct log *log)
{
	struct collab_record *all = &log->all;
	const struct cell_bytes bytes = { .at = row->record, .len = row->n_record };
	struct collab_record record;
	int err = message_decode(cell_arena(call), &collab_record_type, bytes, &record, NULL);

	if (err)
		return cell_refuse(call, CELL_DATA_LOSS, "a record is damaged");
	log->has_unsealed |= !record.n_sealed;
	err = record_open(call, &record);
	for (size_t i = 0; !err && i < record.n_updates; i++)
		err = cell_append(call, all->n_updates, all->updates, record.updates[i]);
	if (err || !record.n_edit_ids)
		return err;
	all->edit_ids = arena_extend(cell_arena(call), all->edit_ids, all->n_edit_ids,
				     record.edit_ids, record.n_edit_ids);
	all->n_edit_ids += record.n_edit_ids;
	return all->edit_ids ? 0 : no_memory(cell_error_slot(call), "a record");
}

int store_read(struct cell_call *call, const struct head *head, struct log *ret_log)
{
	const struct row from = { .name = head->name, .number = head->first };
	const struct row to = { .name = head->name, .number = head->next - 1 };
	uint64_t n_missing = head->next - head->first;
	const struct cell_table *table;
	struct cell_cursor cursor;
	const struct row *row;
	int ended, err = cell_own_table(call, &records, &table);

	*ret_log = (struct log){ 0 };
	if (err || !n_missing)
		return err;
	cursor = cell_table_scan(call, table,
				 &(struct cell_scan){
					 .from = &from, .n_from = 2, .to = &to, .n_to = 2 });
	for (; !err && (row = cell_cursor_next(&cursor)); n_missing--)
		err = record_join(call, row, ret_log);
	ended = cell_cursor_end(&cursor);
	if (!err && !ended && n_missing)
		return cell_refuse(call, CELL_DATA_LOSS, "a record is missing");
	return err ?: ended;
}

int store_each(struct cell_call *call, const char *prefix,
	       int (*fn)(struct cell_call *, const struct head *, void *), void *userdata)
{
	const struct head *head, from = { .name = prefix };
	const struct cell_table *table;
	struct cell_cursor cursor;
	int ended, err = cell_own_table_of(call, &heads, "celldb", COLLAB_CELL, &table);

	if (err)
		return err;
	cursor = cell_table_scan(call, table,
				 &(struct cell_scan){ .key = BY_NAME,
						      .from = &from,
						      .n_from = 1,
						      .is_prefix = true });
	while (!err && (head = cell_cursor_next(&cursor)))
		err = fn(call, head, userdata);
	ended = cell_cursor_end(&cursor);
	return err || ended == CELL_NOT_FOUND ? err : ended;
}
