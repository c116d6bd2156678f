/* cell market: offers, receipts and statements. See cell-market(1). */
#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/hold_command.h>
#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <inttypes.h>
#include <market_admin.cell.h>
#include <market_storage.cell.h>

/* For verbs that make many calls to other meshes. Each of those has its own deadline. */
#define LONG_WAIT_MS (UINT64_C(3600) * 1000)

struct options {
	uint64_t limit;
	bool has_no_limit;
	uint64_t credits;          /* UINT64_MAX: not given */
	struct market_space space; /* UINT64_MAX: not given */
};

#define MESH "MESH", .help = "a name of `cell mesh list`, or a key"

static const struct opts_argument one_mesh[] = { { MESH }, { 0 } };
static const struct opts_argument any_mesh[] = { { MESH, .is_optional = true }, { 0 } };

static const struct opts_command offers_verb = {
	.name = "offers",
	.summary = "list the offers of this node",
};
static const struct opts_command find_verb = {
	.name = "find",
	.summary = "ask the accepted meshes for quotes",
	.arguments =
		(const struct opts_argument[]){
			{ "CAPABILITY", .help = "a cell's name, or a tag such as gpu:fast",
			  .is_optional = true },
			{ 0 },
		},
};
static const struct opts_command statement_verb = {
	.name = "statement",
	.summary = "add up the receipts, and compare the sums",
	.arguments = any_mesh,
};
static const struct opts_command receipts_verb = {
	.name = "receipts",
	.summary = "list the receipts with a mesh, the newest first",
	.arguments = one_mesh,
	.options =
		(const struct opts_option[]){
			{ 'n', "limit", OPTS_NUMBER, offsetof(struct options, limit),
			  .value = "N", .min = 1, .max = 10000,
			  .help = "at most so many receipts (100)" },
			{ 0 },
		},
};
static const struct opts_command sync_verb = {
	.name = "sync",
	.summary = "exchange the receipts that one side has lost",
	.arguments = one_mesh,
};
static const struct opts_command prune_verb = {
	.name = "prune",
	.summary = "remove the receipts of this mesh's earlier keys",
	.arguments = one_mesh,
};
static const struct opts_command settle_verb = {
	.name = "settle",
	.summary = "pay a mesh for all purchases, on the ledger",
	.arguments = one_mesh,
};
static const struct opts_command limit_verb = {
	.name = "limit",
	.summary = "set how much a mesh may owe",
	.arguments = one_mesh,
	.options =
		(const struct opts_option[]){
			{ 0, "credits", OPTS_NUMBER, offsetof(struct options, credits),
			  .value = "N", .help = "refuse orders above this debt" },
			{ 0, "none", OPTS_FLAG, offsetof(struct options, has_no_limit),
			  .help = "remove the limit" },
			{ 0 },
		},
};
static const struct opts_command scores_verb = {
	.name = "scores",
	.summary = "count the good and bad answers of each seller",
};
static const struct opts_command forgive_verb = {
	.name = "forgive",
	.summary = "clear the score of a seller",
	.arguments = one_mesh,
};
static const struct opts_command budgets_verb = {
	.name = "budgets",
	.summary = "list the budgets of this mesh's programs",
};
static const struct opts_command refill_verb = {
	.name = "refill",
	.summary = "let a budget be spent again",
	.arguments =
		(const struct opts_argument[]){
			{ "BUDGET", .help = "a name of `cell market budgets`" },
			{ 0 },
		},
};
static const struct opts_command storage_verb = {
	.name = "storage",
	.summary = "show the space that this mesh rents out",
};
static const struct opts_command rent_out_verb = {
	.name = "rent-out",
	.summary = "offer space for the sealed objects of other meshes",
	.options =
		(const struct opts_option[]){
			{ 0, "space", OPTS_SIZE, offsetof(struct options, space.space_bytes),
			  .value = "SIZE",
			  .help = "for all objects together; 0 ends the offer" },
			{ 0, "price", OPTS_NUMBER, offsetof(struct options, space.price),
			  .value = "CREDITS", .help = "for a MiB and a day" },
			{ 0 },
		},
};

