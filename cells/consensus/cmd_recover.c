/*
 * cell recover: go on without the servers that are lost. See cell-recover(1).
 *
 * It first makes a new cluster, and then has the gateway give up the lost members. It keeps
 * no state of its own: each run looks at what is left to do.
 */
#include "cmd.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "gateway_keys.cell.h"
#include "member/found_file.h"
#include "ops.cell.h"

#include <cell/internal/command_arena.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/facts.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* A gateway needs 4 s to notice that a machine is gone. */
#define ASK_MS 6000

struct tally {
	size_t all, up;
};

struct losses {
	struct core_node_status node;
	struct gateway_member_list mesh;
	struct kv_cluster_status cluster;
	struct tally servers, voters;
	struct gateway_keys_lost lost; /* servers and voters without a link */
	bool is_server;
	bool is_superseded; /* another survivor has made the new cluster */
};

static bool has_majority(struct tally tally)
{
	return !tally.all || tally.up > tally.all / 2;
}

/* ---- what is lost ---- */

static bool is_own(const struct losses *losses, const char *node)
{
	return strcmp(node, losses->node.node) == 0;
}

static bool is_server(const struct gateway_member *member)
{
	return member->server || member->is_blocked_server;
}

static bool is_voter(const struct losses *losses, const char *node)
{
	for (size_t i = 0; i < losses->cluster.n_members; i++)
		if (losses->cluster.members[i].votes &&
		    strcmp(losses->cluster.members[i].node, node) == 0)
			return true;
	return false;
}

static bool counts(const struct losses *losses, const struct gateway_member *member)
{
	return !member->removed && (is_server(member) || is_voter(losses, member->node));
}

/* A call makes a link to a node that is up, and outlasts the link to one that is gone. */
static int links_probe(struct command *command, struct losses *losses)
{
	struct cell_call *call = command_call(command);
	int err = gateway_list_members(call, &losses->mesh);

	for (size_t i = 0; !err && i < losses->mesh.n_members; i++) {
		const struct gateway_member *member = &losses->mesh.members[i];
		const char *place = command_text(command, "nucleus@%s", member->node);
		struct ops_health_report report;

		if (counts(losses, member) && !is_own(losses, member->node))
			(void)ops_health(cell_within_ms(cell_to(call, place, 0), ASK_MS),
					 &report);
	}
	return err ?: gateway_list_members(call, &losses->mesh);
}

static int members_count(struct command *command, struct losses *losses)
{
	int err = 0;

	for (size_t i = 0; i < losses->cluster.n_members; i++)
		losses->voters.all += losses->cluster.members[i].votes;
	for (size_t i = 0; !err && i < losses->mesh.n_members; i++) {
		const struct gateway_member *member = &losses->mesh.members[i];
		const bool is_up = member->linked || is_own(losses, member->node);

		if (!counts(losses, member))
			continue;
		losses->is_server |= member->server && is_own(losses, member->node);
		losses->servers.all += is_server(member);
		losses->servers.up += is_server(member) && is_up;
		losses->voters.up += is_voter(losses, member->node) && is_up;
		if (!is_up)
			err = cell_append(command_call(command), losses->lost.n_nodes,
					  losses->lost.nodes, member->node);
	}
	return err;
}

/* A lost server that is back must not recover a second mesh. */
static int own_check(struct command *command, const struct losses *losses)
{
	for (size_t i = 0; i < losses->mesh.n_members; i++)
		if (!losses->mesh.members[i].removed &&
		    is_own(losses, losses->mesh.members[i].node))
			return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"%s was removed from its mesh, which goes on without it; see: cell "
		"health",
		losses->node.node);
}

static int losses_find(struct command *command, struct losses *losses)
{
	struct cell_call *call = command_call(command);
	struct found_record record;
	int err = core_status(call, &losses->node);

	if (!err)
		err = kv_cluster_status(cell_within_ms(call, ASK_MS),
					&(struct kv_status_request){ 0 }, &losses->cluster);
	err = err ?: links_probe(command, losses);
	err = err ?: own_check(command, losses);
	if (!err)
		err = found_load(&record,
				 command_text(command, "%s/consensus", losses->node.statedir),
				 &command->error);
	if (err)
		return err;
	losses->is_superseded = record.has_successor;
	return members_count(command, losses);
}

/* ---- asking ---- */

static const char *lost_names(struct command *command, const struct losses *losses)
{
	const char *names = "";

	for (size_t i = 0; i < losses->lost.n_nodes; i++)
		names = command_text(command, "%s%s%s", names, i ? ", " : "",
				     losses->lost.nodes[i]);
	return names;
}

static void losses_print(struct command *command, const struct losses *losses)
{
	const struct out *out = &command->err;

	if (losses->is_superseded)
		out_print(out, OUT_PLAIN,
			  "Another node has made a new cluster. %s sets its copy aside, and "
			  "joins that.\n",
			  losses->node.node);
	if (losses->lost.n_nodes)
		out_print(out, OUT_WARN,
			  "These nodes do not answer, and can never return: %s\n",
			  lost_names(command, losses));
	out_print(out, OUT_PLAIN, "This may be lost:\n");
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (facts_get(it, "recover", "loses"))
			out_print(out, OUT_PLAIN, "  - %s\n",
				  facts_get(it, "recover", "loses"));
	out_print(
		out, OUT_PLAIN,
		"If those machines are only cut off, they still serve: switch them off first.\n");
}

