/* cell bft: a ledger among meshes. See cell-bft(1). */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>

static const struct opts_option listen_options[] = {
	{ 0, "listen", OPTS_TEXT, offsetof(struct options, listen), .value = "HOST:PORT",
	  .help = "listen here instead, as behind NAT" },
	{ 0 },
};
static const struct opts_option found_options[] = {
	{ 0, "credits", OPTS_NUMBER, offsetof(struct options, credits), .value = "N",
	  .help = "the credits of each new member (0)" },
	{ 0, "heartbeat", OPTS_DURATION, offsetof(struct options, heartbeat_ns),
	  .value = "TIME", .help = "the time between empty blocks (10s)" },
	{ 0, "successor", OPTS_FLAG, offsetof(struct options, is_successor),
	  .help = "begin with the state of this node's ledger" },
	{ 0 },
};
static const struct opts_option join_options[] = {
	{ 0, "confirmed", OPTS_FLAG, offsetof(struct options, is_confirmed),
	  .help = "each other member has confirmed the charter's id" },
	{ 0 },
};
static const struct opts_option put_options[] = {
	{ 0, "if-version", OPTS_NUMBER, offsetof(struct options, version), .value = "N",
	  .help = "only if the row has this version; 0: it is new", .max = INT64_MAX },
	{ 0 },
};
static const struct opts_option read_options[] = {
	{ 0, "stale", OPTS_FLAG, offsetof(struct options, stale),
	  .help = "read this mesh's copy at once; it may be behind" },
	{ 0 },
};

static const struct opts_argument init_arguments[] = {
	{ "NAME", .help = "this mesh's name in the ledger" },
	{ "HOST:PORT", .help = "where the other validators reach this node" },
	{ 0 },
};
static const struct opts_argument found_arguments[] = {
	{ "LEDGER", .help = "its name" },
	{ "CARD", .help = "a file from `cell bft init`", .words = OPTS_FILE,
	  .repeats = true },
	{ 0 },
};
static const struct opts_argument charter_arguments[] = {
	{ "CHARTER", .help = "a file from `cell bft found`", .words = OPTS_FILE },
	{ 0 },
};
static const struct opts_argument takeover_arguments[] = {
	{ "HOST:PORT", .help = "where the other validators reach this node" },
	{ 0 },
};
static const struct opts_argument put_arguments[] = {
	{ "KEY", .help = "the row's key" },
	{ "VALUE", .help = "- reads it from stdin" },
	{ 0 },
};
static const struct opts_argument get_arguments[] = {
	{ "KEY", .help = "the row's key" },
	{ 0 },
};
static const struct opts_argument list_arguments[] = {
	{ "PREFIX", .help = "only keys that begin so", .is_optional = true },
	{ 0 },
};
static const struct opts_argument grant_arguments[] = {
	{ "RIGHT", .help = "put or transfer" },
	{ "CELL", .help = "a cell of this mesh" },
	{ 0 },
};
static const struct opts_argument transfer_arguments[] = {
	{ "MEMBER", .help = "the payee" },
	{ "AMOUNT", .help = "whole credits" },
	{ "REFERENCE", .help = "your name for the payment; each pays once" },
	{ 0 },
};
static const struct opts_argument payment_arguments[] = {
	{ "MEMBER", .help = "the payer" },
	{ "REFERENCE", .help = "its name for the payment" },
	{ 0 },
};

static const struct verb {
	verb_fn *run;
	struct opts_command opts;
} verbs[] = {
	{ cmd_status, { .name = "status", .summary = "show the ledger and its members" } },
	{ cmd_init,
	  { .name = "init",
	    .summary = "make this node's keys, and print its card",
	    .options = listen_options,
	    .arguments = init_arguments } },
	{ cmd_found,
	  { .name = "found",
	    .summary = "print the charter of a new ledger",
	    .options = found_options,
	    .arguments = found_arguments } },
	{ cmd_inspect,
	  { .name = "inspect",
	    .summary = "show the id and the members of a charter",
	    .arguments = charter_arguments } },
	{ cmd_join,
	  { .name = "join",
	    .summary = "run this mesh's validator on this node",
	    .options = join_options,
	    .arguments = charter_arguments } },
	{ cmd_put,
	  { .name = "put",
	    .summary = "write a row",
	    .options = put_options,
	    .arguments = put_arguments } },
	{ cmd_get,
	  { .name = "get",
	    .summary = "print a row's value",
	    .options = read_options,
	    .arguments = get_arguments } },
	{ cmd_list,
	  { .name = "list",
	    .summary = "list the rows",
	    .options = read_options,
	    .arguments = list_arguments } },
	{ cmd_transfer,
	  { .name = "transfer",
	    .summary = "pay credits to a member",
	    .arguments = transfer_arguments } },
	{ cmd_payment,
	  { .name = "payment",
	    .summary = "show a transfer",
	    .options = read_options,
	    .arguments = payment_arguments } },
	{ cmd_grant,
	  { .name = "grant",
	    .summary = "let a cell write rows, or spend credits",
	    .arguments = grant_arguments } },
	{ cmd_revoke,
	  { .name = "revoke", .summary = "end a grant", .arguments = grant_arguments } },
	{ cmd_takeover,
	  { .name = "takeover",
	    .summary = "make this node the mesh's validator",
	    .options = listen_options,
	    .arguments = takeover_arguments } },
	{ cmd_leave,
	  { .name = "leave", .summary = "stop this node's validator; its files stay" } },
};

#define N_VERBS (sizeof verbs / sizeof *verbs)

static const struct opts_command *commands[N_VERBS + 1];

static const struct opts_example examples[] = {
	{ "cell bft", "show the ledger" },
	{ "cell bft put acme/price 5", "write a row" },
	{ "cell bft transfer bolt 30 invoice-7", "pay 30 credits, once" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell bft",
	.summary = "found, join and use a ledger among meshes",
	.text = "cell-bft(7) shows how to begin.",
	.examples = examples,
	.commands = commands,
	.stands_alone = true,
	.has_json = true,
};

int main(int argc, char **argv)
{
	struct options options = { .heartbeat_ns = 10000000000, .version = UINT64_MAX };
	verb_fn *run = cmd_status;
	struct command command;

	for (size_t i = 0; i < N_VERBS; i++)
		commands[i] = &verbs[i].opts;
	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	for (size_t i = 0; i < N_VERBS; i++)
		if (command.opts.command == commands[i])
			run = verbs[i].run;
	command_audit(&command,
		      "bft.init bft.join bft.put bft.transfer bft.grant bft.revoke "
		      "bft.takeover bft.leave",
		      argv);
	return command_end(&command, run(&command, &options));
}
