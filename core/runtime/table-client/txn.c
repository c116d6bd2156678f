#include "tables.h"
#include "txn_foreign.h"
#include "txn_origin.h"
#include "txn_trial.h"

#include <cell/cell.h>
#include <cell/internal/table/write_flags.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/part.h>
#include <cell/internal/table/row.h>
#include <cell/time.h>
#include <cell/internal/table/births.h>
#include <errno.h>
#include <string.h>

/*
 * A transaction is a set of rows, each with the version that was read and what was written,
 * and a list of ranges. It is optimistic: until its end nobody else knows of it.
 */

#define BUCKETS_FIRST 16u

int table_txn_too_large(struct cell_call *call)
{
	return call_refuse(call, CELL_RESOURCE_EXHAUSTED,
			   "the transaction holds %zu MiB already, or there is no memory",
			   TABLE_TXN_BYTES_MAX >> 20);
}

/* --- what is in it -------------------------------------------------------------------------
 */

int table_txn_broken(struct cell_call *call)
{
	return no_memory(cell_error_slot(call), "a transaction");
}

struct txn_party *table_txn_party(struct cell_call *call, struct cell_ref *ref)
{
	struct call_tables *tables = call->root->tables;
	const char *cell = call->to_cell ? call->to_cell : ref->cell;
	struct txn_party *party, **link = &tables->txn.parties;

	for (party = tables->txn.parties; party; party = party->next)
		if (strcmp(party->cell, cell) == 0)
			return party;
	party = cell_arena_calloc(&tables->arena, 1, sizeof *party);
	cell = cell_arena_strdup(&tables->arena, cell);
	if (!party || !cell)
		return NULL;
	while (*link && table_database_is_default((*link)->ref))
		link = &(*link)->next;
	*party = (struct txn_party){
		.next = *link,
		.cell = cell,
		.ref = ref,
		.to_cell = call->to_cell ? cell : NULL,
		.to_instance = call->to_instance,
	};
	*link = party;
	tables->txn.n_parties++;
	return party;
}

static int parties_check(struct cell_call *call, const struct txn *txn)
{
	for (const struct txn_party *a = txn->parties; a; a = a->next)
		for (const struct txn_party *b = a->next; b; b = b->next) {
			const char *obstacle =
				table_engine_obstacle(table_engine_of_cell(a->ref->cell),
						      table_engine_of_cell(b->ref->cell),
						      cell_arena(call));

			if (obstacle)
				return call_refuse(
					call, CELL_UNIMPLEMENTED,
					"one transaction cannot use both %s and %s: %s; see db-engines(7)",
					a->cell, b->cell, obstacle);
		}
	return 0;
}

/* The same table of another cell, by cell_to(), is another one. */
static bool is_at(const struct txn_party *party, const struct cell_call *call,
		  const struct cell_table *table)
{
	if (!call->to_cell && !party->to_cell)
		return true;
	return strcmp(party->cell, call->to_cell ? call->to_cell : table->ref->cell) == 0;
}

struct txn_table *table_txn_table(struct cell_call *call, const struct cell_table *table)
{
	struct call_tables *tables = call->root->tables;
	struct txn_party *party;
	struct txn_table *found;

	for (found = tables->txn.tables; found; found = found->next)
		if (found->table == table && is_at(found->party, call, table))
			return found;
	party = table_txn_party(call, table->ref);
	found = party ? cell_arena_calloc(&tables->arena, 1, sizeof *found) : NULL;
	if (!found) {
		(void)table_txn_too_large(call);
		return NULL;
	}
	*found = (struct txn_table){ .next = tables->txn.tables,
				     .table = table,
				     .party = party,
				     .number = party->n_tables++ };
	tables->txn.tables = found;
	return found;
}

struct txn_row *table_txn_find(const struct txn *txn, const struct cell_table *table,
			       uint64_t hash, const uint8_t *key, size_t len)
{
	struct txn_row *row;
	uint32_t mask = txn->n_buckets - 1;

	if (!txn->n_buckets)
		return NULL;
	for (uint32_t i = (uint32_t)hash & mask; (row = txn->buckets[i]); i = (i + 1) & mask)
		if (row->hash == hash && row->table->table == table && row->key_len == len &&
		    memcmp(row->key, key, len) == 0)
			return row;
	return NULL;
}