static int consent_ask(struct command *command)
{
	char answer[16];

	if (!isatty(STDIN_FILENO))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "there is no terminal to ask; add --yes");
	/* Text typed before the question is no answer to it. */
	(void)tcflush(STDIN_FILENO, TCIFLUSH);
	out_print(&command->err, OUT_PLAIN, "Recover (yes/no)? ");
	if (fgets(answer, sizeof answer, stdin) && strcasecmp(answer, "yes\n") == 0)
		return 0;
	command->exit_on_error = 1;
	return command_fail(command, CELL_ABORTED,
			    "the answer was not 'yes', so nothing has changed");
}

/* ---- the steps ---- */

static int majority_refuse(struct command *command, const struct losses *losses)
{
	const struct tally tally = losses->servers.all ? losses->servers : losses->voters;

	if (!losses->lost.n_nodes)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"a majority still answers, and no node is lost; see: cell "
			"health --mesh");
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"a majority still answers (%zu of %zu); if %s is lost for good, run "
		"on each of the others: cell gateway trust remove %s",
		tally.up, tally.all, losses->lost.nodes[0], losses->lost.nodes[0]);
}

static int cluster_mend(struct command *command, const struct options *options,
			const struct losses *losses)
{
	if (losses->is_superseded)
		return cluster_rejoin(command, options);
	if (!has_majority(losses->voters))
		return cluster_recover(command, options, NULL);
	return 0;
}

static int report(struct command *command, const struct losses *losses)
{
	const bool has_removed = losses->is_server && losses->lost.n_nodes;
	json_t *removed;

	if (has_removed)
		command_note(command, "removed from the mesh: %s",
			     lost_names(command, losses));
	/* -q does not hide a warning. */
	if (losses->lost.n_nodes)
		out_print(
			&command->err, OUT_WARN,
			"%s: warning: keep %s off: machines that return may serve old data. "
			"Before you start one, move its state directory away\n",
			command->name, lost_names(command, losses));
	for (size_t i = 0; !has_majority(losses->voters) && i < losses->mesh.n_members; i++) {
		const struct gateway_member *member = &losses->mesh.members[i];

		if (member->linked && is_voter(losses, member->node) &&
		    !losses->is_superseded)
			command_note(command, "%s has survived, too; run there: cell recover",
				     member->node);
	}
	if (losses->is_server)
		command_note(command,
			     "the mesh goes on. Check it with `cell health --mesh`, and "
			     "add servers with `cell gateway invite --server`");
	else if (losses->servers.all)
		command_note(command,
			     "only a server removes the lost nodes; run on one: cell "
			     "recover");
	else
		command_note(command,
			     "the cluster goes on; to add a member, run: cell consensus "
			     "add NODE");
	if (!command->is_json)
		return 0;
	removed = json_array();
	for (size_t i = 0; has_removed && i < losses->lost.n_nodes; i++)
		(void)json_array_append_new(removed, json_string(losses->lost.nodes[i]));
	return command_json(command, json_pack("{s:o}", "removed", removed));
}

static int run(struct command *command, const struct options *options)
{
	struct losses losses = { 0 };
	bool is_whole;
	int err = losses_find(command, &losses);

	if (err)
		return err;
	is_whole = has_majority(losses.servers) && has_majority(losses.voters) &&
		   !losses.is_superseded;
	/* A lone voter is what an earlier run leaves. */
	if (is_whole && (losses.lost.n_nodes || losses.voters.all != 1))
		return majority_refuse(command, &losses);
	if (!is_whole) {
		losses_print(command, &losses);
		err = options->yes ? 0 : consent_ask(command);
	}
	err = err ?: cluster_mend(command, options, &losses);
	if (!err && losses.is_server && losses.lost.n_nodes)
		err = gateway_keys_give_up(command_call(command), &losses.lost);
	if (!err && !losses.is_superseded)
		err = cluster_await(command, options);
	return err ?: report(command, &losses);
}

static const struct opts_command table = {
	.name = "cell recover",
	.summary = "go on with the servers that are left, when most are lost for good",
	.text = "It says what may be lost, and asks. The lost servers can never return.",
	.examples =
		(const struct opts_example[]){
			{ "cell recover", "on the one server that is left" }, { 0 } },
	.options =
		(const struct opts_option[]){
			{ 0, "yes", OPTS_FLAG, offsetof(struct options, yes),
			  .help = "do not ask first" },
			{ 0, "force", OPTS_FLAG, offsetof(struct options, force),
			  .help = "also if another survivor may have newer data" },
			{ 0 } },
	.has_json = true,
};

int recover_main(int argc, char **argv)
{
	struct options options = { .timeout_ns = 60 * NS_PER_S, .retry_ns = 30 * NS_PER_S };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command, "recover", argv);
	return command_end(&command, run(&command, &options));
}
