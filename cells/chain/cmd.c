/* cell chain: accounts, contracts and transactions. See cell-chain(1). */
#include "cmd.h"

#include "amount.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/hold_command.h>
#include <cell/internal/manifest.h>
#include <cell/internal/override.h>
#include <cell/internal/text.h>

struct options {
	const char *state, *reference, *limit, *max_fee, *url_secret, *token_limit, *topic;
	uint64_t n_rows, chain_id, confirmations, raise_after_ns, poll_ns, from_block;
	struct opts_list cells;
	bool has_alert, is_forced;
};

#define AT(member) offsetof(struct options, member)
#define ACCOUNT    "ACCOUNT", .help = "the name of the secret with its key"
#define CONTRACT   "CONTRACT", .help = "its name in chain::contract"
#define NO_BLOCK   UINT64_MAX

static const struct opts_argument account_argument[] = { { ACCOUNT }, { 0 } };
static const struct opts_argument account_arguments[] = {
	{ ACCOUNT },
	{ "URL", .help = "of the JSON-RPC server, without a path", .is_optional = true },
	{ 0 },
};
static const struct opts_argument contract_arguments[] = {
	{ ACCOUNT },
	{ CONTRACT },
	{ "ADDRESS", .help = "0x and 40 digits", .is_optional = true },
	{ 0 },
};
static const struct opts_argument cell_arguments[] = {
	{ ACCOUNT },
	{ "CELL", .help = "the cell of a program", .words = OPTS_CELL },
	{ 0 },
};
static const struct opts_argument cancel_arguments[] = {
	{ ACCOUNT },
	{ "REFERENCE", .help = "as `cell chain list` shows it" },
	{ 0 },
};
static const struct opts_argument remove_arguments[] = {
	{ ACCOUNT },
	{ CONTRACT, .is_optional = true },
	{ 0 },
};

/* In the order of enum chain_state. */
static const char *const state_names[] = { "",         "queued",  "pending",    "confirmed",
					   "reverted", "refused", "over_limit", "cancelled" };

static const struct opts_option list_options[] = {
	{ 's', "state", OPTS_TEXT, AT(state), .value = "STATE",
	  .choices = "queued|pending|confirmed|reverted|refused|over_limit|cancelled",
	  .help = "transactions in this state" },
	{ 0, "reference", OPTS_TEXT, AT(reference), .value = "TEXT",
	  .help = "transactions with this reference" },
	{ 0, "trouble", OPTS_FLAG, AT(has_alert), .help = "failures that health reports" },
	{ 'n', "limit", OPTS_NUMBER, AT(n_rows), .value = "N", .min = 1, .max = 10000,
	  .help = "at most so many transactions (100)" },
	{ 0 },
};
static const struct opts_option account_options[] = {
	{ 0, "chain-id", OPTS_NUMBER, AT(chain_id), .value = "N", .min = 1,
	  .help = "the chain that the server must have" },
	{ 0, "limit", OPTS_TEXT, AT(limit), .value = "AMOUNT",
	  .help = "coins and fees in 24 hours; tokens do not count" },
	{ 0, "cell", OPTS_LIST, AT(cells), .value = "CELL", .words = OPTS_CELL,
	  .help = "this cell may use the account" },
	{ 0, "confirmations", OPTS_NUMBER, AT(confirmations), .value = "N", .min = 1,
	  .max = 100000, .help = "blocks until an outcome counts (12)" },
	{ 0, "max-fee", OPTS_TEXT, AT(max_fee), .value = "AMOUNT",
	  .help = "for one unit of gas (200gwei)" },
	{ 0, "raise-after", OPTS_DURATION, AT(raise_after_ns), .value = "TIME",
	  .help = "raise a stuck fee after this time (1m)" },
	{ 0, "poll", OPTS_DURATION, AT(poll_ns), .value = "TIME",
	  .help = "between two looks at the chain (4s)" },
	{ 0, "url-secret", OPTS_TEXT, AT(url_secret), .value = "NAME",
	  .help = "the secret with the URL's path" },
	{ 0 },
};
static const struct opts_option contract_options[] = {
	{ 0, "token-limit", OPTS_TEXT, AT(token_limit), .value = "AMOUNT",
	  .help = "smallest units in 24 hours, or none" },
	{ 0, "topic", OPTS_TEXT, AT(topic), .value = "NAME",
	  .help = "publish its confirmed events there" },
	{ 0, "from-block", OPTS_NUMBER, AT(from_block), .value = "N", .max = INT64_MAX,
	  .help = "the first block of those (the next one)" },
	{ 0 },
};
static const struct opts_option remove_options[] = {
	{ 0, "force", OPTS_FLAG, AT(is_forced), .help = "also with unfinished transactions" },
	{ 0 },
};

