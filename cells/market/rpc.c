/* The service Peer. */
#include "receipts.h"
#include "sell.h"
#include "services.h"
#include "settle.h"
#include "sync.h"

static int peer_begin(struct market *market, struct cell_call *call, struct peer *ret_peer)
{
	return peer_of_caller(call, ret_peer) ?: market_open(market, call);
}

static int submit(struct cell_call *call, void *market, const struct market_receipt *in)
{
	struct peer peer;

	return peer_begin(market, call, &peer) ?: receipt_accept(market, call, &peer, in);
}

static int get_totals(struct cell_call *call, void *market, struct market_totals *out)
{
	struct peer peer;

	return peer_begin(market, call, &peer) ?: sync_totals(market, call, peer.key, out);
}

static int get_receipts(struct cell_call *call, void *market,
			const struct market_page_request *in, struct market_receipt_page *out)
{
	struct peer peer;

	return peer_begin(market, call, &peer)
		       ?: sync_page(market, call, peer.key, in->token, out);
}

static int count_payments(struct cell_call *call, void *market,
			  const struct market_member *in, struct market_member *out)
{
	struct peer peer;

	return peer_begin(market, call, &peer) ?: settle_answer(market, call, &peer, in, out);
}

const struct market_peer_handlers market_for_peers = {
	.get_quotes = sell_quote,
	.execute = sell_execute,
	.submit = submit,
	.get_totals = get_totals,
	.get_receipts = get_receipts,
	.count_payments = count_payments,
};
