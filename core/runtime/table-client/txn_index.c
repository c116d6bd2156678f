/*
 * Hash indexes over a transaction's own writes. The first look-up by a key makes its index,
 * and each look-up adds the writes since the last one. No entry is removed: a write counts
 * while it is the last one of its row.
 */
#include "table_time.h"
#include "tables.h"

#include <cell/cell.h>
#include <cell/internal/array.h>

#define BUCKETS_FIRST 16u

struct entry {
	struct entry *next;
	const struct txn_write *write;
	uint64_t hash;
};

struct txn_index {
	struct txn_index *next;
	unsigned key, n_columns;
	const struct txn_write *last; /* it has the writes up to this one */
	struct entry **buckets;
	uint32_t n_buckets, n_entries;
	struct entry *unhashed; /* increments whose row was not known */
};

static void entry_link(struct entry **list, struct entry *entry)
{
	entry->next = *list;
	*list = entry;
}

static bool index_grow(struct txn_index *index, struct cell_arena *arena)
{
	uint32_t n = index->n_buckets ? index->n_buckets * 2 : BUCKETS_FIRST;
	struct entry **buckets = cell_arena_calloc(arena, n, sizeof *buckets);

	if (!buckets)
		return false;
	for (uint32_t i = 0; i < index->n_buckets; i++)
		for (struct entry *entry = index->buckets[i], *next; entry; entry = next) {
			next = entry->next;
			entry_link(&buckets[entry->hash % n], entry);
		}
	index->buckets = buckets;
	index->n_buckets = n;
	return true;
}

/* NULL without memory. */
static struct txn_index *index_get(struct txn_table *where, unsigned key, unsigned n,
				   struct cell_arena *arena)
{
	struct txn_index *index;

	for (index = where->indexes; index; index = index->next)
		if (index->key == key && index->n_columns == n)
			return index;
	index = cell_arena_alloc(arena, sizeof *index);
	if (!index)
		return NULL;
	*index = (struct txn_index){ .next = where->indexes, .key = key, .n_columns = n };
	if (!index_grow(index, arena))
		return NULL;
	where->indexes = index;
	return index;
}

static int entry_hash(struct cell_call *call, const struct txn_index *index,
		      struct entry *entry)
{
	const struct cell_table *table = entry->write->row->table->table;
	struct table_row_type type = table_row_type_of(table);
	struct cell_arena *arena = cell_arena(call);
	struct cell_arena_mark mark = cell_arena_mark(arena);
	void *row = cell_arena_alloc(arena, type.size);
	int r;

	if (!row)
		return table_txn_too_large(call);
	r = table_row_decode(&type, row, entry->write->bytes, entry->write->len, 0, arena,
			     &call->root->error);
	if (r == 0) {
		table_times_round(table, row);
		entry->hash =
			table_columns_hash(call, table, index->key, index->n_columns, row);
	}
	cell_arena_rewind(arena, mark);
	return r;
}

static int index_add(struct cell_call *call, struct txn_index *index,
		     const struct txn_write *write)
{
	struct cell_arena *arena = &call->root->tables->arena;
	struct entry *entry = cell_arena_alloc(arena, sizeof *entry);
	int r;

	if (!entry || (index->n_entries == index->n_buckets && !index_grow(index, arena)))
		return table_txn_too_large(call);
	*entry = (struct entry){ .write = write };
	if (write->increment && !write->bytes) {
		entry_link(&index->unhashed, entry);
		return 0;
	}
	r = entry_hash(call, index, entry);
	if (r < 0)
		return r;
	entry_link(&index->buckets[entry->hash % index->n_buckets], entry);
	index->n_entries++;
	return 0;
}

/* The transaction's last write stays out, because the next one may replace its bytes. */
static int index_update(struct cell_call *call, struct txn_index *index,
			const struct txn_table *where)
{
	const struct txn_write *write =
		index->last ? index->last->next : call_txn(call)->writes;

	for (; write && write->next; write = write->next) {
		if (write->row->table == where && !txn_write_deletes(write)) {
			int r = index_add(call, index, write);

			if (r < 0)
				return r;
		}
		index->last = write;
	}
	return 0;
}

/* False without memory. */
static bool match_add(struct txn_matches *matches, const struct txn_write *write,
		      struct cell_arena *arena)
{
	const struct txn_write **added;

	if (write->row->write != write || !table_txn_leaves_row(write))
		return true;
	added = array_push(arena, matches->writes, matches->n);
	if (added)
		*added = write;
	return added != NULL;
}

int table_txn_match(struct cell_call *call, struct txn_table *where, unsigned key, unsigned n,
		    const void *row, struct cell_arena *arena, struct txn_matches *ret)
{
	struct txn_index *index = index_get(where, key, n, &call->root->tables->arena);
	uint64_t hash = table_columns_hash(call, where->table, key, n, row);
	const struct txn_write *last = call_txn(call)->last_write;
	struct txn_matches matches = { 0 };
	int r;

	if (!index)
		return table_txn_too_large(call);
	r = index_update(call, index, where);
	if (r < 0)
		return r;
	if (last != index->last && last->row->table == where &&
	    !match_add(&matches, last, arena))
		return table_txn_too_large(call);
	for (struct entry *at = index->buckets[hash % index->n_buckets]; at; at = at->next)
		if (at->hash == hash && !match_add(&matches, at->write, arena))
			return table_txn_too_large(call);
	for (struct entry *at = index->unhashed; at; at = at->next)
		if (!match_add(&matches, at->write, arena))
			return table_txn_too_large(call);
	*ret = matches;
	return 0;
}

void table_txn_indexes_rewind(struct txn_table *where, const struct txn_write *last)
{
	for (struct txn_index *index = where->indexes; index; index = index->next)
		if (!last || (index->last && index->last->number > last->number))
			index->last = last;
}
