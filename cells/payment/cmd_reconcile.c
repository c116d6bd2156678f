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

int cmd_reconcile(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct payment_positions positions;
	uint64_t n_recovered = 0;
	int err = payment_admin_reconcile(cell_within_ms(call, WAIT_MS));

	if (err == CELL_UNIMPLEMENTED)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the cell payment is of an earlier release; first run: cell retire payment");
	if (!err)
		err = positions_await(call, &positions);
	if (err)
		return err;
	for (size_t i = 0; i < positions.n_accounts; i++) {
		const struct payment_position *it = &positions.accounts[i];

		if (it->list != PAYMENT_LIST_EVENTS)
			return command_fail(
				command, CELL_UNAVAILABLE,
				"%s is not compared yet, and the cell goes on: %s",
				it->account, it->error);
		n_recovered += it->recovered;
	}
	err = show_reply(command, &payment_positions_type, &positions, &listing);
	if (!err && n_recovered)
		command_note(
			command,
			"for the charges that have no order, see: cell payment list --trouble");
	return err;
}
