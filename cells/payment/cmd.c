/* cell payment: the payments of programs, and their accounts. See cell-payment(1). */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/hold_command.h>

struct options {
	const char *state, *reference, *webhook_secret;
	struct opts_list cells;
	uint64_t limit;
	bool in_trouble, is_corrected, no_search, recovers;
};

#define AT(member) offsetof(struct options, member)
#define ACCOUNT    "ACCOUNT", .help = "the `key` of payment::stripe"
#define KEYS                                                                                      \
	"id account program reference state amount currency captured refunded is_test in_ledger " \
	"provider_id created_us decline_code message refunds error alert is_unclaimed "           \
	"refund_pending refund_failed dispute charged_back has_no_order is_corrected "            \
	"has_new_dispute has_new_loss"

static const struct opts_argument id_argument[] = {
	{ "ID", .help = "of a payment, as `cell payment list` shows it" },
	{ 0 },
};
static const struct opts_argument account_argument[] = { { ACCOUNT }, { 0 } };
static const struct opts_argument stripe_arguments[] = {
	{ ACCOUNT },
	{ "URL", .help = "https://api.stripe.com" },
	{ 0 },
};
static const struct opts_argument grant_arguments[] = {
	{ ACCOUNT },
	{ "CELL", .help = "the cell that may use it", .words = OPTS_CELL },
	{ 0 },
};
static const struct opts_option list_options[] = {
	{ 's', "state", OPTS_TEXT, AT(state), .value = "STATE",
	  .choices = "unknown|needs_action|authorized|succeeded|refunded|declined|cancelled",
	  .help = "payments in this state" },
	{ 0, "reference", OPTS_TEXT, AT(reference), .value = "TEXT",
	  .help = "payments with this reference" },
	{ 0, "trouble", OPTS_FLAG, AT(in_trouble), .help = "payments that health reports" },
	{ 0, "corrected", OPTS_FLAG, AT(is_corrected),
	  .help = "payments that a reconciliation has corrected" },
	{ 'n', "limit", OPTS_NUMBER, AT(limit), .value = "N", .min = 1, .max = 10000,
	  .help = "at most so many payments (100)" },
	{ 0 },
};
static const struct opts_option reconcile_options[] = {
	{ 0, "recover", OPTS_FLAG, AT(recovers),
	  .help = "add the charges of Cell that only Stripe has" },
	{ 0 },
};
static const struct opts_option stripe_options[] = {
	{ 0, "cell", OPTS_LIST, AT(cells), .value = "CELL", .words = OPTS_CELL,
	  .help = "this cell may use the account" },
	{ 0, "webhook-secret", OPTS_TEXT, AT(webhook_secret), .value = "NAME",
	  .help = "the secret that signs webhooks" },
	{ 0, "no-search", OPTS_FLAG, AT(no_search),
	  .help = "do not search for charges that a restore has lost" },
	{ 0 },
};

static const struct opts_command actions[] = {
	[PAYMENT_ACTION_CHECK] = { .name = "check",
				   .summary = "ask Stripe about a payment now",
				   .arguments = id_argument },
	[PAYMENT_ACTION_REFUND] = { .name = "refund",
				    .summary =
					    "give back or cancel what is left of a payment",
				    .arguments = id_argument },
	[PAYMENT_ACTION_DISMISS] = { .name = "dismiss",
				     .summary = "end health's report of a payment",
				     .arguments = id_argument },
	[PAYMENT_ACTION_ABANDON] = { .name = "abandon",
				     .summary = "stop asking Stripe about a payment",
				     .arguments = id_argument },
	[PAYMENT_ACTION_APPROVE] = { .name = "approve",
				     .summary = "confirm a test payment as its customer",
				     .arguments = id_argument },
	[PAYMENT_ACTION_DECLINE] = { .name = "decline",
				     .summary = "refuse a test payment as its customer",
				     .arguments = id_argument },
};
static const struct opts_command list_verb = {
	.name = "list",
	.summary = "list payments, the newest first",
	.options = list_options,
};
static const struct opts_command reconcile_verb = {
	.name = "reconcile",
	.summary = "compare all payments with Stripe, and correct them",
	.options = reconcile_options,
};
static const struct opts_command accounts_verb = {
	.name = "accounts",
	.summary = "list the accounts of the mesh",
};
static const struct opts_command stripe_verb = {
	.name = "stripe",
	.summary = "send an account's payments to Stripe",
	.options = stripe_options,
	.arguments = stripe_arguments,
};
static const struct opts_command ledger_verb = {
	.name = "ledger",
	.summary = "keep an account's payments in the test ledger",
	.arguments = account_argument,
};
static const struct opts_command grant_verb = {
	.name = "grant",
	.summary = "let one more cell use an account",
	.arguments = grant_arguments,
};
static const struct opts_command allow_verb = {
	.name = "allow",
	.summary = "let this node reach the accounts' hosts",
};

