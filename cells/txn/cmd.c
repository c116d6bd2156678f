/* cell txn: transactions over several cells. See cell-txn(1). */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include <cell/cell.h>
#include <cell/internal/show.h>

#include "txn.cell.h"

#define ID_BYTES  16
#define ID_DIGITS (2 * ID_BYTES)
#define KEYS      "txn state owner waiting age_ms"

static const struct opts_argument id_argument[] = {
	{ "ID", .help = "the transaction's id, or its first digits" },
	{ 0 },
};

static const struct opts_command list_table = {
	.name = "list",
	.summary = "show open transactions, and decisions that a participant has not "
		   "confirmed",
};
static const struct opts_command one_table = {
	.name = "show",
	.summary = "show one transaction",
	.arguments = id_argument,
};
static const struct opts_command abort_table = {
	.name = "abort",
	.summary = "abort a transaction that is not decided",
	.arguments = id_argument,
};
static const struct opts_command *const commands[] = { &list_table, &one_table, &abort_table,
						       NULL };

static const struct opts_example examples[] = {
	{ "cell txn list", "is anything in doubt?" },
	{ "cell txn show 5f02", "show the participants that it waits for" },
	{ "cell txn abort 5f02", "unlock its rows" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell txn",
	.summary = "show and abort transactions that span several cells",
	.text = "The cell txn decides transactions over more than one cell; a decision to commit "
		"is kept until every participant knows it.",
	.examples = examples,
	.commands = commands,
	.has_json = true,
};

static const char *state_name(enum txn_state state)
{
	switch (state) {
	case TXN_STATE_PENDING: return "pending";
	case TXN_STATE_COMMITTED: return "committed";
	default: return "aborted";
	}
}

static const char *id_text(const struct txn_transaction *it, char out[static ID_DIGITS + 1])
{
	return sodium_bin2hex(out, ID_DIGITS + 1, it->txn,
			      it->n_txn == ID_BYTES ? ID_BYTES : 0);
}

static void waiting_text(const struct txn_transaction *it, char *out, size_t size)
{
	out[0] = '\0';
	for (size_t i = 0; i < it->n_waiting; i++)
		(void)snprintf(out + strlen(out), size - strlen(out), "%s%s", i ? ", " : "",
			       it->waiting[i]);
}

/* ---- list ---------------------------------------------------------------------------------
 */

static void state_put(struct out_table *rows, const json_t *row)
{
	const char *state = show_text(row, "state");

	out_cell(rows, strcmp(state, "committed") == 0 ? OUT_WARN : OUT_PLAIN, "%s", state);
}

static const struct show listing = {
	.rows = "transactions",
	.keys = "transactions(" KEYS ") committed aborted",
	.columns = { { .key = "txn" },
		     { "state", .put = state_put },
		     { "owner", .may_shrink = true },
		     { .key = "age_ms" },
		     { "waiting", "WAITS FOR", .none = "", .may_shrink = true } },
};

static int list(struct command *command)
{
	struct txn_listed all;
	int err = txn_list(command_call(command), &(struct txn_list_request){ 0 }, &all);

	err = err ? err : show_reply(command, &txn_listed_type, &all, &listing);
	if (err || command->is_json)
		return err;
	command_note(command,
		     "%zu under way; since it started %" PRIu64 " committed, %" PRIu64
		     " aborted",
		     all.n_transactions, all.committed, all.aborted);
	return 0;
}

/* ---- show, abort --------------------------------------------------------------------------
 */

/* The one whose id begins as the argument says. */
static int find(struct command *command, struct txn_transaction *ret)
{
	const char *wanted = command_arg(command, 0);
	struct txn_listed all;
	char id[ID_DIGITS + 1];
	size_t n = 0;
	int err;

	if (!*wanted || strlen(wanted) > ID_DIGITS ||
	    strspn(wanted, "0123456789abcdef") != strlen(wanted))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not an id: up to %d digits of 0-9a-f", wanted,
				    ID_DIGITS);
	err = txn_list(command_call(command), &(struct txn_list_request){ 0 }, &all);
	for (size_t i = 0; !err && i < all.n_transactions; i++)
		if (strncmp(id_text(&all.transactions[i], id), wanted, strlen(wanted)) == 0) {
			*ret = all.transactions[i];
			n++;
		}
	if (err)
		return err;
	if (n > 1)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%zu transactions begin with '%s': give more digits", n,
				    wanted);
	return n ? 0
		 : command_fail(command, CELL_NOT_FOUND,
				"no transaction '%s' is under way: it was aborted, all "
				"participants have committed it, or another node began it",
				wanted);
}

static int show(struct command *command)
{
	char id[ID_DIGITS + 1], age[OUT_NUMBER_SIZE], waiting[2400];
	struct txn_transaction it;
	int err = find(command, &it);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&txn_transaction_type, &it, KEYS));
	waiting_text(&it, waiting, sizeof waiting);
	printf("txn      %s\nstate    %s\nowner    %s\nage      %s\n%s  %s\n",
	       id_text(&it, id), state_name(it.state),
	       *it.owner ? it.owner : "a program outside of any cell",
	       out_duration(age, it.age_ms * 1000000),
	       it.state == TXN_STATE_COMMITTED ? "to tell" : "cells  ", waiting);
	return 0;
}

static int give_up(struct command *command)
{
	struct txn_transaction it;
	struct txn_aborted nothing;
	char id[ID_DIGITS + 1];
	int err = find(command, &it);

	if (!err)
		err = txn_abort(command_call(command),
				&(struct txn_abort_request){ .n_txn = it.n_txn,
							     .txn = it.txn },
				&nothing);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_pack("{s:s}", "aborted", id_text(&it, id)));
	command_note(command, "%s is aborted", id_text(&it, id));
	return 0;
}

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	if (command.opts.command == &one_table)
		return command_end(&command, show(&command));
	if (command.opts.command == &abort_table)
		return command_end(&command, give_up(&command));
	return command_end(&command, list(&command));
}
