/* The record is: uint64 term, uint64 index, uint64 former_term. */
#include "fork.h"

#include "../storage/layout.h"

#include <cell/cell.h>

#define FORK_BYTES 24
/* A recovery raises the term by at least so much; see Leadership in logs.proto. */
#define TERM_LEAP 1000000

int fork_read(struct cell_store_txn *txn, struct replica_fork *ret, struct cell_error *err)
{
	struct cell_store_bytes bytes;
	struct layout_key key;
	const uint8_t *at;
	int r;

	*ret = (struct replica_fork){ 0 };
	layout_fork(&key);
	r = cell_store_get(txn, layout_bytes(&key), &bytes, err);
	if (r == CELL_STORE_ABSENT)
		return 0;
	if (r < 0)
		return r;
	if (bytes.len != FORK_BYTES)
		return cell_fail(err, CELL_DATA_LOSS,
				 "the note of the last recovery is damaged");
	at = bytes.at;
	*ret = (struct replica_fork){ .term = cell_load_u64(at),
				      .index = cell_load_u64(at + 8),
				      .former_term = cell_load_u64(at + 16) };
	return 0;
}

int fork_note(struct cell_store_txn *txn, uint64_t term, uint64_t index,
	      struct cell_error *err)
{
	uint8_t bytes[FORK_BYTES];
	struct replica_fork last;
	struct layout_key key;
	int r = fork_read(txn, &last, err);

	if (r < 0)
		return r;
	/* A later term is of another log: a backup by an older release has brought it. */
	if (last.term <= term && term - last.term < TERM_LEAP)
		return 0;
	layout_fork(&key);
	cell_store_u64(bytes, term);
	cell_store_u64(bytes + 8, index);
	cell_store_u64(bytes + 16, last.term);
	return cell_store_put(txn, layout_bytes(&key),
			      (struct cell_store_bytes){ bytes, sizeof bytes }, err);
}

static struct replica_fork fork_of(const struct replica_head *head)
{
	return head->fork ? *head->fork : (struct replica_fork){ 0 };
}

bool fork_contains(const struct replica_head *now, const struct replica_head *copy)
{
	const struct replica_fork last = fork_of(now), known = fork_of(copy);

	if (now->origin != copy->origin || now->index < copy->index)
		return false;
	if (last.term == known.term)
		return last.index == known.index;
	/* After two recoveries, nothing tells where the first one has parted. */
	return last.former_term == known.term && copy->index <= last.index;
}
