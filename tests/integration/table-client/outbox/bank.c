/* The sender: each transfer takes an account's next turn, and tells the ledger. */
#include <cell/cell.h>
#include <cell/outbox.h>
#include <string.h>

[[cell::service("bank"), cell::remote(ledger = "ledger")]];

struct [[db::table]] account {
	[[db::key]] uint64_t id;
	uint64_t turn;
};

struct [[cell::message]] order {
	uint64_t account;
	int64_t cents;
	bool fails, joins, waits;
	const char *to;
};

static int tell(struct cell_call *call, const struct order *in, const struct ledger_entry *entry)
{
	static struct cell_ref ledger = CELL_REF("ledger");
	static const struct cell_method all = { .full_name = "cell.ledger.v1.Ledger/CreditAll",
						.in = &cell_ledger_entries_type };
	struct cell_call *later = cell_after_commit(*in->to ? cell_to(call, in->to, 0) : call);
	struct ledger_credit_future future;
	struct ledger_total none;

	if (in->joins)
		return cell_after_commit_joined(call, &ledger, &all,
						&(struct ledger_entries){ 1, entry });
	if (!in->waits)
		return ledger_credit(later, entry, &none);
	future = ledger_credit_start(later, entry);
	return ledger_credit_wait(&future, &none);
}

[[cell::handler, db::idempotent, db::atomic]]
static int transfer(struct cell_call *call, const struct order *in)
{
	struct account account = { .id = in->account };
	int err = account_get(call, in->account, &account);

	if (err && err != CELL_NOT_FOUND)
		return err;
	account.turn++;
	err = account_put(call, &account);
	if (!err)
		err = tell(call, in, &(struct ledger_entry){ account.id, account.turn, in->cents });
	return !err && in->fails ? cell_refuse(call, CELL_OUT_OF_RANGE, "no cover") : err;
}