static const struct opts_command table = {
	.name = "cell payment",
	.summary = "list the payments of programs, and set up Stripe",
	.text = "Programs make them with payment-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell payment", "list the payments" },
			{ "cell payment list --trouble", "those that need a look" },
			{ "cell payment accounts", "see where payments go" },
			{ 0 },
		},
	.commands =
		(const struct opts_command *const[]){
			&list_verb, &actions[PAYMENT_ACTION_CHECK],
			&actions[PAYMENT_ACTION_REFUND], &actions[PAYMENT_ACTION_DISMISS],
			&actions[PAYMENT_ACTION_ABANDON], &actions[PAYMENT_ACTION_APPROVE],
			&actions[PAYMENT_ACTION_DECLINE], &reconcile_verb, &accounts_verb,
			&stripe_verb, &ledger_verb, &grant_verb, &allow_verb, &hold_verb,
			&release_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static void note_put(struct out_table *out, const json_t *row)
{
	const char *note = show_text(row, "decline_code");

	if (show_number(row, "refund_pending"))
		note = "a refund is pending";
	if (show_number(row, "charged_back"))
		note = "its dispute is lost";
	if (strcmp(show_text(row, "dispute"), "open") == 0)
		note = "it is disputed";
	if (json_is_true(json_object_get(row, "is_unclaimed")))
		note = "its caller has not heard of it";
	if (json_is_true(json_object_get(row, "has_no_order")))
		note = "it has no order";
	if (*show_text(row, "alert"))
		note = show_text(row, "alert");
	if (*show_text(row, "error"))
		note = show_text(row, "error");
	out_cell(out, OUT_PLAIN, "%s", *note ? note : "-");
}

static const struct show one = {
	.keys = KEYS,
	.columns = { { .key = "id" },
		     { "created_us", "AGE", .as = SHOW_AGE },
		     { "reference", .may_shrink = true },
		     { .key = "state" },
		     { .key = "amount" },
		     { .key = "currency" },
		     { "refunded", .none = "-" },
		     { "is_test", .title = "TEST" },
		     { "error", "NOTE", .may_shrink = true, .put = note_put } },
};

static int list(struct command *command, const struct options *options)
{
	struct payment_query query = { .reference = options->reference,
				       .in_trouble = options->in_trouble,
				       .is_corrected = options->is_corrected,
				       .limit = (uint32_t)options->limit };
	struct payment_listing listing;
	struct show many = one;
	int err;

	for (enum payment_state state = PAYMENT_STATE_UNKNOWN;
	     state <= PAYMENT_STATE_CANCELLED; state++)
		if (options->state && strcmp(options->state, state_name(state)) == 0)
			query.state = state;
	many.rows = "payments";
	many.keys = "payments(" KEYS ") more";
	many.none = "there is no such payment";
	err = payment_admin_list(command_call(command), &query, &listing);
	if (err)
		return err;
	if (query.is_corrected && listing.n_payments && !listing.payments->is_corrected)
		return command_fail(command, CELL_FAILED_PRECONDITION, EARLIER_RELEASE);
	err = show_reply(command, &payment_listing_type, &listing, &many);
	if (!err && listing.more && !command->is_json)
		command_note(command, "there are more; raise --limit");
	return err;
}

/* The owner's refund is the last one. */
static bool has_failed_refund(const struct payment_record *record)
{
	return record->n_refunds &&
	       record->refunds[record->n_refunds - 1].progress == PAYMENT_PROGRESS_FAILED;
}

static int change(struct command *command, enum payment_action action)
{
	const struct payment_order order = { .id = command_arg(command, 0),
					     .action = action };
	struct payment_record record;
	const int err = payment_admin_change(cell_within_ms(command_call(command), WAIT_MS),
					     &order, &record);

	/* The report of missed events has the program's name. */
	if (err == CELL_NOT_FOUND && action == PAYMENT_ACTION_DISMISS)
		return payment_admin_dismiss_gap(command_call(command), &order);
	if (err)
		return err;
	if (*record.error)
		return command_fail(command, CELL_UNAVAILABLE,
				    "the outcome is not known yet: %s", record.error);
	if (action == PAYMENT_ACTION_REFUND && *record.alert && has_failed_refund(&record))
		return command_fail(command, CELL_FAILED_PRECONDITION, "%s", record.alert);
	return show_reply(command, &payment_record_type, &record, &one);
}

static int stripe_set(struct command *command, const struct options *options)
{
	const struct payment_account account = {
		.name = command_arg(command, 0),
		.url = command_arg(command, 1),
		.n_cells = options->cells.n,
		.cells = options->cells.items,
		.webhook_secret = options->webhook_secret ?: "",
		.no_search = options->no_search,
	};

	/* To the cell it means the test ledger. */
	if (!*account.url)
		return command_fail(command, CELL_INVALID_ARGUMENT, "the URL is empty");
	if (!account.n_cells)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "name each cell that may use the account: --cell shop");
	return cmd_set(command, account);
}

static int act(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;

	for (enum payment_action action = 0; action <= PAYMENT_ACTION_DECLINE; action++)
		if (verb == &actions[action])
			return change(command, action);
	if (verb == &hold_verb || verb == &release_verb)
		return hold_command_run(command, "payment", "", verb == &hold_verb);
	if (verb == &reconcile_verb)
		return cmd_reconcile(command, options->recovers);
	if (verb == &accounts_verb)
		return cmd_accounts(command);
	if (verb == &stripe_verb)
		return stripe_set(command, options);
	if (verb == &ledger_verb)
		return cmd_set(command, (struct payment_account){
						.name = command_arg(command, 0), .url = "" });
	if (verb == &grant_verb)
		return cmd_grant(command, command_arg(command, 0), command_arg(command, 1));
	if (verb == &allow_verb)
		return cmd_allow(command);
	return list(command, options);
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(
		&command,
		"payment.stripe payment.ledger payment.grant "
		"payment.refund payment.dismiss payment.abandon payment.hold payment.release",
		argv);
	return command_end(&command, act(&command, &options));
}
