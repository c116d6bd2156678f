/* cell gateway trust, cell gateway leave: who belongs to the mesh. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/deployment.h>
#include <cell/internal/identity.h>
#include <cell/internal/text.h>
#include <cell/internal/unheard.h>
#include <core.cell.h>
#include <inttypes.h>
#include <mesh.cell.h>
#include <ops_checks.cell.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define ASK_MS 2000

/* ---- list ----------------------------------------------------------------------- */

static const char *state_name(const struct gateway_member *member)
{
	if (member->blocked)
		return "blocked";
	return member->removed ? "removed" : member->linked ? "linked" : "member";
}

static json_t *member_json(const struct gateway_member *member)
{
	json_t *value = show_value(&gateway_member_type, member,
				   "node state=removed key:key addresses by=added_by "
				   "changed_ms signers missing server");

	(void)json_object_set_new(value, "state", json_string(state_name(member)));
	return value;
}

static char *day_text(char out[static 24], uint64_t at_ms)
{
	time_t seconds = (time_t)(at_ms / 1000);
	struct tm tm;

	(void)localtime_r(&seconds, &tm);
	(void)strftime(out, 24, "%Y-%m-%d %H:%M", &tm);
	return out;
}

static void print_member(struct out_table *rows, const struct gateway_member *member)
{
	enum out_style style = member->removed ? OUT_DIM : OUT_PLAIN;
	char key[IDENTITY_TEXT_SIZE], addresses[512], day[24];

	out_cell(rows, style, "%s", member->node);
	out_cell(rows, member->linked ? OUT_GOOD : style, "%s", state_name(member));
	out_cell(rows, style, "%s", member->server ? "server" : "-");
	out_cell(rows, style, "%s", day_text(day, member->changed_ms));
	out_cell(rows, style, "%s", *member->added_by ? member->added_by : "-");
	out_cell(rows, style, "%s",
		 cmd_addresses(addresses, sizeof addresses, member->addresses,
			       member->n_addresses));
	out_cell(rows, style, "%s", cmd_key(key, member->key, member->n_key));
}

static int list_json(struct command *command, const struct gateway_member_list *list,
		     bool is_all)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < list->n_members; i++)
		if (is_all || !list->members[i].removed)
			(void)json_array_append_new(rows, member_json(&list->members[i]));
	return command_json(command, rows);
}

static int list(struct command *command, bool is_all)
{
	static const struct out_column columns[] = {
		{ .title = "NODE" },           { .title = "STATE" },
		{ .title = "ROLE" },           { .title = "SINCE" },
		{ "BY", .may_shrink = true },  { "ADDRESSES", .may_shrink = true },
		{ "KEY", .may_shrink = true }, { 0 },
	};
	struct gateway_member_list members;
	int err = gateway_list_members(command_call(command), &members);
	struct out_table *rows;

	if (err || command->is_json)
		return err ? err : list_json(command, &members, is_all);
	rows = out_table_new(columns);
	for (size_t i = 0; i < members.n_members; i++)
		if (is_all || !members.members[i].removed)
			print_member(rows, &members.members[i]);
	out_table_print(rows, &command->out);
	out_table_free(rows);
	return 0;
}

/* ---- pending removals ----------------------------------------------------------- */

#define NAMES_SIZE 512

/* Append NAME to a list for people. A list that gets too long ends in "...". */
static void names_add(char names[static NAMES_SIZE], const char *name)
{
	size_t len = strlen(names), room = NAMES_SIZE - len;

	if ((size_t)snprintf(names + len, room, "%s%s", len ? ", " : "", name) >= room)
		memcpy(names + NAMES_SIZE - sizeof "...", "...", sizeof "...");
}

/* The other members that have signed TARGET's removal, or those that have not. */
static const char *voters(char names[static NAMES_SIZE],
			  const struct gateway_member_list *list,
			  const struct gateway_member *target, bool are_signers)
{
	names[0] = '\0';
	for (size_t i = 0; i < list->n_members; i++) {
		const struct gateway_member *member = &list->members[i];

		if (!member->removed && strcmp(member->node, target->node) != 0 &&
		    strings_have(target->signers, target->n_signers, member->node) ==
			    are_signers)
			names_add(names, member->node);
	}
	return names;
}

static int pending_json(struct command *command, const struct gateway_member_list *list)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < list->n_members; i++)
		if (list->members[i].missing)
			(void)json_array_append_new(rows, member_json(&list->members[i]));
	return command_json(command, rows);
}