static void bucket_put(struct txn *txn, struct txn_row *row)
{
	uint32_t mask = txn->n_buckets - 1, i = (uint32_t)row->hash & mask;

	while (txn->buckets[i])
		i = (i + 1) & mask;
	txn->buckets[i] = row;
}

/* The smaller table of buckets stays in the arena until the end: half as much again at most.
 */
static int buckets_grow(struct call_tables *tables)
{
	struct txn *txn = &tables->txn;
	uint32_t n = txn->n_buckets ? txn->n_buckets * 2 : BUCKETS_FIRST;
	struct txn_row **buckets = cell_arena_calloc(&tables->arena, n, sizeof *buckets);

	if (!buckets)
		return -ENOMEM;
	txn->buckets = buckets;
	txn->n_buckets = n;
	for (struct txn_row *row = txn->rows; row; row = row->next)
		bucket_put(txn, row);
	return 0;
}

static struct txn_row *row_add(struct cell_call *call, const struct cell_table *table,
			       uint64_t hash, const uint8_t *key, size_t len)
{
	struct call_tables *tables = call->root->tables;
	struct txn *txn = &tables->txn;
	struct txn_table *where = table_txn_table(call, table);
	struct txn_row *row;

	if (!where)
		return NULL;
	if (txn->n_rows * 2 >= txn->n_buckets && buckets_grow(tables) < 0) {
		(void)table_txn_too_large(call);
		return NULL;
	}
	row = cell_arena_alloc(&tables->arena, sizeof *row + len);
	if (!row) {
		(void)table_txn_too_large(call);
		return NULL;
	}
	*row = (struct txn_row){
		.next = txn->rows, .table = where, .hash = hash, .key_len = len
	};
	if (len)
		memcpy(row->key, key, len);
	txn->rows = row;
	txn->n_rows++;
	bucket_put(txn, row);
	return row;
}

int table_txn_name(struct cell_call *call, const struct cell_table *table, const void *row,
		   struct txn_named *ret)
{
	int r = table_key_bytes(call, table, 0, table->keys[0].n, row, &call->root->arena,
				&ret->key, &ret->len);

	if (r < 0)
		return r;
	ret->hash = table_key_hash(call, table, ret->key, ret->len);
	ret->row = table_txn_find(call_txn(call), table, ret->hash, ret->key, ret->len);
	return 0;
}

int table_txn_add(struct cell_call *call, const struct cell_table *table,
		  struct txn_named *named)
{
	if (!named->row)
		named->row = row_add(call, table, named->hash, named->key, named->len);
	return named->row ? 0 : CELL_RESOURCE_EXHAUSTED;
}

const struct txn_write *table_txn_write_at(const struct txn_row *row, uint64_t number)
{
	const struct txn_write *write = row->write;

	while (write && write->number > number)
		write = write->previous;
	return write;
}

bool table_txn_leaves_row(const struct txn_write *write)
{
	const struct cell_table *table = write->row->table->table;
	const struct cell_table_key *last = &table->keys[table->n_keys - 1];
	const struct cell_column *column;
	const uint8_t *at = write->bytes;
	struct part field;

	if (txn_write_deletes(write))
		return false;
	if (strcmp(last->name, SCHEMA_EXPIRES) != 0)
		return true;
	column = &table->columns[last->columns[0]];
	while (at && !(column->flags & CELL_COLUMN_COMPUTED) &&
	       part_next(&at, write->bytes + write->len, &field))
		if (field.field == column->number)
			return !row_time_is_over((int64_t)field.value, cell_time_now());
	return true;
}

/* --- writing -------------------------------------------------------------------------------
 */

/* A trigger or a cascade may have made or deleted ROW. Then correct *IS_THERE. */
static int presence_confirm(struct cell_call *call, const struct cell_table *table,
			    const void *row, bool *is_there)
{
	bool needs_trial;
	void *found;
	int r = txn_trial_is_needed(call, table, row, &needs_trial);

	if (r < 0 || !needs_trial)
		return r;
	found = cell_arena_alloc(cell_arena(call), table->row_size);
	if (!found)
		return call_refuse(call, -ENOMEM, "a row of %s", table->name);
	r = table_txn_get_tried(call, table, 0, row, found);
	*is_there = r == 0;
	return r == CELL_NOT_FOUND ? 0 : r;
}

