/* Who the members are: cellcore says whom this node trusts, and the gateway who is there. */
#include <cell/internal/membership.h>

#include "core.cell.h"
#include "gateway.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <stdlib.h>

#define FRESH_US 500000
#define ASK_MS   8000
/* A list gets old also while the machine is suspended. */
#define LIST_CLOCK CLOCK_BOOTTIME

/* What an update has learned. It lives in a call. */
struct answer {
	struct gateway_member *others;
	size_t n_others, n_servers;
	bool is_server;
};

/* ---- members ---- */

static struct member *member_find(const struct membership *membership, const char *name)
{
	struct member *member;

	list_walk(member, &membership->members, struct member, node)
		if (strcmp(member->name, name) == 0)
			return member;
	return NULL;
}

struct member *membership_find(const struct membership *membership, const char *name)
{
	struct member *member = member_find(membership, name);

	return member && member->is_listed ? member : NULL;
}

struct member *membership_get(struct membership *membership, const char *name)
{
	struct member *member = member_find(membership, name);

	if (member)
		return member;
	member = calloc(1, membership->rules->member_size);
	if (!member)
		return NULL;
	member->membership = membership;
	(void)snprintf(member->name, sizeof member->name, "%s", name);
	if (membership->rules->member_init)
		membership->rules->member_init(member);
	list_append(&membership->members, &member->node);
	return member;
}

int membership_init(struct membership *membership, struct cell_call *root,
		    const struct membership_rules *rules, void *userdata)
{
	struct core_node_status status;
	int err;

	*membership =
		(struct membership){ .rules = rules, .root = root, .userdata = userdata };
	list_init(&membership->members);
	err = core_status(root, &status);
	if (err)
		return err;
	(void)snprintf(membership->node, sizeof membership->node, "%s", status.node);
	membership->has_gateway = *status.gateway;
	return 0;
}

void membership_stop(struct membership *membership)
{
	struct member *member;

	if (!membership->rules)
		return;
	list_walk(member, &membership->members, struct member, node) {
		if (membership->rules->member_deinit)
			membership->rules->member_deinit(member);
		free(member);
	}
}

/* ---- asking ---- */

static int servers_ask(struct cell_call *call, const struct membership *membership,
		       struct answer *answer)
{
	struct core_servers servers;
	int err = core_get_servers(call, &servers);

	/* An older cellcore knows no servers. */
	if (err)
		return err == CELL_UNIMPLEMENTED ? 0 : err;
	answer->is_server = servers.n_nodes > 0;
	answer->n_servers = servers.n_nodes;
	for (size_t i = 0; !err && i < servers.n_nodes; i++) {
		const struct gateway_member server = { .node = servers.nodes[i],
						       .server = true };

		if (strcmp(server.node, membership->node) != 0)
			err = cell_append(call, answer->n_others, answer->others, server);
	}
	return err;
}

/* Whether the gateway's list can have a member. A lone node does not start its gateway. */
static bool may_have_members(const struct membership *membership,
			     const struct core_replicas *trusted, bool may_have_blocked)
{
	if (!membership->has_gateway)
		return false;
	for (size_t i = 0; i < trusted->n_nodes; i++)
		if (strcmp(trusted->nodes[i], membership->node) != 0)
			return true;
	return may_have_blocked;
}

static int replicas_ask(struct cell_call *call, const struct membership *membership,
			struct answer *answer)
{
	const bool has_blocked = membership->rules->has_blocked;
	struct gateway_member_list mesh;
	struct core_replicas trusted;
	struct answer own = { 0 };
	int err = core_get_replicas(call, &trusted);

	/* cellcore trusts no blocked server, so a server must look for those itself. */
	if (!err && has_blocked)
		err = servers_ask(call, membership, &own);
	if (err || !may_have_members(membership, &trusted, own.is_server))
		return err;
	err = gateway_list_members(call, &mesh);
	for (size_t i = 0; !err && i < mesh.n_members; i++) {
		struct gateway_member it = mesh.members[i];

		if (it.removed)
			continue;
		it.server |= has_blocked && it.is_blocked_server;
		answer->n_servers += it.server;
		if (strcmp(it.node, membership->node) == 0)
			answer->is_server = it.server;
		else if ((own.is_server && it.server) ||
			 strings_have(trusted.nodes, trusted.n_nodes, it.node) ||
			 strings_have(trusted.nodes, trusted.n_nodes, "*"))
			err = cell_append(call, answer->n_others, answer->others, it);
	}
	return err;
}

