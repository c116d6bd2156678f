/* cell outbox: the calls that wait in a program's outbox, and those that have failed. */

#include "celldb.cell.h"
#include "macro.cell.h"
#include "database.cell.h"
#include "gateway.cell.h"
#include "ops_checks.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_node.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/encode.h>
#include <cell/internal/show.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/outbox.h>
#include <cell/internal/table/own.h>
#include <sodium.h>

/* Entries that one transaction changes. */
#define CHANGES_MAX 256
#define ASK_MS      5000

struct options {
	uint64_t limit;
	bool is_first, is_all, is_empty, is_forced;
};

#define AT(member) offsetof(struct options, member)

static const struct opts_argument program_argument[] = {
	{ "PROGRAM", .help = "the program, by the name of its store" },
	{ 0 },
};

enum verb { VERB_LIST, VERB_RETRY, VERB_DROP, VERB_HOLD, VERB_RELEASE, VERB_MOVE };

static const struct opts_command verbs[] = {
	[VERB_LIST] = { .name = "list",
			.summary = "show the entries that have failed, and those that wait",
			.options =
				(const struct opts_option[]){
					{ 'n', "limit", OPTS_NUMBER, AT(limit), .value = "N",
					  .help = "at most so many of each (20)", .min = 1 },
					{ 0 } },
			.arguments = program_argument,
			.has_json = true },
	[VERB_RETRY] = { .name = "retry",
			 .summary = "send the failed entries again",
			 .arguments = program_argument,
			 .has_json = true },
	[VERB_DROP] = { .name = "drop",
			.summary = "delete the failed entries",
			.options =
				(const struct opts_option[]){
					{ 0, "first", OPTS_FLAG, AT(is_first),
					  .help = "instead, the oldest entry that waits" },
					{ 0, "all", OPTS_FLAG, AT(is_all),
					  .help = "also all entries that wait" },
					{ 0 } },
			.arguments = program_argument,
			.has_json = true },
	[VERB_HOLD] = { .name = "hold",
			.summary = "keep the entries, and send none",
			.options =
				(const struct opts_option[]){
					{ 0, "force", OPTS_FLAG, AT(is_forced),
					  .help = "also if another node may ignore it" },
					{ 0 } },
			.arguments = program_argument,
			.has_json = true },
	[VERB_RELEASE] = { .name = "release",
			   .summary = "end a hold, and send the entries that wait",
			   .arguments = program_argument,
			   .has_json = true },
	[VERB_MOVE] = { .name = "move",
			.summary = "give a renamed program its inbox, or another own table",
			.options =
				(const struct opts_option[]){
					{ 0, "empty", OPTS_FLAG, AT(is_empty),
					  .help = "give it an empty table, and leave the rows" },
					{ 0 } },
			.arguments =
				(const struct opts_argument[]){
					{ "STORE/TABLE",
					  .help = "the table of the former program" },
					{ "PROGRAM", .help = "the program's new name" },
					{ 0 } } },
};

static const struct opts_command table = {
	.name = "cell outbox",
	.summary = "show, retry, drop or hold the calls in a program's outbox",
	.examples =
		(const struct opts_example[]){
			{ "cell outbox list bank", "what bank has not sent, and why" },
			{ "cell outbox retry bank", "send its failed entries again" },
			{ 0 } },
	.commands =
		(const struct opts_command *const[]){
			&verbs[VERB_LIST], &verbs[VERB_RETRY], &verbs[VERB_DROP],
			&verbs[VERB_HOLD], &verbs[VERB_RELEASE], &verbs[VERB_MOVE], NULL },
};

/* A table, and the cell that has it. */
struct found {
	const struct facts *engine;
	struct table_table told;
};

/* Also while the node restarts it: a call waits for that. */
static bool engine_is_in_use(struct cell_call *call, const struct facts *engine)
{
	return table_engine_runs(call, engine) ||
	       (!facts_give_way(engine) && deployed_has(call, engine->name));
}

static int table_find(struct command *command, const char *store, const char *name,
		      struct found *ret)
{
	struct cell_call *call = command_call(command);
	struct celldb_table_description described;
	int r = celldb_admin_describe_table(call,
					    &(struct celldb_table_name){ .store = store,
									 .name = name },
					    &described);