/* What is known already about whether the row is there makes it fail now, not at the end. */
static int check_presence(struct cell_call *call, const struct cell_table *table,
			  enum table_write_kind kind, const struct txn_row *known,
			  const void *row)
{
	const bool must_be_there = kind != TABLE_WRITE_KIND_INSERT;
	bool is_there;
	int r;

	if (!known || (!known->write && !known->was_read) || txn_row_may_have_alias(known))
		return 0;
	is_there = known->write ? !txn_write_deletes(known->write) : known->version != 0;
	if (kind == TABLE_WRITE_KIND_PUT || is_there == must_be_there)
		return 0;
	r = presence_confirm(call, table, row, &is_there);
	if (r < 0 || is_there == must_be_there)
		return r;
	if (is_there)
		return table_key_taken(call, table, row);
	return table_not_found(call, table, 0, row);
}

/*
 * Writes go to the cell in their order, as others of the transaction may depend on them; only
 * the very last one can be replaced by another of its row, if nobody has looked.
 */
static bool may_replace(const struct txn *txn, const struct txn_row *row,
			enum table_write_kind kind)
{
	const struct txn_write *last = txn->last_write;

	return last && last->row == row && last->number > txn->frozen &&
	       (last->kind == TABLE_WRITE_KIND_PUT ||
		last->kind == TABLE_WRITE_KIND_UPDATE) &&
	       (kind == TABLE_WRITE_KIND_PUT || kind == TABLE_WRITE_KIND_UPDATE);
}

static int write_add(struct cell_call *call, struct txn_row *row, enum table_write_kind kind,
		     const uint8_t *bytes, size_t len)
{
	struct call_tables *tables = call->root->tables;
	struct txn *txn = &tables->txn;
	struct txn_write *write;

	if (may_replace(txn, row, kind)) {
		txn->last_write->bytes = bytes;
		txn->last_write->len = len;
		return 0;
	}
	write = cell_arena_alloc(&tables->arena, sizeof *write);
	if (!write)
		return table_txn_too_large(call);
	*write = (struct txn_write){ .previous = row->write,
				     .row = row,
				     .kind = kind,
				     .number = ++txn->n_writes,
				     .len = len,
				     .bytes = bytes };
	*txn->writes_end = write;
	txn->writes_end = &write->next;
	txn->last_write = row->write = write;
	row->table->n_writes++;
	row->table->has_deletions |= txn_write_deletes(write);
	row->table->party->n_writes++;
	return 0;
}

static int write_begin(struct cell_call *call, const struct cell_table *table,
		       enum table_write_kind kind, const void *row, struct txn_named *ret)
{
	int r;

	if (call->root->tables->is_broken)
		return table_txn_broken(call);
	r = table_txn_name(call, table, row, ret);
	if (r == 0)
		r = check_presence(call, table, kind, ret->row, row);
	return r < 0 ? r : table_txn_add(call, table, ret);
}

int table_txn_increment_add(struct cell_call *call, struct txn_row *row, const uint8_t *head,
			    const uint8_t *rest, size_t len)
{
	uint8_t *bytes =
		cell_arena_alloc(&call->root->tables->arena, TABLE_INCREMENT_HEAD + len);
	int r;

	if (!bytes)
		return table_txn_too_large(call);
	memcpy(mempcpy(bytes, head, TABLE_INCREMENT_HEAD), rest, len);
	r = write_add(call, row, TABLE_WRITE_KIND_INCREMENT, NULL, 0);
	if (r < 0)
		return r;
	row->write->increment = bytes;
	row->write->increment_len = TABLE_INCREMENT_HEAD + len;
	row->table->has_increments = true;
	if (!row->table->unsettled)
		row->table->unsettled = row->write;
	return 0;
}

int table_txn_increment(struct cell_call *call, const struct cell_table *table,
			const void *row, const uint8_t *head)
{
	struct txn_named named = { 0 };
	int r = write_begin(call, table, TABLE_WRITE_KIND_INCREMENT, row, &named);

	if (r < 0)
		return r;
	return table_txn_increment_add(call, named.row, head, named.row->key, named.len);
}

