#include "store.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/own.h>

#define BLOCK_BYTES  (64 << 10)
#define PAGE_BYTES   (1 << 20)
#define PAGE_BLOCKS  512
#define SWEEP_BLOCKS 32
#define SEEN_BITS    1024

/* A lone node keeps raft tables on its disk, and celldb moves them when a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

struct block_row {
	uint64_t first;
	cell_time due;
	size_t n_block;
	const uint8_t *block;
};

/* A column's number is its place: append only. */
static const struct cell_column block_columns[] = {
	CELL_OWN_COLUMN(block_row, first, UINT64),
	CELL_OWN_TIME(block_row, due),
	CELL_OWN_BYTES(block_row, block),
};
enum { BY_KEY, BY_DUE };
static const struct cell_table_key block_keys[] = {
	[BY_KEY] = CELL_OWN_KEY("first", true, 0),
	[BY_DUE] = CELL_OWN_KEY("due", false, 1),
};
static const struct cell_own_table blocks_table = {
	CELL_OWN_TABLE("cell_audit_blocks", block_row, block_columns, block_keys),
};

/* There is one. Each append changes it, so the nodes take turns. */
struct head_row {
	uint32_t id;
	uint64_t length;
	uint8_t hash[CHAIN_HASH_BYTES];
};

static const struct cell_column head_columns[] = {
	CELL_OWN_COLUMN(head_row, id, UINT32),
	CELL_OWN_COLUMN(head_row, length, UINT64),
	CELL_OWN_COLUMN(head_row, hash, BLOCK),
};
static const struct cell_table_key head_keys[] = { CELL_OWN_KEY("id", true, 0) };
static const struct cell_own_table head_table = {
	CELL_OWN_TABLE("cell_audit_head", head_row, head_columns, head_keys),
};

/* One bit for each id in the chain. Entries may come in any order, and again years later from
 * a backup. */
struct seen_row {
	uint64_t origin, page;
	uint8_t bits[SEEN_BITS / 8];
};

static const struct cell_column seen_columns[] = {
	CELL_OWN_COLUMN(seen_row, origin, UINT64),
	CELL_OWN_COLUMN(seen_row, page, UINT64),
	CELL_OWN_COLUMN(seen_row, bits, BLOCK),
};
static const struct cell_table_key seen_keys[] = {
	CELL_OWN_KEY("origin, page", true, 0, 1),
};
static const struct cell_own_table seen_table = {
	CELL_OWN_TABLE("cell_audit_seen", seen_row, seen_columns, seen_keys),
};

struct store {
	const struct cell_table *blocks, *head, *seen;
};

static int store_open(struct store *store, struct cell_call *call)
{
	return cell_own_table(call, &blocks_table, &store->blocks)
		       ?: cell_own_table(call, &seen_table, &store->seen)
		       ?: cell_own_table(call, &head_table, &store->head);
}

int store_probe(struct cell_call *call)
{
	const struct cell_table *table;

	return cell_own_table_of(call, &head_table, "celldb", AUDIT_CELL, &table)
		       ?: cell_table_count(call, table, &(uint64_t){ 0 });
}

/* ROW stays as it is if TABLE lacks its key. */
static int row_load(struct cell_call *call, const struct cell_table *table, void *row)
{
	const int err = cell_table_get(call, table, BY_KEY, row, row);

	return err == CELL_NOT_FOUND ? 0 : err;
}

static int row_fill(struct cell_call *call, const struct audit_block *block,
		    struct block_row *row)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &audit_block_type, block);

	row->due = block_due(block);
	row->n_block = bytes.len;
	row->block = bytes.at;
	return bytes.at ? 0 : no_memory(cell_error_slot(call), "a block");
}

/* ---- appending ---- */

struct append {
	struct store store;
	const struct chain_signer *signer;
	const struct entry *entries;
	size_t n_entries;
	/* Of one attempt: */
	cell_time now, due;
	struct seen_row *seen;
	struct audit_link *links;
	size_t n_seen, n_links;
};