	if (r == 0)
		*ret = (struct found){ table_engine_default(), *described.table };
	if (r != CELL_NOT_FOUND)
		return r;
	r = command_fail(command, r, "no running database has the table %s/%s", store, name);
	table_engine_each(engine) {
		if (engine == table_engine_default() || !engine_is_in_use(call, engine))
			continue;
		ret->engine = engine;
		if (database_describe(cell_to(call, engine->name, 0),
				      &(struct table_table_ref){ store, name, 0 },
				      &ret->told) == 0) {
			command->error = (struct cell_error){ 0 };
			return 0;
		}
		if (cell_error(call)->code != CELL_NOT_FOUND)
			r = command_fail(command, r,
					 "celldb has no table %s/%s, and %s says: %s", store,
					 name, engine->name, cell_error(call)->text);
	}
	return r;
}

static struct cell_cursor entries_scan(struct cell_call *call,
				       const struct cell_table *outbox,
				       enum outbox_state state, uint64_t limit)
{
	const struct outbox_row key = { .state = state };

	return cell_table_scan(
		call, outbox,
		&(struct cell_scan){
			.from = &key, .n_from = 1, .to = &key, .n_to = 1, .limit = limit });
}

/* ---- hold and release ---- */

static const struct outbox_row hold_row = { .state = OUTBOX_HOLD, .has_at = true };

static struct cell_call *node_call(struct command *command, const char *cell,
				   const char *node)
{
	struct cell_call *call = command_call(command);
	const char *place = cell_arena_printf(cell_arena(call), "%s@%s", cell, node);

	return cell_within_ms(cell_to(call, place ?: "", 0), ASK_MS);
}

/* Whether NODE has no ENGINE in use, or one that keeps a hold. It starts no unused one. */
static int node_ask(struct command *command, const char *engine, const char *node,
		    bool *ret_holds)
{
	struct ops_check_report report = { .holds_outboxes = true };
	struct ops_host_survey survey;
	int r = ops_host_survey(node_call(command, "nucleus", node), &survey);

	for (size_t i = 0; r == 0 && i < survey.n_reporters; i++)
		if (strcmp(survey.reporters[i].cell, engine) == 0)
			r = ops_checks_report(node_call(command, engine, node), &report);
	if (r == 0)
		*ret_holds = report.holds_outboxes;
	return r;
}

/* A node that does not answer passes: an outage is when the owner needs a hold most. */
static int node_check(struct command *command, const char *engine, const char *node)
{
	bool holds = false;
	const int r = node_ask(command, engine, node, &holds);

	if (r == CELL_PERMISSION_DENIED)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s does not say whether it keeps a hold; if it has this release, or does not use %s, add --force",
			node, engine);
	if (r == CELL_UNIMPLEMENTED || (r == 0 && !holds))
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "%s would go on sending; upgrade Cell there first", node);
	if (r < 0)
		command_warn_always(
			command,
			"%s does not answer; with an older release it ignores the hold",
			node);
	return 0;
}

/* The drivers of one outside server know nothing of each other. celldb asks its own peers. */
static int nodes_check(struct command *command, const struct facts *engine)
{
	struct cell_call *call = command_call(command);
	struct gateway_member_list list = { 0 };
	struct core_node_status own;
	int r;

	if (!table_engine_has(engine, ENGINE_SAME_ROWS))
		return 0;
	r = core_status(call, &own);
	if (r == 0 && *own.gateway)
		r = gateway_list_members(call, &list);
	for (size_t i = 0; r == 0 && i < list.n_members; i++)
		if (!list.members[i].removed && strcmp(list.members[i].node, own.node) != 0)
			r = node_check(command, engine->name, list.members[i].node);
	return r;
}

static int hold_set(struct command *command, const struct cell_table *outbox, bool is_held)
{
	struct cell_call *call = command_call(command);
	int r;

	if (is_held)
		r = cell_table_put(call, outbox, &hold_row);
	else
		r = cell_table_delete(call, outbox, &hold_row);
	if (r < 0 && (is_held || r != CELL_NOT_FOUND))
		return r;
	if (command->is_json)
		return command_json(command, json_pack("{s:b}", "is_held", is_held));
	if (is_held)
		command_note(command, "the outbox is held; to go on: cell outbox release %s",
			     outbox->store);
	else
		command_note(command, "the outbox is released");
	return 0;
}