static int pending(struct command *command)
{
	static const struct out_column columns[] = {
		{ .title = "NODE" },
		{ .title = "MISSING" },
		{ "SIGNED", .may_shrink = true },
		{ "NOT SIGNED", .may_shrink = true },
		{ 0 },
	};
	struct gateway_member_list list;
	int err = gateway_list_members(command_call(command), &list);
	struct out_table *rows;
	size_t n = 0;

	if (err || command->is_json)
		return err ? err : pending_json(command, &list);
	rows = out_table_new(columns);
	for (size_t i = 0; i < list.n_members; i++) {
		const struct gateway_member *member = &list.members[i];
		char names[NAMES_SIZE];

		if (!member->missing)
			continue;
		out_cell(rows, OUT_PLAIN, "%s", member->node);
		out_cell(rows, OUT_PLAIN, "%" PRIu32, member->missing);
		out_cell(rows, OUT_PLAIN, "%s", voters(names, &list, member, true));
		out_cell(rows, OUT_PLAIN, "%s", voters(names, &list, member, false));
		n++;
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
	if (!n)
		command_note(command, "no removal is pending");
	return 0;
}

static void note_missing(struct command *command, const struct gateway_member_list *list,
			 const struct gateway_member *target)
{
	char names[NAMES_SIZE];

	command_note(command,
		     "%s is cut off from this node only: its removal needs %" PRIu32
		     " more %s",
		     target->node, target->missing,
		     target->missing == 1 ? "signature" : "signatures");
	command_note(command, "run `cell gateway trust remove %s` on %" PRIu32 " of: %s",
		     target->node, target->missing, voters(names, list, target, false));
}

/* ---- add, remove ---------------------------------------------------------------- */

static int add(struct command *command)
{
	const char *key_text = command_arg(command, 2);
	const char *addresses[4];
	uint8_t key[IDENTITY_KEY_SIZE];
	struct gateway_member in = { .node = command_arg(command, 1),
				     .key = key,
				     .n_key = sizeof key,
				     .addresses = addresses },
			      out;
	int err;

	if (!key_text)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"add takes NODE and KEY, which `cell gateway` shows on that node; "
			"`cell gateway invite` needs neither");
	err = identity_parse(key, key_text, &command->error);
	for (size_t i = 3; command_arg(command, i); i++) {
		if (in.n_addresses == sizeof addresses / sizeof *addresses)
			return command_fail(command, CELL_INVALID_ARGUMENT,
					    "a node has at most 4 addresses");
		addresses[in.n_addresses++] = command_arg(command, i);
	}
	err = err ? err : gateway_add_member(command_call(command), &in, &out);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, member_json(&out));
	command_note(command, "%s belongs to the mesh; add this node there as well",
		     out.node);
	return 0;
}

/* Of LIST, whom HOST has let in, which was just removed: the owner may want them out, too. */
static void note_guests(struct command *command, const struct gateway_member_list *list,
			const struct gateway_member *host)
{
	char names[NAMES_SIZE] = "";
	size_t n = 0;

	for (size_t i = 0; i < list->n_members; i++) {
		const struct gateway_member *member = &list->members[i];

		/* Neither itself nor this node, by which it was removed. */
		if (member->removed || strcmp(member->added_by, host->node) != 0 ||
		    strcmp(member->node, host->node) == 0 ||
		    strcmp(member->node, host->added_by) == 0)
			continue;
		names_add(names, member->node);
		n++;
	}
	if (n)
		command_note(command, "%zu that it had invited %s: %s", n,
			     n == 1 ? "stays" : "stay", names);
}

static int read_node(struct command *command, struct gateway_member_name *ret_name)
{
	*ret_name = (struct gateway_member_name){ .node = command_arg(command, 1) };
	if (!ret_name->node)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s takes NODE: which one?", command_arg(command, 0));
	if (command_arg(command, 2))
		return command_fail(command, CELL_INVALID_ARGUMENT, "one node at a time");
	return 0;
}

static bool holds_mesh_key(struct command *command, const char *node)
{
	struct mesh_state mesh;

	return mesh_show(command_call(command), &mesh) == 0 && strcmp(mesh.holder, node) == 0;
}

/* This node's deployments. A question must not start the nucleus. */
static struct deploy_copies deployments_list(struct command *command)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	const struct core_list_request nucleus = { .cell = "nucleus" };
	struct core_instance_page running;
	struct deploy_copies copies;

	if (core_list_instances(call, &nucleus, &running) || !running.n_instances ||
	    deploy_agent_list(call, &copies))
		return (struct deploy_copies){ 0 };
	return copies;
}

static bool may_leave_files(const struct deploy_deployment *it)
{
	if (it->ended || !it->n_revisions || it->placement->node[0])
		return false;
	return !it->revisions[0].policy->is_stateless && !it->revisions[0].policy->has_cache;
}

/* As the survey THERE of a node says. */
static bool has_files(const struct ops_host_survey *there, const char *cell)
{
	for (size_t i = 0; i < there->n_deployed; i++)
		if (there->deployed[i].has_files &&
		    strcmp(there->deployed[i].cell, cell) == 0)
			return true;
	return false;
}

/*
 * Name the cells that leave files on NODE, and are not tied to it. Only that node knows them.
 * If it does not tell, each cell that could have some counts.
 */