static int seen_find(struct cell_call *call, struct append *it, const struct entry *entry,
		     struct seen_row **ret_row)
{
	const uint64_t page = entry->number / SEEN_BITS;

	for (size_t i = it->n_seen; i-- > 0;) {
		*ret_row = &it->seen[i];
		if (it->seen[i].origin == entry->origin && it->seen[i].page == page)
			return 0;
	}
	*ret_row = array_push(cell_arena(call), it->seen, it->n_seen);
	if (!*ret_row)
		return no_memory(cell_error_slot(call), "the ids of entries");
	**ret_row = (struct seen_row){ .origin = entry->origin, .page = page };
	return row_load(call, it->store.seen, *ret_row);
}

/* Add a link for ENTRY, unless it is a repeat. */
static int link_add(struct cell_call *call, struct append *it, const struct entry *entry)
{
	const unsigned bit = entry->number % SEEN_BITS;
	struct audit_link *link;
	struct seen_row *seen;
	const int err = seen_find(call, it, entry, &seen);

	if (err || seen->bits[bit / 8] & 1u << bit % 8)
		return err;
	seen->bits[bit / 8] |= (uint8_t)(1u << bit % 8);
	link = &it->links[it->n_links++];
	link->n_entry = entry->bytes.len;
	link->entry = entry->bytes.at;
	if (entry->retention_s)
		link->expires_us = it->now + entry->retention_s * CELL_TIME_SECOND;
	return 0;
}

/* Take the links for one block off the front. */
static int block_add(struct cell_call *call, struct append *it, struct chain_head *head)
{
	struct block_row row = { .first = head->length + 1 };
	struct audit_block block;
	size_t n = 0;
	int err;

	for (size_t bytes = 0; n < it->n_links && bytes < BLOCK_BYTES; n++)
		bytes += it->links[n].n_entry + CHAIN_HASH_BYTES;
	if (chain_extend(head, it->links, n, it->signer, it->now, cell_arena(call), &block) <
	    0)
		return no_memory(cell_error_slot(call), "a block");
	it->links += n;
	it->n_links -= n;
	err = row_fill(call, &block, &row);
	if (row.due < it->due)
		it->due = row.due;
	return err ?: cell_table_insert(call, it->store.blocks, &row);
}

static int blocks_add(struct cell_call *call, struct append *it)
{
	struct head_row row = { 0 };
	int err = row_load(call, it->store.head, &row);
	struct chain_head head = { .length = row.length };

	memcpy(head.hash, row.hash, sizeof head.hash);
	while (!err && it->n_links)
		err = block_add(call, it, &head);
	row.length = head.length;
	memcpy(row.hash, head.hash, sizeof row.hash);
	return err ?: cell_table_put(call, it->store.head, &row);
}

static int append_attempt(struct cell_call *call, void *userdata)
{
	struct append *it = userdata;
	int err = 0;

	it->now = cell_time_now();
	it->n_seen = it->n_links = 0;
	it->links = cell_arena_calloc(cell_arena(call), it->n_entries + 1, sizeof *it->links);
	if (!it->links)
		return no_memory(cell_error_slot(call), "a block");
	for (size_t i = 0; !err && i < it->n_entries; i++)
		err = link_add(call, it, &it->entries[i]);
	if (err || !it->n_links)
		return err;
	return cell_table_put_all(call, it->store.seen, it->seen, it->n_seen)
		       ?: blocks_add(call, it);
}

int store_append(struct cell_call *call, const struct chain_signer *signer,
		 const struct entry *entries, size_t n, cell_time *due)
{
	struct append it = {
		.signer = signer, .entries = entries, .n_entries = n, .due = CHAIN_NEVER
	};
	const int err =
		store_open(&it.store, call) ?: cell_atomically(call, append_attempt, &it);

	if (it.due < *due)
		*due = it.due;
	return err;
}