/* ---- list ---- */

/* The first entry that waits shows what holds the sender up. */
static int entries_list(struct cell_call *call, const struct cell_table *outbox,
			enum outbox_state state, uint64_t limit, const char *trouble,
			json_t *all)
{
	struct cell_cursor cursor = entries_scan(call, outbox, state, limit);

	for (const struct outbox_row *row; (row = cell_cursor_next(&cursor)); trouble = "")
		(void)json_array_append_new(
			all,
			json_pack("{s:s, s:I, s:s, s:s, s:I, s:s}", "state",
				  state == OUTBOX_FAILED ? "failed" : "waiting", "at_us",
				  (json_int_t)row->at, "cell", row->cell, "method",
				  row->method, "request_bytes", (json_int_t)row->n_request,
				  "error", state == OUTBOX_FAILED ? row->error : trouble));
	return cell_cursor_end(&cursor);
}

static int list(struct command *command, const struct cell_table *outbox, uint64_t limit)
{
	static const struct show listing = {
		.rows = "entries",
		.columns = { { .key = "state" },
			     { "at_us", "AGE", .as = SHOW_AGE },
			     { .key = "cell" },
			     { .key = "method" },
			     { .key = "error" } },
		.none = "the outbox is empty",
	};
	struct cell_call *call = command_call(command);
	struct outbox_row lease = { .state = OUTBOX_LEASE, .has_at = true, .error = "" };
	int r = cell_table_get(call, outbox, 0, &hold_row, &(struct outbox_row){ 0 });
	const bool is_held = r == 0;
	json_t *all;

	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	if (is_held && !command->is_json)
		command_note(command, "the outbox is held; to go on: cell outbox release %s",
			     outbox->store);
	all = json_array();
	(void)cell_table_get(call, outbox, 0, &lease, &lease);
	r = entries_list(call, outbox, OUTBOX_FAILED, limit, "", all)
		    ?: entries_list(call, outbox, OUTBOX_WAITING, limit, lease.error, all);
	if (r < 0) {
		json_decref(all);
		return r;
	}
	return show_json(command, json_pack("{s:o, s:b}", "entries", all, "is_held", is_held),
			 &listing);
}

/* ---- retry and drop ---- */

struct change {
	const struct cell_table *outbox;
	enum outbox_state state;
	bool retries;
	uint64_t limit, n;
	/* The keys where this transaction begins, and the next one. */
	struct outbox_row from, next;
};

static int change_some(struct cell_call *call, void *userdata)
{
	struct change *change = userdata;
	const struct cell_scan scan = { .from = &change->from,
					.n_from = change->from.has_at ? 4 : 1,
					.to = &change->from,
					.n_to = 1,
					.limit = change->limit };
	struct cell_cursor cursor = cell_table_scan(call, change->outbox, &scan);
	struct outbox_row *row;
	int r = 0, ended;

	for (change->n = 0; r == 0 && (row = cell_cursor_next(&cursor)); change->n++) {
		change->next = (struct outbox_row){ .state = change->state,
						    .has_at = true,
						    .at = row->at,
						    .origin = row->origin,
						    .number = row->number + 1 };
		r = cell_table_delete(call, change->outbox, row);
		row->state = OUTBOX_WAITING;
		row->error = "";
		if (r == 0 && change->retries)
			r = cell_table_put(call, change->outbox, row);
	}
	ended = cell_cursor_end(&cursor);
	return r ?: ended;
}

/* It passes each entry once: a retried one may fail again at once, and keeps its place. */
static int change_all(struct cell_call *call, struct change *change, uint64_t most,
		      uint64_t *n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_cursor cursor = entries_scan(call, change->outbox, change->state, 0);
	uint64_t left = 0;
	int r = cell_cursor_count(&cursor, &left);

	change->from.state = change->state;
	for (left = left < most ? left : most; r == 0 && left; left -= change->n) {
		change->limit = left < CHANGES_MAX ? left : CHANGES_MAX;
		r = cell_atomically(call, change_some, change);
		if (r < 0 || change->n == 0)
			break;
		*n += change->n;
		change->from = change->next;
		cell_rewind(call, mark);
	}
	return r;
}

