#include "prune.h"

#include "receipts.h"
#include "settle.h"
#include "sync.h"

#include <cell/internal/identity.h>
#include <stdio.h>

struct pruning {
	char key[IDENTITY_TEXT_SIZE]; /* the newest of the earlier keys; "" until it is found
				       */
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
	int err = sync_visit(market, call, peer, line_count, &it);

	if (!err && it.sums.bought)
		err = settle_find_unpaid(market, call, peer, it.key, &it.sums);
	if (err)
		return err;
	*ret_pruned = it.sums;
	return sync_visit(market, call, peer, line_prune, it.key);
}
