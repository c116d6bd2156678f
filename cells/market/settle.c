#include "settle.h"

#include "account.h"
#include "terms.h"

#include <bft.cell.h>
#include <inttypes.h>
#include <stdio.h>

#define REFERENCE_SIZE 160
/* A fresh read or a transfer waits for a block. */
#define LEDGER_WAIT_MS 30000

struct members {
	struct market_member ours, theirs;
};

static void reference_print(char out[static REFERENCE_SIZE], struct parties parties,
			    uint64_t sum)
{
	(void)snprintf(out, REFERENCE_SIZE, "market %s %s %" PRIu64, parties.buyer,
		       parties.seller, sum);
}

static struct parties buying_from(const struct peer *peer)
{
	return (struct parties){ .seller = peer->key, .buyer = peer->own_key };
}

static int member_get(struct cell_call *call, struct market_member *ret_member)
{
	struct bft_overview ledger;
	const int err = bft_status(cell_within_ms(call, PEER_WAIT_MS), &ledger);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "settling needs a ledger; install the package cell-bft");
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "settling needs a ledger of cell-bft(1)");
	*ret_member = (struct market_member){ .ledger = ledger.id, .name = ledger.member };
	return 0;
}

/* Add PAYER's payments after *SUM to it. With a PAYEE, one to another member ends them. */
static int payments_follow(struct cell_call *call, struct parties parties, const char *payer,
			   const char *payee, uint64_t *sum)
{
	char reference[REFERENCE_SIZE];
	const struct bft_payment_request request = { .payer = payer, .reference = reference };

	for (;;) {
		struct bft_payment payment;
		int err;

		reference_print(reference, parties, *sum);
		err = bft_get_payment(cell_within_ms(call, LEDGER_WAIT_MS), &request,
				      &payment);
		if (err)
			return err == CELL_NOT_FOUND ? 0 : err;
		if (payee && strcmp(payment.to, payee) != 0)
			return 0;
		*sum += payment.amount;
	}
}

static int payments_count(struct market *market, struct cell_call *call,
			  const struct peer *peer, const struct members *members)
{
	const struct parties selling = { .seller = peer->own_key, .buyer = peer->key };
	const char *us = members->ours.name;
	struct account account;
	int err;

	if (strcmp(members->ours.ledger, members->theirs.ledger) != 0)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the two meshes are in different ledgers; compare `cell bft status`");
	err = account_get(market, call, peer->key, &account);
	if (err)
		return err;
	err = payments_follow(call, buying_from(peer), us, NULL, &account.paid)
		      ?: payments_follow(call, selling, members->theirs.name, us,
					 &account.received);
	return err ?: account_raise_payments(market, call, &account);
}

int settle_answer(struct market *market, struct cell_call *call, const struct peer *peer,
		  const struct market_member *theirs, struct market_member *ret_ours)
{
	struct members members = { .theirs = *theirs };
	const int err = member_get(call, &members.ours)
				?: payments_count(market, call, peer, &members);

	*ret_ours = members.ours;
	return err;
}

static int both_count(struct market *market, struct cell_call *call, const struct peer *peer,
		      struct members *members)
{
	int err = member_get(call, &members->ours);

	if (err)
		return err;
	err = market_peer_count_payments(to_mesh(cell_within_ms(call, 2 * LEDGER_WAIT_MS),
						 peer),
					 &members->ours, &members->theirs);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "mesh %s", peer->name);
	return payments_count(market, call, peer, members);
}

int settle_count(struct market *market, struct cell_call *call, const struct peer *peer)
{
	return both_count(market, call, peer, &(struct members){ 0 });
}

int settle_pay(struct market *market, struct cell_call *call, const struct peer *peer,
	       struct market_settlement *ret_settlement)
{
	char reference[REFERENCE_SIZE];
	struct bft_transfer_request transfer = { .reference = reference };
	struct members members = { 0 };
	struct bft_receipt receipt;
	struct account account;
	int err = both_count(market, call, peer, &members)
			  ?: account_get(market, call, peer->key, &account);

	if (err)
		return err;
	*ret_settlement = (struct market_settlement){ .mesh = peer->name,
						      .member = members.theirs.name };
	if (account.bought <= account.paid)
		return 0;
	reference_print(reference, buying_from(peer), account.paid);
	transfer.to = members.theirs.name;
	transfer.amount = account.bought - account.paid;
	err = bft_transfer(cell_within_ms(call, LEDGER_WAIT_MS), &transfer, &receipt)
		      ?: settle_count(market, call, peer);
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "paying %" PRIu64 " credits (it is safe to try again)",
				 transfer.amount);
	if (!receipt.is_repeat)
		ret_settlement->paid = transfer.amount;
	return 0;
}