static const struct opts_command table = {
	.name = "cell market",
	.summary = "find offers of other meshes, and add up receipts",
	.text = "Programs buy and sell with market-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell market", "list the offers of this node" },
			{ "cell market find gpu", "ask for quotes" },
			{ "cell market statement", "see who owes how much" },
			{ 0 },
		},
	.commands =
		(const struct opts_command *const[]){
			&offers_verb, &find_verb, &statement_verb, &receipts_verb, &sync_verb,
			&prune_verb, &settle_verb, &limit_verb, &scores_verb, &forgive_verb,
			&budgets_verb, &refill_verb, &storage_verb, &rent_out_verb,
			&hold_verb, &release_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static const struct show offers = {
	.rows = "offers",
	.columns = { { "program", .title = "CELL" },
		     { "instance", .title = "ID" },
		     { "method", .may_shrink = true },
		     { "capability", .may_shrink = true },
		     { .key = "price" },
		     { .key = "hours" },
		     { "zone", .none = "UTC" },
		     { .key = "open" } },
	.none = "no running cell of this node has an offer; see market-macros(7)",
};
static const struct show quotes = {
	.rows = "candidates",
	.columns = { { .key = "node" },
		     { "quote.method", "METHOD", .may_shrink = true },
		     { "quote.capability", "CAPABILITY", .may_shrink = true },
		     { "quote.price", .title = "PRICE" },
		     { .key = "rtt_us" } },
	.none = "no accepted mesh offers that now",
};
static const struct show lines = {
	.rows = "meshes",
	.columns = { { .key = "mesh" },
		     { "bought.credits", .title = "BOUGHT" },
		     { "sold.credits", .title = "SOLD" },
		     { "unsigned_credits", .title = "UNSIGNED" },
		     { .key = "paid" },
		     { .key = "received" },
		     { .key = "balance" },
		     { .key = "limit" },
		     { .key = "check" } },
	.none = "this mesh has not bought or sold anything",
};
static const struct show receipts = {
	.rows = "receipts",
	.columns = { { "terms.id", .title = "ID" },
		     { "terms.time_ms", "TIME", .as = SHOW_DAY },
		     { "is_sale", "SIDE", .words = "sold|bought" },
		     { "terms.method", "METHOD", .may_shrink = true },
		     { .key = "credits" } },
	.none = "there is no receipt with that mesh",
};
static const struct show scores = { .rows = "scores", .none = "no seller has a score" };
static const struct show budgets = { .rows = "budgets", .none = "no budget is in use" };

static int find(struct command *command)
{
	const struct market_want want = { .capability = command_arg(command, 0) };
	struct market_candidate_list list;
	const int err =
		market_admin_find(command_call(command), &want, &list)
			?: show_reply(command, &market_candidate_list_type, &list, &quotes);

	for (size_t i = 0; !err && !command->is_json && i < list.n_problems; i++)
		command_note(command, "%s", list.problems[i]);
	return err;
}

static struct cell_call *long_call(struct command *command)
{
	return cell_within_ms(command_call(command), LONG_WAIT_MS);
}

static int statement(struct command *command, const struct market_selection *mesh)
{
	struct market_statement reply;
	bool differs = false;
	const int err =
		market_admin_get_statement(long_call(command), mesh, &reply)
			?: show_reply(command, &market_statement_type, &reply, &lines);

	if (err || command->is_json)
		return err;
	for (size_t i = 0; i < reply.n_meshes; i++) {
		const struct market_statement_line *line = &reply.meshes[i];

		if (*line->problem)
			command_note(command, "%s: %s", line->mesh, line->problem);
		differs |= line->check == MARKET_STATEMENT_LINE_CHECK_DIFFERS;
	}
	return differs ? command_fail(command, CELL_ABORTED, "the statements differ") : 0;
}

static int sync_with(struct command *command, const struct market_selection *mesh)
{
	struct market_synced reply;

	return market_admin_sync(long_call(command), mesh, &reply)
		       ?: show_reply(command, &market_synced_type, &reply,
				     &(struct show){ 0 });
}

static int prune(struct command *command, const struct market_selection *mesh)
{
	static const struct show sums = {
		.columns = { { .key = "receipts" }, { .key = "bought" }, { .key = "sold" } }
	};
	struct cell_arena *arena = cell_arena(command_call(command));
	struct market_pruned reply;
	const int err = market_admin_prune(long_call(command), mesh, &reply)
				?: show_reply(command, &market_pruned_type, &reply, &sums);

	if (err || !reply.unpaid)
		return err;
	out_print(&command->err, OUT_WARN,
		  "%s: the old key has a debt; pay it with: cell bft transfer %s %" PRIu64
		  " '%s'\n",
		  command->name, shell_word(arena, reply.member) ?: "MEMBER", reply.unpaid,
		  reply.reference);
	return 0;
}

static int settle(struct command *command, const struct market_selection *mesh)
{
	struct market_settlement reply;

	return market_admin_settle(long_call(command), mesh, &reply)
		       ?: show_reply(command, &market_settlement_type, &reply,
				     &(struct show){ 0 });
}

static int list(struct command *command, const char *method, const void *request,
		const struct show *how)
{
	return show_method(command, &market_admin_ref, &market_admin_service, method, request,
			   how);
}

static int limit(struct command *command, const struct market_selection *mesh,
		 const struct options *options)
{
	const struct market_debt_limit request = { .mesh = mesh->name,
						   .credits = options->credits,
						   .has_credits =
							   options->credits != UINT64_MAX };

	if (request.has_credits == options->has_no_limit)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give either --credits N or --none");
	return market_admin_set_limit(command_call(command), &request)
		       ?: list(command, "GetStatement", mesh, &lines);
}

static int storage(struct command *command)
{
	return show_method(command, &market_storage_ref, &market_storage_service, "GetOffer",
			   NULL, &(struct show){ 0 });
}

static int rent_out(struct command *command, struct market_space space)
{
	if (!space.space_bytes)
		space.price = 0;
	if (space.space_bytes == UINT64_MAX || space.price == UINT64_MAX)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give a size and a price, such as --space 10G --price 2");
	return market_storage_set_offer(command_call(command), &space) ?: storage(command);
}

static int act(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;
	const struct market_selection named = { .name = command_arg(command, 0),
						.limit = (uint32_t)options->limit };

	if (verb == &hold_verb || verb == &release_verb)
		return hold_command_run(command, "market", "", verb == &hold_verb);
	if (verb == &find_verb)
		return find(command);
	if (verb == &statement_verb)
		return statement(command, &named);
	if (verb == &receipts_verb)
		return list(command, "ListReceipts", &named, &receipts);
	if (verb == &sync_verb)
		return sync_with(command, &named);
	if (verb == &prune_verb)
		return prune(command, &named);
	if (verb == &settle_verb)
		return settle(command, &named);
	if (verb == &limit_verb)
		return limit(command, &named, options);
	if (verb == &scores_verb)
		return list(command, "ListScores", NULL, &scores);
	if (verb == &forgive_verb)
		return market_admin_reset_score(command_call(command), &named)
			       ?: list(command, "ListScores", NULL, &scores);
	if (verb == &storage_verb)
		return storage(command);
	if (verb == &rent_out_verb)
		return rent_out(command, options->space);
	if (verb == &budgets_verb)
		return list(command, "ListBudgets", NULL, &budgets);
	if (verb == &refill_verb)
		return market_admin_reset_budget(command_call(command), &named)
			       ?: list(command, "ListBudgets", NULL, &budgets);
	return list(command, "ListOffers", NULL, &offers);
}

int main(int argc, char **argv)
{
	struct options options = { .credits = UINT64_MAX,
				   .space = { .price = UINT64_MAX,
					      .space_bytes = UINT64_MAX } };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(
		&command,
		"market.sync market.prune market.settle market.limit market.forgive market.refill "
		"market.rent-out market.hold market.release",
		argv);
	return command_end(&command, act(&command, &options));
}
