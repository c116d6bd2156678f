/* cell payment reconcile. The cell does the work, and goes on if the command ends. */
#include "cmd.h"

#include <cell/cell.h>

#define POLL_MS 200

static const struct show listing = {
	.rows = "accounts",
	.keys = "accounts(account compared corrected recovered)",
	.columns = { { .key = "account" },
		     { .key = "compared" },
		     { .key = "corrected" },
		     { .key = "recovered" } },
	.none = "no account uses Stripe",
};

/* One account's failure ends the wait only when the others have ended. */
static bool is_running(const struct payment_positions *positions)
{
	for (size_t i = 0; i < positions->n_accounts; i++)
		if (positions->accounts[i].list != PAYMENT_LIST_EVENTS &&
		    !*positions->accounts[i].error)
			return true;
	return false;
}

static int positions_await(struct cell_call *call, struct payment_positions *positions)
{
	const struct cell_arena_mark mark = cell_mark(call);

	for (;;) {
		int err = payment_admin_list_positions(cell_within_ms(call, WAIT_MS),
						       positions);

		if (err || !is_running(positions))
			return err;
		cell_rewind(call, mark);
		err = cell_sleep_ms(call, POLL_MS);
		if (err)
			return err;
	}
}

static void next_steps_tell(struct command *command, const struct payment_position *it)
{
	if (it->corrected)
		command_note(
			command,
			"%s: for the orders to check, see: cell payment list --corrected",
			it->account);
	if (it->recovered)
		command_note(
			command,
			"%s: for the charges that have no order, see: cell payment list --trouble",
			it->account);
	if (it->foreign)
		command_note(
			command,
			"%s: Stripe has charges of Cell that this mesh lacks; if no other mesh uses the account, run: cell payment reconcile --recover",
			it->account);
}

static int result_check(struct command *command, const struct payment_position *it)
{
	if (it->list != PAYMENT_LIST_EVENTS)
		return command_fail(command, CELL_UNAVAILABLE,
				    "%s is not compared yet, and the cell goes on: %s",
				    it->account, it->error);
	if (it->has_failed)
		return command_fail(
			command, CELL_UNAVAILABLE,
			"a payment of %s is not compared yet, and the cell goes on; see: cell payment list --trouble",
			it->account);
	if (it->missing)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"Stripe lacks payments of %s; see: cell payment list --trouble",
			it->account);
	return 0;
}

int cmd_reconcile(struct command *command, bool recovers)
{
	const struct payment_reconciliation request = { .recovers = recovers };
	struct cell_call *call = command_call(command);
	struct payment_positions positions;
	int err = payment_admin_reconcile(cell_within_ms(call, WAIT_MS), &request);

	if (err == CELL_UNIMPLEMENTED)
		return command_fail(command, CELL_FAILED_PRECONDITION, EARLIER_RELEASE);
	if (!err)
		err = positions_await(call, &positions);
	if (err)
		return err;
	for (size_t i = 0; !err && i < positions.n_accounts; i++)
		err = result_check(command, &positions.accounts[i]);
	if (!err)
		err = show_reply(command, &payment_positions_type, &positions, &listing);
	for (size_t i = 0; i < positions.n_accounts; i++)
		next_steps_tell(command, &positions.accounts[i]);
	return err;
}