/* ---- reading ---- */

static int page_fill(struct cell_call *call, struct cell_cursor cursor,
		     struct audit_page *page)
{
	const struct block_row *row;
	size_t bytes = 0;
	int err = 0;

	while (!err && (row = cell_cursor_next(&cursor))) {
		struct cell_bytes block = { .len = row->n_block };

		if (bytes >= PAGE_BYTES || page->n_blocks == PAGE_BLOCKS) {
			page->next = row->first;
			break;
		}
		bytes += block.len;
		block.at = arena_copy(cell_arena(call), row->block, block.len);
		err = block.at ? cell_append(call, page->n_blocks, page->blocks, block)
			       : no_memory(cell_error_slot(call), "a page");
	}
	return cell_cursor_end(&cursor) ?: err;
}

int store_read(struct cell_call *call, const struct audit_range *range,
	       struct audit_page *ret_page)
{
	const struct block_row bound = { .first = range->from };
	struct cell_scan scan = { .is_backwards = range->backwards,
				  .limit = PAGE_BLOCKS + 1 };
	struct head_row head = { 0 };
	struct store store;
	const int err = store_open(&store, call) ?: row_load(call, store.head, &head);

	if (err)
		return err;
	if (!range->backwards) {
		scan.from = &bound;
		scan.n_from = 1;
	} else if (range->from) {
		scan.to = &bound;
		scan.n_to = 1;
	}
	*ret_page = (struct audit_page){ .length = head.length };
	return page_fill(call, cell_table_scan(call, store.blocks, &scan), ret_page);
}

/* ---- expiry ---- */

struct sweep {
	struct store store;
	cell_time now;
	uint64_t firsts[SWEEP_BLOCKS];
	size_t n;
};

/* A damaged block stays as it is, for `cell audit verify`. */
static int row_expire(struct cell_call *call, struct block_row *row, cell_time now)
{
	struct audit_block block;
	const int err =
		audit_block_type.decode(&block, row->block, row->n_block,
					CELL_DECODE_BYTES_STAY, cell_arena(call), NULL);

	if (err == CELL_INVALID_ARGUMENT) {
		row->due = CHAIN_NEVER;
		return 0;
	}
	if (err || block_expire(&block, now, cell_arena(call)) < 0)
		return no_memory(cell_error_slot(call), "a block");
	return row_fill(call, &block, row);
}

static int sweep_attempt(struct cell_call *call, void *userdata)
{
	const struct sweep *sweep = userdata;
	int err = 0;

	for (size_t i = 0; !err && i < sweep->n; i++) {
		struct block_row row = { .first = sweep->firsts[i] };

		err = cell_table_get(call, sweep->store.blocks, BY_KEY, &row, &row)
			      ?: row_expire(call, &row, sweep->now)
			      ?: cell_table_put(call, sweep->store.blocks, &row);
	}
	return err;
}

/* The scan is no part of the transaction: that would lose to each append. */
int store_expire(struct cell_call *call, cell_time *due)
{
	const struct cell_scan scan = { .key = BY_DUE, .limit = SWEEP_BLOCKS };
	struct sweep sweep = { .now = cell_time_now() };
	const struct block_row *row;
	struct cell_cursor cursor;
	int err = store_open(&sweep.store, call);

	if (err)
		return err;
	cursor = cell_table_scan(call, sweep.store.blocks, &scan);
	while (sweep.n < SWEEP_BLOCKS && (row = cell_cursor_next(&cursor))) {
		if (row->due < *due)
			*due = row->due;
		if (row->due > sweep.now)
			break;
		sweep.firsts[sweep.n++] = row->first;
	}
	err = cell_cursor_end(&cursor);
	if (err || !sweep.n)
		return err;
	return cell_atomically(call, sweep_attempt, &sweep);
}