static const struct opts_command actions[] = {
	[CHAIN_ACTION_CANCEL] = { .name = "cancel",
				  .summary = "try to stop a transaction",
				  .arguments = cancel_arguments },
	[CHAIN_ACTION_DISMISS] = { .name = "dismiss",
				   .summary = "end health's reports of failed transactions",
				   .arguments = account_argument },
	[CHAIN_ACTION_GRANT] = { .name = "grant",
				 .summary = "let one more cell use an account",
				 .arguments = cell_arguments },
	[CHAIN_ACTION_RESUME] = { .name = "resume",
				  .summary = "go on after confirmed blocks were replaced",
				  .arguments = account_argument },
	[CHAIN_ACTION_SKIP] = { .name = "skip",
				.summary = "stop the search for a key's older transactions",
				.arguments = account_argument },
	[CHAIN_ACTION_REMOVE] = { .name = "remove",
				  .summary = "forget an account, or one of its contracts",
				  .options = remove_options,
				  .arguments = remove_arguments },
	[CHAIN_ACTION_REVOKE] = { .name = "revoke",
				  .summary = "end a cell's use of an account",
				  .arguments = cell_arguments },
};
static const struct opts_command list_verb = {
	.name = "list",
	.summary = "list transactions, the newest first",
	.options = list_options,
};
static const struct opts_command accounts_verb = {
	.name = "accounts",
	.summary = "list the accounts of the mesh",
};
static const struct opts_command contracts_verb = {
	.name = "contracts",
	.summary = "list their contracts",
};
static const struct opts_command account_verb = {
	.name = "account",
	.summary = "set up an account, or change it",
	.text = "A new one needs URL, --chain-id and --limit. First store its key:\n  cell secret set ACCOUNT --cell chain",
	.options = account_options,
	.arguments = account_arguments,
};
static const struct opts_command contract_verb = {
	.name = "contract",
	.summary = "set up a contract, or change it",
	.text = "Without --token-limit, programs can only read it.",
	.options = contract_options,
	.arguments = contract_arguments,
};
static const struct opts_command allow_verb = {
	.name = "allow",
	.summary = "let this node reach the accounts' servers",
};

static const struct opts_command table = {
	.name = "cell chain",
	.summary = "set up Ethereum accounts, and list their transactions",
	.text = "Programs call contracts with chain-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell chain", "list the transactions" },
			{ "cell chain accounts", "see how much each account has spent" },
			{ 0 },
		},
	.commands =
		(const struct opts_command *const[]){
			&list_verb, &accounts_verb, &contracts_verb, &account_verb,
			&contract_verb, &actions[CHAIN_ACTION_GRANT],
			&actions[CHAIN_ACTION_REVOKE], &allow_verb,
			&actions[CHAIN_ACTION_CANCEL], &actions[CHAIN_ACTION_DISMISS],
			&actions[CHAIN_ACTION_RESUME], &actions[CHAIN_ACTION_SKIP],
			&actions[CHAIN_ACTION_REMOVE], &hold_verb, &release_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static int list(struct command *command, const struct options *options)
{
	struct chain_query query = { .reference = options->reference,
				     .has_alert = options->has_alert,
				     .limit = (uint32_t)options->n_rows };

	for (enum chain_state state = CHAIN_STATE_QUEUED; state <= CHAIN_STATE_CANCELLED;
	     state++)
		if (options->state && strcmp(options->state, state_names[state]) == 0)
			query.state = state;
	return cmd_list(command, &query);
}

static const char *url_of(struct command *command)
{
	const char *url = command_arg(command, 1) ?: "";

	if (len_before(url, "/"))
		return command_text(command, "%.*s", (int)len_before(url, "/"), url);
	return url;
}

/* A bare "1" is more likely meant as a coin than as a wei. */
static bool coins_parse(const char *text, struct cell_uint256 *ret_wei)
{
	return amount_parse(text, ret_wei) &&
	       (strchr(text, 'e') || cell_uint256_is_zero(*ret_wei));
}

static int account_set(struct command *command, const struct options *options)
{
	struct chain_account account = {
		.name = command_arg(command, 0),
		.url = url_of(command),
		.url_secret = options->url_secret,
		.chain_id = options->chain_id,
		.limit = options->limit,
		.confirmations = options->confirmations,
		.raise_after_ms = options->raise_after_ns / 1000000,
		.poll_ms = options->poll_ns / 1000000,
		.n_cells = options->cells.n,
		.cells = options->cells.items,
	};
	struct cell_uint256 wei;

	if (options->limit && !coins_parse(options->limit, &wei))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "write --limit with a unit, such as 0.5ether");
	if (options->max_fee &&
	    (!coins_parse(options->max_fee, &wei) ||
	     cell_uint256_to_u64(wei, &account.max_fee) < 0 || !account.max_fee))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "write --max-fee for one unit of gas, such as 200gwei");
	if (options->url_secret && !*account.url)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--url-secret needs the URL");
	return cmd_set(command, &account);
}

