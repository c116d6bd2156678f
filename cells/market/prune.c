#include "prune.h"

#include "receipts.h"
#include "scan.h"
#include "settle.h"
#include "sync.h"

#include <cell/internal/identity.h>
#include <inttypes.h>
#include <stdio.h>

/* A row sums the purchases of one earlier key from one mesh. It outlives the receipts. */
struct old_key {
	const char *mesh, *key;
	uint64_t bought;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(old_key, mesh, TEXT),
	CELL_OWN_COLUMN(old_key, key, TEXT),
	CELL_OWN_COLUMN(old_key, bought, UINT64),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("mesh, key", true, 0, 1) };
static const struct cell_own_table old_keys = {
	CELL_OWN_TABLE("cell_market_old_keys", old_key, columns, keys),
};

/* A run that follows an interrupted one counts fewer receipts, so the larger sum stays. */
static int old_key_raise(struct cell_call *call, const struct cell_table *table,
			 const struct old_key *counted)
{
	struct cell_atomic atomic = cell_atomic_begin(call);
	struct old_key stored;
	int err;

	do {
		err = cell_table_get(call, table, 0, counted, &stored);
		if (err == CELL_NOT_FOUND || (!err && stored.bought < counted->bought))
			err = cell_table_put(call, table, counted);
	} while (cell_atomic_again(&atomic, &err));
	return err;
}

/* Fill in the transfer for the first old key that has a debt. */
static int debt_find(struct market *market, struct cell_call *call, const struct peer *peer,
		     const struct cell_table *table, struct market_pruned *pruned)
{
	struct cell_cursor cursor =
		scan_like(call, table, &(struct old_key){ .mesh = peer->key });
	const struct old_key *old;
	int err = 0;

	while (!err && !pruned->unpaid && (old = cell_cursor_next(&cursor)))
		if (strcmp(old->key, peer->own_key) != 0)
			err = settle_find_unpaid(market, call, peer, old->key, old->bought,
						 pruned);
	return scan_end(&cursor, err);
}

int prune_check_debts(struct market *market, struct cell_call *call, const struct peer *peer)
{
	struct market_pruned debt = { 0 };
	const struct cell_table *table;
	int err = cell_own_table_of(call, &old_keys, "celldb", MARKET_CELL, &table)
			  ?: cell_table_count(call, table, &(uint64_t){ 0 });

	if (err == CELL_NOT_FOUND)
		return 0; /* nothing was ever pruned */
	if (!err)
		err = debt_find(market, call, peer, table, &debt);
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "looking for debts of an old key");
	if (!debt.unpaid)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "an old key of this mesh owes mesh %s %" PRIu64
			   " credits; `cell market prune %s` prints the transfer",
			   peer->name, debt.unpaid, peer->name);
}

struct pruning {
	char key[IDENTITY_TEXT_SIZE]; /* the newest of the earlier keys, or "" */
	struct market_pruned sums;
};

static int line_count(struct market *, struct cell_call *, const struct peer *peer,
		      const struct market_receipt_line *line, void *userdata)
{
	const char *key = receipt_own_key(line);
	struct pruning *it = userdata;

	if (!*it->key && strcmp(key, peer->own_key) != 0)
		(void)snprintf(it->key, sizeof it->key, "%s", key);
	if (strcmp(key, it->key) != 0)
		return 0;
	it->sums.receipts++;
	if (line->is_sale)
		it->sums.sold += line->credits;
	else
		it->sums.bought += line->credits;
	return 0;
}

static int line_prune(struct market *market, struct cell_call *call, const struct peer *peer,
		      const struct market_receipt_line *line, void *key)
{
	if (strcmp(receipt_own_key(line), key) != 0)
		return 0;
	return receipt_remove(market, call, peer->key, line);
}

int prune_receipts(struct market *market, struct cell_call *call, const struct peer *peer,
		   struct market_pruned *ret_pruned)
{
	struct pruning it = { 0 };
	const struct cell_table *table;
	int err = cell_own_table(call, &old_keys, &table)
			  ?: sync_visit(market, call, peer, line_count, &it);
	const struct old_key counted = { .mesh = peer->key,
					 .key = it.key,
					 .bought = it.sums.bought };

	if (!err && counted.bought)
		err = old_key_raise(call, table, &counted);
	market->are_old_debts_paid = false;
	cell_event_set(&market->wake);
	if (!err)
		err = debt_find(market, call, peer, table, &it.sums);
	if (err)
		return err;
	*ret_pruned = it.sums;
	return sync_visit(market, call, peer, line_prune, it.key);
}