/* ---- taking the answer ---- */

static const struct gateway_member *answer_find(const struct answer *answer, const char *name)
{
	for (size_t i = 0; i < answer->n_others; i++)
		if (strcmp(answer->others[i].node, name) == 0)
			return &answer->others[i];
	return NULL;
}

/* FOUND is NULL if the answer lacks MEMBER. */
static void member_update(struct member *member, const struct gateway_member *found)
{
	const struct membership_rules *rules = member->membership->rules;

	if (member->is_listed && (!found || member->was_removed)) {
		if (rules->on_change)
			rules->on_change(member, MEMBER_LEFT);
		member->is_listed = false;
		/* Its task sees that it has left, and stops reporting it. */
		if (member->is_due)
			member_wake(member);
	}
	member->was_removed = false;
	member->is_server = found && found->server;
	member->is_linked = found && found->linked;
	if (!found || member->is_listed)
		return;
	member->is_listed = true;
	if (rules->on_change)
		rules->on_change(member, MEMBER_JOINED);
	member_wake(member);
}

static int list_ask(struct cell_call *call, struct membership *membership)
{
	const struct membership_rules *rules = membership->rules;
	struct answer answer = { 0 };
	struct member *member;
	int err = rules->has_replicas ? replicas_ask(call, membership, &answer)
				      : servers_ask(call, membership, &answer);

	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "listing the servers");
	for (size_t i = 0; i < answer.n_others; i++)
		if (!membership_get(membership, answer.others[i].node))
			return no_memory(cell_error_slot(call), "a node");
	membership->is_server = answer.is_server;
	membership->n_servers = answer.n_servers;
	list_walk(member, &membership->members, struct member, node)
		member_update(member, answer_find(&answer, member->name));
	return rules->on_list ? rules->on_list(call, membership) : 0;
}

/* Callers that wait for one update share the next. */
static int list_renew(struct cell_call *call, struct membership *membership,
		      uint64_t max_age_us)
{
	const uint64_t called_us = clock_us(LIST_CLOCK);
	uint64_t now_us;
	int err = task_lock_take(&membership->listing, call);

	if (err)
		return err;
	now_us = clock_us(LIST_CLOCK);
	if (!membership->listed_us || membership->listed_us + max_age_us <= called_us) {
		err = list_ask(cell_within_ms(call, ASK_MS), membership);
		if (!err)
			membership->listed_us = now_us;
	}
	task_lock_release(&membership->listing);
	return err;
}

int membership_update(struct cell_call *call, struct membership *membership)
{
	return list_renew(call, membership, 0);
}

int membership_refresh(struct cell_call *call, struct membership *membership)
{
	return list_renew(call, membership, FRESH_US);
}

/* ---- calls ---- */

static int stranger_refuse(struct cell_call *call, const struct membership *membership,
			   const char *node)
{
	if (membership->rules->has_replicas)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"add %s to \"replicas =\" under [node] in the node.conf of %s", node,
			membership->node);
	if (!membership->is_server)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "%s does not take itself for a server; run the line of "
				   "`cell gateway invite --server` there",
				   membership->node);
	return cell_refuse(call, CELL_PERMISSION_DENIED, "%s does not know %s as a server",
			   membership->node, node);
}

struct member *membership_admit(struct cell_call *call, struct membership *membership)
{
	const char *node = cell_call_peer(call)->node;
	struct member *member;

	if (!facts_caller_is(call, membership->rules->cell)) {
		(void)cell_refuse(call, CELL_PERMISSION_DENIED,
				  "only the cell %s of another node may call this method",
				  membership->rules->cell);
		return NULL;
	}
	if (membership_refresh(call, membership) < 0)
		return NULL;
	/* It may have joined just now. */
	if (!membership_find(membership, node) && membership_update(call, membership) < 0)
		return NULL;
	member = membership_find(membership, node);
	if (!member)
		(void)stranger_refuse(call, membership, node);
	return member;
}

struct cell_call *member_call(struct cell_call *call, const char *cell, const char *node,
			      uint64_t timeout_ms)
{
	char name[2 * (CELL_NAME_MAX + 1)];

	(void)snprintf(name, sizeof name, "%s@%s", cell, node);
	return cell_within_ms(cell_to(call, name, 0), timeout_ms);
}
