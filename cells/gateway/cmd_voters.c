/* What the consensus cluster loses if a node is cut off from the mesh. */
#include "cmd.h"

#include "core.cell.h"
#include "kv.cell.h"
#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <string.h>

#define ASK_MS 5000
/* How long to wait for a new leader. */
#define ELECTION_MS       5000
#define ELECTION_PAUSE_MS 100

struct count {
	size_t voters;
	size_t staying;     /* voters that answer, without the node */
	const char *silent; /* one of the others that does not answer; NULL = none */
	bool has_node;
};

/* A call would start the cell, and most meshes have no use for it. */
static bool has_consensus(struct cell_call *call)
{
	const struct nucleus_query query = { .cell = "consensus", .limit = 1 };
	struct nucleus_discover_cursor cursor;
	struct core_node_status node;
	bool is_found;

	if (core_status(call, &node) < 0 || !*node.resolver)
		return true;
	cursor = nucleus_discover(call, &query);
	is_found = nucleus_discover_next(&cursor);
	return nucleus_discover_end(&cursor) < 0 || is_found;
}

/* The leader may not have noticed yet that a node has just gone. */
static bool is_cut_off(const struct gateway_member_list *mesh, const char *node)
{
	bool has_gone = false;

	for (size_t i = 0; i < mesh->n_members; i++) {
		const struct gateway_member *member = &mesh->members[i];

		if (strcmp(member->node, node) != 0)
			continue;
		if (!member->removed)
			return member->blocked;
		has_gone = true;
	}
	return has_gone;
}

static struct count count_voters(const struct kv_cluster_status *status,
				 const struct gateway_member_list *mesh, const char *node)
{
	struct count count = { 0 };

	for (size_t i = 0; i < status->n_members; i++) {
		const struct kv_member_status *member = &status->members[i];

		if (!member->votes)
			continue;
		count.voters++;
		if (strcmp(member->node, node) == 0)
			count.has_node = true;
		else if (member->answers && !is_cut_off(mesh, member->node))
			count.staying++;
		else
			count.silent = member->node;
	}
	return count;
}

/* Only a leader knows how far the logs of the members are. */
static bool is_from_leader(const struct kv_cluster_status *status)
{
	for (size_t i = 0; i < status->n_members; i++)
		if (status->members[i].leads && status->members[i].match)
			return true;
	return false;
}

/* A new leader may still count the lost one as heard, although that has never answered it. */
static bool is_settled(const struct kv_cluster_status *status)
{
	for (size_t i = 0; i < status->n_members; i++)
		if (status->members[i].votes && status->members[i].answers &&
		    !status->members[i].match)
			return false;
	return is_from_leader(status);
}

/*
 * A follower that cannot reach its leader tells whom it has heard itself. That is the lost
 * leader, and seldom another follower. So wait for the next leader's list.
 */
static int status_read(struct cell_call *call, struct kv_cluster_status *status)
{
	const uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + ELECTION_MS;

	for (;;) {
		int err = kv_cluster_status(cell_within_ms(call, ASK_MS),
					    &(struct kv_status_request){ 0 }, status);

		if (err || !status->n_members || is_settled(status) ||
		    clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return err;
		err = cell_sleep_ms(call, ELECTION_PAUSE_MS);
		if (err)
			return err;
	}
}

static int refuse(struct command *command, const struct count *count, const char *node,
		  const char *own)
{
	bool is_alone = count->voters == 1;

	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"without %s, %zu of %zu consensus members would answer, which is no "
		"majority: add --force, or first run: cell consensus %s %s",
		node, count->staying, count->voters, is_alone ? "add" : "remove",
		is_alone        ? own
		: count->silent ? count->silent
				: node);
}

int cmd_check_voters(struct command *command, const struct options *options, const char *node)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	struct gateway_gateway_status own;
	struct gateway_member_list mesh;
	struct kv_cluster_status status;
	struct count count;
	int err;

	if (options->is_forced)
		return 0;
	err = gateway_status(call, &own);
	err = err ? err : gateway_list_members(call, &mesh);
	if (err || !own.members || (node && strcmp(node, own.node) == 0) ||
	    !has_consensus(call))
		return err;
	err = status_read(command_call(command), &status);
	if (err && err != CELL_NOT_FOUND)
		command_note(command, "cannot tell what the consensus cluster loses: %s",
			     cell_error(call)->text);
	if (err)
		return 0;
	count = count_voters(&status, &mesh, node ? node : own.node);
	if (!count.has_node)
		return 0;
	if (!*status.leader)
		command_note(command,
			     "the consensus cluster has no leader now, and loses a member");
	else if (!node && count.voters == 1)
		command_note(command,
			     "the consensus cluster goes with this node, its only member");
	else if (count.staying <= count.voters / 2)
		return refuse(command, &count, node ? node : own.node, own.node);
	else if (own.server)
		command_note(command,
			     "once %s is out of the mesh, the servers take its vote away",
			     node ? node : own.node);
	else
		command_note(command,
			     "%s stays a consensus member; on a node of the mesh, run: cell "
			     "consensus remove %s",
			     node ? node : own.node, node ? node : own.node);
	return 0;
}

int cmd_check_cluster(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct kv_cluster_status status;
	int err;

	if (!has_consensus(cell_within_ms(call, ASK_MS)))
		return 0;
	err = status_read(call, &status);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	for (size_t i = 0; i < status.n_members; i++)
		if (!is_from_leader(&status) ||
		    (status.members[i].votes && !status.members[i].answers))
			return cell_refuse(
				call, CELL_UNAVAILABLE,
				"the key is rotated, but a voter does not answer yet; see: "
				"cell consensus status");
	return 0;
}
