#include "settle.h"

#include "account.h"
#include "sync.h"
#include "terms.h"

#include <bft.cell.h>
#include <cell/internal/memory.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#define REFERENCE_SIZE 160
/* A fresh read or a transfer waits for a block. */
#define LEDGER_WAIT_MS 30000
/* A concurrent payment may fall between counting and comparing. */
#define COMPARISONS 3

struct debt {
	uint64_t bought, paid;
};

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
	struct account before, account;
	int err;

	if (strcmp(members->ours.ledger, members->theirs.ledger) != 0)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the two meshes are in different ledgers; compare `cell bft status`");
	err = account_get(market, call, peer->key, &before);
	if (err)
		return err;
	account = before;
	err = payments_follow(call, buying_from(peer), us, NULL, &account.paid)
		      ?: payments_follow(call, selling, members->theirs.name, us,
					 &account.received);
	return err ?: account_raise_payments(market, call, &before, &account);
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

/*
 * References have the meshes' keys, so the ledger alone does not show the payments under an
 * earlier key. Only sums that the seller has too are safe to pay.
 */
static int debt_agree(struct market *market, struct cell_call *call, const struct peer *peer,
		      struct members *members, struct debt *ret_debt)
{
	for (int i = 0; i < COMPARISONS; i++) {
		struct market_totals ours, theirs;
		struct account account;
		int err = both_count(market, call, peer, members);

		if (!err)
			err = sync_compare(market, call, peer, &ours, &theirs)
				      ?: account_get(market, call, peer->key, &account);
		if (err)
			return err;
		if (account.differs || !payments_agree(&ours, &theirs))
			continue;
		*ret_debt = (struct debt){ .bought = MIN(ours.bought->credits,
							 theirs.sold->credits),
					   .paid = ours.paid };
		return 0;
	}
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the statements differ, so nothing is paid; run `cell market sync %s`",
		peer->name);
}

int settle_pay(struct market *market, struct cell_call *call, const struct peer *peer,
	       struct market_settlement *ret_settlement)
{
	char reference[REFERENCE_SIZE];
	struct bft_transfer_request transfer = { .reference = reference };
	struct members members = { 0 };
	struct bft_receipt receipt;
	struct debt debt = { 0 };
	int err = debt_agree(market, call, peer, &members, &debt);

	if (err)
		return err;
	*ret_settlement = (struct market_settlement){ .mesh = peer->name,
						      .member = members.theirs.name };
	if (debt.bought <= debt.paid)
		return 0;
	reference_print(reference, buying_from(peer), debt.paid);
	transfer.to = members.theirs.name;
	transfer.amount = debt.bought - debt.paid;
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

int settle_find_unpaid(struct market *market, struct cell_call *call, const struct peer *peer,
		       const char *old_key, uint64_t bought, struct market_pruned *pruned)
{
	const struct parties parties = { .seller = peer->key, .buyer = old_key };
	char reference[REFERENCE_SIZE];
	struct members members = { 0 };
	uint64_t paid = 0;
	int err = both_count(market, call, peer, &members);

	if (err == CELL_FAILED_PRECONDITION)
		return 0; /* the two meshes share no ledger */
	if (err)
		return err;
	err = payments_follow(call, parties, members.ours.name, NULL, &paid);
	if (err || paid >= bought)
		return err;
	reference_print(reference, parties, paid);
	pruned->unpaid = bought - paid;
	pruned->member = members.theirs.name;
	pruned->reference = cell_arena_strdup(cell_arena(call), reference);
	return pruned->reference ? 0 : no_memory(cell_error_slot(call), "a reference");
}

int settle_find_received(struct cell_call *call, const char *buyer_key, uint64_t *received)
{
	struct bft_overview ledger;
	struct mesh_state own;
	int err = mesh_show(call, &own)
			  ?: bft_status(cell_within_ms(call, PEER_WAIT_MS), &ledger);

	for (size_t i = 0; !err && i < ledger.n_members; i++) {
		const struct parties parties = { .seller = own.key, .buyer = buyer_key };
		const char *payer = ledger.members[i].name;

		if (strcmp(payer, ledger.member) != 0)
			err = payments_follow(call, parties, payer, ledger.member, received);
	}
	return err;
}
