#include "sync.h"

#include "account.h"
#include "receipts.h"
#include "terms.h"

#include <stdio.h>

#define PAGE_RECEIPTS 200
#define TOKEN_SIZE    1024

int sync_totals(struct market *market, struct cell_call *call, const char *key,
		struct market_totals *ret_totals)
{
	struct account account;
	const int err = account_get(market, call, key, &account)
				?: account_totals(call, &account, ret_totals);

	return err ?: unsent_count(market, call, key, &ret_totals->unsent);
}

int sync_page(struct market *market, struct cell_call *call, const char *key,
	      const char *token, struct market_receipt_page *ret_page)
{
	struct market_receipt_page page = { 0 };
	struct market_receipt_list list;
	int err = receipts_list(market, cell_page(call, PAGE_RECEIPTS, token, &page.next),
				key, &list);

	for (size_t i = 0; !err && i < list.n_receipts; i++)
		err = cell_append(call, page.n_receipts, page.receipts,
				  *list.receipts[i].receipt);
	*ret_page = page;
	return err;
}

int sync_compare(struct market *market, struct cell_call *call, const struct peer *peer,
		 struct market_totals *ret_ours, struct market_totals *ret_theirs)
{
	struct market_totals before;
	bool differs;
	int err = unsent_flush(market, call, peer)
			  ?: sync_totals(market, call, peer->key, &before);

	if (!err)
		err = market_peer_get_totals(to_peer(call, peer), ret_theirs);
	if (err)
		return err;
	if (!ret_theirs->bought || !ret_theirs->sold)
		return cell_refuse(call, CELL_INTERNAL, "mesh %s has sent no sums",
				   peer->name);
	err = sync_totals(market, call, peer->key, ret_ours);
	if (err)
		return err;
	differs = totals_conflict(&before, ret_theirs) ||
		  totals_conflict(ret_theirs, ret_ours) ||
		  !payments_agree(ret_ours, ret_theirs);
	err = account_set_differs(market, call, peer->key, differs);
	if (differs)
		cell_event_set(&market->wake);
	return err;
}

/* ERR is the result of storing one receipt. */
static int count_new(int err, uint64_t *n)
{
	if (!err)
		++*n;
	return err == CELL_ALREADY_EXISTS ? 0 : err;
}

int sync_fetch(struct market *market, struct cell_call *call, const struct peer *peer,
	       uint64_t *n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	char token[TOKEN_SIZE] = "";

	do {
		struct market_receipt_page page;
		int err = market_peer_get_receipts(to_peer(call, peer),
						   &(struct market_page_request){
							   .token = token },
						   &page);

		for (size_t i = 0; !err && i < page.n_receipts; i++)
			err = count_new(receipt_accept(market, call, peer, &page.receipts[i]),
					n);
		if (err)
			return err;
		(void)snprintf(token, sizeof token, "%s", page.next);
		cell_rewind(call, mark);
	} while (*token);
	return 0;
}

int sync_visit(struct market *market, struct cell_call *call, const struct peer *peer,
	       receipt_fn *visit, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	char token[TOKEN_SIZE] = "";

	do {
		struct market_receipt_list list;
		const char *next = "";
		int err = receipts_list(market, cell_page(call, PAGE_RECEIPTS, token, &next),
					peer->key, &list);

		for (size_t i = 0; !err && i < list.n_receipts; i++)
			err = visit(market, call, peer, &list.receipts[i], userdata);
		if (err)
			return err;
		(void)snprintf(token, sizeof token, "%s", next);
		cell_rewind(call, mark);
	} while (*token);
	return 0;
}

static int line_send(struct market *, struct cell_call *call, const struct peer *peer,
		     const struct market_receipt_line *line, void *n)
{
	return receipt_check_own_key(call, peer, line)
		       ?: count_new(market_peer_submit(to_peer(call, peer), line->receipt),
				    n);
}

int sync_send(struct market *market, struct cell_call *call, const struct peer *peer,
	      uint64_t *n)
{
	return sync_visit(market, call, peer, line_send, n);
}