static void warn_of_files(struct command *command, const char *node)
{
	const struct deploy_copies copies = deployments_list(command);
	struct cell_call *call = command_call(command);
	const char *name = cell_arena_printf(cell_arena(call), "nucleus@%s", node);
	struct ops_host_survey there = { 0 };
	bool may_have_files = false;

	for (size_t i = 0; i < copies.n_deployments; i++)
		may_have_files |= may_leave_files(&copies.deployments[i]);
	if (!may_have_files)
		return;
	if (!name || ops_host_survey(cell_within_ms(cell_to(call, name, 0), ASK_MS), &there))
		there = (struct ops_host_survey){ 0 };
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *it = &copies.deployments[i];

		if (has_files(&there, it->cell) && strcmp(it->placement->node, node) != 0)
			out_print(
				&command->err, OUT_PLAIN,
				"%s: warning: %s has files on %s, and goes on without them\n",
				command->name, it->cell, node);
		if (!there.names_deployed && may_leave_files(it))
			out_print(
				&command->err, OUT_PLAIN,
				"%s: warning: %s may have had files on %s, and goes on without "
				"them. To keep any, restore that node's backup before you "
				"invite the new one\n",
				command->name, it->cell, node);
	}
}

/* Name the deployed cells that lose data with NODE. */
static void note_tied_cells(struct command *command, const char *node)
{
	const struct deploy_copies copies = deployments_list(command);

	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *it = &copies.deployments[i];

		if (it->placement->separate_tables && !it->placement->node[0])
			command_note(
				command,
				"%s has separate tables, and goes on without the rows of %s. To "
				"keep any, restore that node's backup before you invite the new one",
				it->cell, node);
		if (!deployment_may_have_data(it) || strcmp(it->placement->node, node) != 0)
			continue;
		command_note(
			command,
			"%s may have data on %s, and starts on no other node. Restore that "
			"node's backup before you invite the new one (cell-servers(7)). Or "
			"start empty: run `cell forget %s`, and deploy again",
			it->cell, node, it->cell);
	}
}

/* Without NODE, nobody could tell this server that it was given up. */
static void warn_if_unheard(struct command *command, const char *node)
{
	const char *const *names;
	const size_t n = unheard_servers(command_call(command), &names);

	if (strings_have(names, n, node))
		out_print(&command->err, OUT_WARN, "%s: warning: " UNHEARD_TEXT "\n",
			  command->name, node);
}

static int take_out(struct command *command, const struct options *options)
{
	struct gateway_member_name in;
	struct gateway_member_list before;
	struct gateway_member out;
	int err = read_node(command, &in);
	const bool is_holder = !err && holds_mesh_key(command, in.node);

	err = err ? err : cmd_check_voters(command, options, in.node);
	/* Afterwards they are members on this node's word. */
	err = err ? err : gateway_list_members(command_call(command), &before);
	if (!err) {
		warn_of_files(command, in.node);
		warn_if_unheard(command, in.node);
	}
	err = err ? err : gateway_remove_member(command_call(command), &in, &out);
	if (err || command->is_json)
		return err ? err : command_json(command, member_json(&out));
	if (out.removed) {
		command_note(command, "%s is cut off, and removed from the mesh", out.node);
		note_guests(command, &before, &out);
	} else {
		note_missing(command, &before, &out);
	}
	command_note(command,
		     "what only %s has goes with it: its local tables with their tasks, and "
		     "runs of schedules that it has not reported",
		     out.node);
	note_tied_cells(command, out.node);
	if (is_holder)
		command_note(command,
			     "%s held the mesh key, so calls to and from other meshes end; "
			     "see \"A lost holder\" in cell-mesh(1)",
			     out.node);
	return 0;
}

static int block(struct command *command, const struct options *options)
{
	struct gateway_member_name in;
	struct gateway_member out;
	int err = read_node(command, &in);

	err = err ? err : cmd_check_voters(command, options, in.node);
	err = err ? err : gateway_block_member(command_call(command), &in, &out);
	if (err || command->is_json)
		return err ? err : command_json(command, member_json(&out));
	command_note(
		command,
		"%s is cut off from this node only; `cell gateway trust keep %s` undoes that",
		out.node, out.node);
	return 0;
}

static int keep(struct command *command)
{
	struct gateway_member_name in;
	struct gateway_member out;
	int err = read_node(command, &in);

	err = err ? err : gateway_keep_member(command_call(command), &in, &out);
	if (err || command->is_json)
		return err ? err : command_json(command, member_json(&out));
	command_note(command, "this node trusts %s, and does not sign its removal", out.node);
	return 0;
}

int cmd_leave(struct command *command, const struct options *options)
{
	struct gateway_member out;
	int err = cmd_check_voters(command, options, NULL);

	err = err ? err : gateway_leave(command_call(command), &out);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, member_json(&out));
	command_note(command, "%s is in no mesh any more", out.node);
	return 0;
}

int cmd_trust(struct command *command, const struct options *options)
{
	const char *action = command_arg(command, 0);

	if (action && strcmp(action, "add") == 0)
		return add(command);
	if (action && strcmp(action, "remove") == 0)
		return take_out(command, options);
	if (action && strcmp(action, "block") == 0)
		return block(command, options);
	if (action && strcmp(action, "keep") == 0)
		return keep(command);
	if (command_arg(command, 1))
		return command_fail(command, CELL_INVALID_ARGUMENT, "%s takes no node",
				    action);
	if (action && strcmp(action, "pending") == 0)
		return pending(command);
	return list(command, options->shows_removed);
}