int table_txn_write_bytes(struct cell_call *call, struct txn_row *row,
			  enum table_write_kind kind, struct cell_bytes bytes)
{
	static const uint8_t patch_head[TABLE_INCREMENT_HEAD];
	const uint8_t *copy;

	if (kind == TABLE_WRITE_KIND_INCREMENT)
		return table_txn_increment_add(call, row, patch_head, bytes.at, bytes.len);
	copy = arena_copy(&call->root->tables->arena, bytes.at, bytes.len);
	return copy ? write_add(call, row, kind, copy, bytes.len) : table_txn_too_large(call);
}

int table_txn_write(struct cell_call *call, const struct cell_table *table,
		    enum table_write_kind kind, const void *row)
{
	struct call_tables *tables = call->root->tables;
	const uint8_t *bytes = NULL;
	size_t len = 0;
	struct txn_named named = { 0 };
	int r = write_begin(call, table, kind, row, &named);

	if (r == 0 && may_replace(&tables->txn, named.row, kind))
		r = txn_trial_keep_last(call, named.row->table);
	if (r < 0)
		return r;
	if (kind == TABLE_WRITE_KIND_REMOVE) {
		bytes = named.row->key;
		len = named.row->key_len;
	} else {
		r = table_row_bytes(call, table, row, &tables->arena, &bytes, &len);
	}
	return r < 0 ? r == -ENOMEM ? table_txn_too_large(call) : r
		     : write_add(call, named.row, kind, bytes, len);
}

int table_txn_insert_keeping_key(struct cell_call *call, const struct cell_table *table,
				 const void *row)
{
	struct cell_arena *scratch = &call->root->arena;
	struct cell_arena_mark mark;
	struct txn_named named = { 0 };
	const uint8_t *plain;
	uint8_t *bytes, *end;
	size_t len;
	int r = write_begin(call, table, TABLE_WRITE_KIND_INSERT, row, &named);

	if (r < 0)
		return r;
	mark = cell_arena_mark(scratch);
	r = table_row_bytes(call, table, row, scratch, &plain, &len);
	if (r < 0)
		return r;
	bytes = cell_arena_alloc(&call->root->tables->arena, len + WRITE_FLAG_BYTES_MAX);
	if (bytes)
		memcpy(bytes, plain, len);
	cell_arena_rewind(scratch, mark);
	if (!bytes)
		return table_txn_too_large(call);
	end = write_flag_encode(bytes + len, WRITE_FLAG_KEEPS_KEY, 0);
	return write_add(call, named.row, TABLE_WRITE_KIND_INSERT, bytes,
			 (size_t)(end - bytes));
}

/* Take back what was written behind LAST (NULL: all of it). */
static void take_back(struct txn *txn, struct txn_write *last)
{
	struct txn_write *write = last ? last->next : txn->writes;
	uint64_t kept = last ? last->number : 0;

	for (; write; write = write->next) {
		struct txn_row *row = write->row;

		while (row->write && row->write->number > kept)
			row->write = row->write->previous;
		table_txn_row_confirm(row);
		row->table->n_writes--;
		row->table->party->n_writes--;
	}
	if (last)
		last->next = NULL;
	else
		txn->writes = NULL;
	txn->writes_end = last ? &last->next : &txn->writes;
	txn->last_write = last;
	txn_origins_rewind(txn, last);
	for (struct txn_table *table = txn->tables; table; table = table->next) {
		table_txn_indexes_rewind(table, last);
		if (table->has_increments)
			table->unsettled = txn->writes;
	}
}

/* --- begin and end
 * -------------------------------------------------------------------------- */

/* What a call has that got no memory for a transaction: so its writes are not done at once.
 */
static struct txn_level no_level;
static struct call_tables no_tables = { .txn.level = &no_level, .is_broken = true };

int cell_txn_begin(struct cell_call *call)
{
	struct call_tables *tables = call_tables_get(call);
	struct txn_level *level;
	struct txn *txn;

	if (!tables && call->root->rt)
		call->root->tables = &no_tables;
	if (!tables)
		return -ENOMEM;
	txn = &tables->txn;
	level = &txn->outermost;
	if (txn->level) {
		level = cell_arena_alloc(&tables->arena, sizeof *level);
		if (!level)
			return table_txn_too_large(call);
	} else {
		txn->writes_end = &txn->writes;
		txn->deadline_ns = call->deadline_ns;
		txn->is_repeatable = true;
		txn->trusts_lone_read = true;
	}
	*level = (struct txn_level){ .outer = txn->level, .last = txn->last_write };
	txn->level = level;
	txn->frozen = txn->n_writes;
	return 0;
}