static int change(struct command *command, const struct cell_table *outbox, bool retries,
		  const struct options *options)
{
	struct cell_call *call = command_call(command);
	struct change failed = { outbox, OUTBOX_FAILED, .retries = retries };
	struct change waiting = { outbox, .state = OUTBOX_WAITING };
	uint64_t n = 0;
	int r = 0;

	/* The waiting ones come first, since one of them may fail meanwhile. */
	if (options->is_first || options->is_all)
		r = change_all(call, &waiting, options->is_first ? 1 : UINT64_MAX, &n);
	if (r == 0 && !options->is_first)
		r = change_all(call, &failed, UINT64_MAX, &n);
	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, json_pack("{s:I}", "entries", (json_int_t)n));
	command_note(command, "%s %" PRIu64 " %s", retries ? "retrying" : "dropped", n,
		     n == 1 ? "entry" : "entries");
	return 0;
}

/* ---- move ---- */

static int provision(struct command *command, const struct found *found)
{
	struct cell_call *call = command_call(command);
	struct cell_bytes body =
		message_encode(cell_arena(call), &table_table_type, &found->told);
	uint8_t digest[32];
	const struct macro_declared declared = {
		.ns = table_engine_namespace(found->engine),
		.name = found->told.name,
		.n_digest = sizeof digest,
		.digest = digest,
		.n_body = body.len,
		.body = body.at,
	};
	struct macro_provisioned done;
	int r;

	if (!body.at)
		return no_memory(&command->error, "a table");
	(void)crypto_generichash(digest, sizeof digest, body.at, body.len, NULL, 0);
	/* Through the macro cell, a database takes it for the word of the node's owner. */
	r = macro_provision(call,
			    &(struct macro_provision_request){ .n_declared = 1,
							       .declared = &declared },
			    &done);
	if (r == 0 && done.status)
		return command_fail(command, cell_status_from_wire(done.status), "%s",
				    done.n_diagnostics ? done.diagnostics[0].text
						       : "refused");
	for (size_t i = 0; r == 0 && i < done.n_changes; i++)
		command_note(command, "%s", done.changes[i]);
	return r;
}

static int move(struct command *command, const char *path, const char *program, bool is_empty)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *slash = strchr(path, '/');
	struct found found;
	int r;

	if (!slash || !starts_with(slash + 1, "cell_"))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not an own table, such as bank/cell_inbox",
				    path);
	r = table_find(command, cell_arena_strndup(arena, path, (size_t)(slash - path)) ?: "",
		       slash + 1, &found);
	if (r < 0)
		return r;
	found.told.store = program;
	if (table_engine_has(found.engine, ENGINE_SCHEMAS))
		found.told.schema = own_schema(arena, program);
	if (!found.told.schema || (!is_empty && !former_name_set(&found.told, path, arena)))
		return no_memory(&command->error, "a table");
	return provision(command, &found);
}

static int run(struct command *command, enum verb verb, const struct options *options)
{
	const char *store = command_arg(command, 0);
	const struct cell_table *outbox;
	struct found found;
	int r;

	if (verb == VERB_MOVE)
		return move(command, store, command_arg(command, 1), options->is_empty);
	r = table_find(command, store, OUTBOX_TABLE, &found)
		    ?: cell_own_table_of(command_call(command), &outbox_table,
					 found.engine->name, store, &outbox);
	if (r == 0 && verb == VERB_HOLD && !options->is_forced)
		r = nodes_check(command, found.engine);
	if (r < 0)
		return r;
	if (verb == VERB_HOLD || verb == VERB_RELEASE)
		return hold_set(command, outbox, verb == VERB_HOLD);
	return verb == VERB_LIST ? list(command, outbox, options->limit)
				 : change(command, outbox, verb == VERB_RETRY, options);
}

int main(int argc, char **argv)
{
	struct options options = { .limit = 20 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	if (options.is_first && options.is_all)
		return command_usage(&command, "give --first or --all, not both");
	return command_end(&command, run(&command, (enum verb)(command.opts.command - verbs),
					 &options));
}