static int contract_set(struct command *command, const struct options *options)
{
	const struct chain_contract_change change = {
		.account = command_arg(command, 0),
		.name = command_arg(command, 1),
		.address = command_arg(command, 2),
		.token_limit = options->token_limit,
		.topic = options->topic,
		.has_from_block = options->from_block != NO_BLOCK,
		.from_block = options->from_block,
	};

	return chain_admin_set_contract(cell_within_ms(command_call(command), WAIT_MS),
					&change)
		       ?: cmd_contracts(command);
}

static int change(struct command *command, enum chain_action action,
		  const struct options *options)
{
	const struct chain_order order = { .action = action,
					   .account = command_arg(command, 0),
					   .subject = command_arg(command, 1),
					   .is_forced = options->is_forced };
	int err;

	/* An unset variable of a script must not remove the whole account. */
	if (order.subject && !*order.subject)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the last argument is empty");
	err = chain_admin_change(cell_within_ms(command_call(command), WAIT_MS), &order);
	if (err)
		return err;
	if (action == CHAIN_ACTION_CANCEL)
		return cmd_list(command, &(struct chain_query){ .reference = order.subject });
	if (action == CHAIN_ACTION_REMOVE) {
		err = cmd_allow(command, "");
		if (err)
			return err;
		override_share(command, "chain", false);
	}
	return cmd_accounts(command);
}

/* Keys that are typed in the wrong place must not get into the audit trail. */
static int secrecy_check(struct command *command, const struct options *options)
{
	const char *account = command_arg(command, 0);

	if ((account && !cell_name_is_valid(account)) ||
	    (options->url_secret && !cell_name_is_valid(options->url_secret)))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"give the name of a secret, such as treasury, and not its value");
	if (command->opts.command == &account_verb && command_arg(command, 1))
		return cmd_check_url(command, url_of(command));
	return 0;
}

static int act(struct command *command, const struct options *options, char **argv)
{
	const struct opts_command *verb = command->opts.command;

	command_audit(
		command,
		"chain.account chain.contract chain.grant chain.revoke chain.allow chain.cancel "
		"chain.dismiss chain.resume chain.skip chain.remove chain.hold chain.release",
		argv);
	for (enum chain_action action = CHAIN_ACTION_CANCEL; action <= CHAIN_ACTION_REVOKE;
	     action++)
		if (verb == &actions[action])
			return change(command, action, options);
	if (verb == &hold_verb || verb == &release_verb)
		return hold_command_run(command, "chain", "", verb == &hold_verb);
	if (verb == &accounts_verb)
		return cmd_accounts(command);
	if (verb == &contracts_verb)
		return cmd_contracts(command);
	if (verb == &account_verb)
		return account_set(command, options);
	if (verb == &contract_verb)
		return contract_set(command, options);
	if (verb == &allow_verb)
		return cmd_allow(command, "") ?: override_resume(command, "chain") ?: cmd_accounts(command);
	return list(command, options);
}

int main(int argc, char **argv)
{
	struct options options = { .from_block = NO_BLOCK };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	return command_end(&command, secrecy_check(&command, &options)
					     ?: act(&command, &options, argv));
}