void table_txn_clear(struct call_tables *tables)
{
	txn_origins_close(&tables->txn);
	tables->txn = (struct txn){ 0 };
	cell_arena_reset(&tables->arena);
}

static int births_list(struct cell_call *call, const struct txn_table *where,
		       struct table_births *births)
{
	const struct subject_table *subjects = NULL;
	struct table_commit_request request;
	struct cell_call to;
	const int r = subject_table_find(call, where->table, &subjects);

	if (r < 0 || !subjects)
		return r;
	to = table_txn_call_to(call, where->party);
	return table_txn_request(call, where->party, cell_arena(call), &request)
		       ?: table_births_list(&to, where->table, &request, where->number,
					    births);
}

static int writes_commit(struct cell_call *call, const struct txn *txn)
{
	struct table_births births = { 0 };
	int r = 0;

	for (const struct txn_table *it = txn->tables; r == 0 && it; it = it->next)
		if (it->n_writes)
			r = births_list(call, it, &births);
	if (r == 0)
		r = table_births_begin(call, &births);
	if (r < 0)
		return r;
	if (txn->n_parties == 1)
		r = table_txn_commit_at(call, txn->parties);
	else
		r = table_txn_commit_over_cells(call);
	return table_births_end(call, &births, r);
}

static int commit_run(struct cell_call *call, int err)
{
	struct txn *txn = call_txn(call);
	struct cell_arena_mark mark;
	int r;

	if (err)
		err = table_txn_check_refusal(call, err);
	r = table_cursors_stop(call, err == 0);
	if (err)
		return err;
	if (r < 0)
		return r;
	if (txn->has_lost)
		return call_refuse(call, CELL_ABORTED,
				   "data changed between two reads of the transaction");
	if (txn->n_parties > 1 && (r = parties_check(call, txn)) < 0)
		return r;
	if (!txn->writes)
		return table_txn_check(call);
	mark = cell_mark(call);
	r = writes_commit(call, txn);
	cell_rewind(call, mark);
	return r;
}

int table_txn_commit(struct cell_call *call, int err)
{
	const int r = commit_run(call, err);

	if (r == CELL_ABORTED)
		txn_trial_learn(call);
	return r;
}

int table_txn_leave(struct cell_call *call, int err)
{
	struct txn *txn = call_txn(call);
	struct txn_level *level = txn->level;

	if (err)
		take_back(txn, level->last);
	txn_tell_level_end(call, err);
	txn->level = level->outer;
	txn->frozen = txn->n_writes;
	return err;
}

int cell_txn_end(struct cell_call *call, int err)
{
	struct call_tables *tables = call->root->tables;
	int r;

	if (!call_has_txn(call))
		return err ? err
			   : call_refuse(call, CELL_FAILED_PRECONDITION,
					 "there is no transaction to end");
	if (tables->is_broken) {
		call->root->tables = NULL;
		return txn_tell_end(call, err ? err : table_txn_broken(call));
	}
	if (tables->txn.level->outer)
		return table_txn_leave(call, err);
	r = table_txn_commit(call, err);
	table_txn_clear(tables);
	table_turns_leave(call->root);
	return txn_tell_end(call, r);
}

unsigned cell_txn_depth(const struct cell_call *call)
{
	const struct txn_level *level = call_has_txn(call) ? call_txn(call)->level : NULL;
	unsigned depth = 0;

	for (; level; level = level->outer)
		depth++;
	return depth;
}

bool cell_txn_is_repeatable(const struct cell_call *call)
{
	return call_has_txn(call) && call_txn(call)->is_repeatable;
}

void cell_txn_allow_repeat(struct cell_call *call)
{
	if (call_has_txn(call) && !call->root->tables->is_broken)
		call_txn(call)->is_repeatable = true;
}

void cell_txn_give_way(struct cell_call *call)
{
	if (!call->root->tables)
		return;
	table_ticket_leave(call);
	table_turns_leave(call->root);
}
