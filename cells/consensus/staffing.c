#include "staffing.h"

#include "consensus.h"
#include "member/voters.h"
#include "place/mover.h"
#include "rpc/route.h"

#include "core.cell.h"

#include <cell/internal/checks.h>
#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <stdio.h>
#include <string.h>

/* Between two looks at the mesh: with servers, and without. */
#define LOOK_MS      500
#define LOOK_IDLE_MS 5000
/* A learner that needs longer goes on with the next try. */
#define CHANGE_MS (60 * 1000)
#define SPARED_MS (10 * 60 * 1000)

void staffing_spare(struct consensus *consensus, const char *node)
{
	(void)snprintf(consensus->spared, sizeof consensus->spared, "%s", node);
	consensus->spared_until_ms = clock_ms(CLOCK_MONOTONIC) + SPARED_MS;
}

/* NODE may be NULL, for any. */
static bool has_server(const struct gateway_member_list *mesh, const char *node)
{
	for (size_t i = 0; i < mesh->n_members; i++)
		if (mesh->members[i].server &&
		    (!node || strcmp(mesh->members[i].node, node) == 0))
			return true;
	return false;
}

/* ---- from three voters to five ---- */

static size_t servers_count(const struct gateway_member_list *mesh)
{
	size_t n = 0;

	for (size_t i = 0; i < mesh->n_members; i++)
		n += mesh->members[i].server;
	return n;
}

static size_t voters_count(const struct consensus *consensus)
{
	const struct consensus_members all = group_status(consensus->store.group).members;
	size_t n = 0;

	for (size_t i = 0; i < all.n_members; i++)
		n += all.members[i].votes;
	return n;
}

static bool has_vote(const struct consensus *consensus, const char *node)
{
	const struct consensus_members all = group_status(consensus->store.group).members;

	for (size_t i = 0; i < all.n_members; i++)
		if (all.members[i].votes && strcmp(all.members[i].node, node) == 0)
			return true;
	return false;
}

/* Shards would move, and any two lost voters would then stop some. The owner decides that. */
static bool awaits_owner(const struct consensus *consensus)
{
	return voters_count(consensus) <= VOTERS_FEW && groups_have_placed(consensus->groups);
}

/* A server that is not known to be upgraded, or NULL. As leader it would keep only three. */
static const char *old_server_find(const struct consensus *consensus, struct cell_call *call,
				   const struct gateway_member_list *mesh)
{
	for (size_t i = 0; i < mesh->n_members; i++) {
		const struct gateway_member *member = &mesh->members[i];
		struct consensus_standing standing;

		if (!member->server || strcmp(member->node, consensus->node) == 0)
			continue;
		if (!member->linked || route_ask(call, member->node, &standing) < 0 ||
		    !standing.wants_five)
			return member->node;
	}
	return NULL;
}

/* How many voters the cluster may grow to now. */
static size_t voters_allowed(const struct consensus *consensus, struct cell_call *call,
			     const struct gateway_member_list *mesh)
{
	const size_t n_voters = voters_count(consensus);

	if (servers_count(mesh) < VOTERS_MANY || n_voters < VOTERS_FEW)
		return VOTERS_FEW;
	if (n_voters >= VOTERS_MANY)
		return VOTERS_MANY;
	if (awaits_owner(consensus) || old_server_find(consensus, call, mesh))
		return VOTERS_FEW;
	return VOTERS_MANY;
}

static int mesh_list(struct cell_call *call, struct gateway_member_list *ret_mesh)
{
	struct core_node_status node;
	int err = core_status(call, &node);

	*ret_mesh = (struct gateway_member_list){ 0 };
	if (err || !*node.gateway)
		return err;
	return gateway_list_members(call, ret_mesh);
}

static const char *remedy_find(struct checks *checks, const struct consensus *consensus,
			       const struct gateway_member_list *mesh)
{
	const char *old = old_server_find(consensus, checks->call, mesh);

	if (old)
		return checks_text(checks, "upgrade Cell on %s, and let it run consensus",
				   old);
	for (size_t i = 0; awaits_owner(consensus) && i < mesh->n_members; i++)
		if (mesh->members[i].server && !has_vote(consensus, mesh->members[i].node))
			return checks_text(
				checks,
				"shards keep their three copies, and will spread over all voters; to accept that, run: cell consensus add %s",
				mesh->members[i].node);
	return "wait; if it lasts, see `cell health consensus`";
}

int staffing_check(struct checks *checks, const struct consensus *consensus)
{
	struct gateway_member_list mesh;
	const char *reason;
	size_t n_voters;
	int err;

	if (!group_leads(consensus->store.group))
		return 0;
	err = mesh_list(checks->call, &mesh);
	n_voters = voters_count(consensus);
	if (err || servers_count(&mesh) < VOTERS_MANY || n_voters >= VOTERS_MANY)
		return err;
	reason = checks_text(
		checks,
		"%zu servers have only %zu voters, so tables outlast fewer losses than keys",
		servers_count(&mesh), n_voters);
	checks_fail(checks, "voters", reason, remedy_find(checks, consensus, &mesh));
	return 0;
}

/* ---- changes ---- */

/* The names are in CALL, since the members change while it waits. */
static struct voters_change plan(struct consensus *consensus, struct cell_call *call,
				 const struct gateway_member_list *mesh, unsigned turn)
{
	const size_t n_allowed = voters_allowed(consensus, call, mesh);
	struct consensus_members all = group_status(consensus->store.group).members;
	bool is_spared = clock_ms(CLOCK_MONOTONIC) < consensus->spared_until_ms;
	struct voter members[RAFT_MEMBERS_MAX];

	for (size_t i = 0; i < all.n_members; i++) {
		members[i] = (struct voter){
			.node = cell_arena_strdup(cell_arena(call), all.members[i].node),
			.votes = all.members[i].votes,
			.answers = groups_hear(consensus->groups, all.members[i].id),
		};
		if (!members[i].node)
			return (struct voters_change){ 0 };
	}
	return voters_plan(members, all.n_members, n_allowed, mesh,
			   is_spared ? consensus->spared : "", turn);
}

static int carry_out(struct consensus *consensus, struct cell_call *call,
		     struct voters_change change)
{
	const char *leaver = change.remove ?: "";
	int err = mover_free_member(consensus, call, leaver, change.add != NULL);

	if (err)
		return err;
	if (change.add)
		return members_add(consensus->members, call, change.add, leaver);
	return members_remove(consensus->members, call, leaver);
}

/* An election or a restart may fail one try, so only a second failure is a fault. */
static void report(struct consensus *consensus, struct voters_change change, const char *why)
{
	if (change.add)
		trouble_set(&consensus->trouble, TROUBLE_VOTERS,
			    "the server %s gets no vote: %s", change.add, why);
	else
		trouble_set(&consensus->trouble, TROUBLE_VOTERS,
			    "%s has left the mesh, but keeps its vote: %s", change.remove,
			    why);
}

/* The notices end with the gateway. The next look then starts this task again. */
static void attend_task(struct cell_call *call, void *userdata)
{
	struct gateway_attend_cursor notices = gateway_attend(call);
	const struct cell_arena_mark mark = cell_mark(call);
	struct consensus *consensus = userdata;

	cell_idle_begin(call);
	while (gateway_attend_next(&notices)) {
		cell_event_set(&consensus->mesh_changed);
		cell_rewind(call, mark);
	}
	(void)gateway_attend_end(&notices);
	cell_idle_end(call);
	consensus->hears_gateway = false;
}

/* Each server votes and answers. The gateway will tell of a change. */
static bool is_settled(const struct consensus *consensus,
		       const struct gateway_member_list *mesh)
{
	const struct consensus_members all = group_status(consensus->store.group).members;

	if (!has_server(mesh, NULL))
		return true;
	for (size_t i = 0; i < all.n_members; i++)
		if (!all.members[i].votes || !groups_hear(consensus->groups, all.members[i].id))
			return false;
	return consensus->hears_gateway && all.n_members == servers_count(mesh);
}

/* Returns the pause before the next look. *N_FAILED counts the failures in a row. */
static uint64_t look(struct consensus *consensus, struct cell_call *call, unsigned *n_failed)
{
	struct gateway_member_list mesh;
	struct voters_change change;
	int err = mesh_list(call, &mesh);

	if (err)
		return LOOK_MS;
	if (has_server(&mesh, NULL) && !consensus->hears_gateway)
		consensus->hears_gateway =
			cell_spawn_task(consensus->call, attend_task, consensus) == 0;
	/* The next server of that name is another machine. */
	if (!has_server(&mesh, consensus->spared))
		consensus->spared_until_ms = 0;
	change = plan(consensus, call, &mesh, *n_failed);
	if (change.add || change.remove)
		err = carry_out(consensus, cell_within_ms(call, CHANGE_MS), change);
	if (!err || change.is_check) {
		*n_failed = 0;
		trouble_clear(&consensus->trouble, TROUBLE_VOTERS);
		return is_settled(consensus, &mesh) ? LOOK_IDLE_MS : LOOK_MS;
	}
	if (++*n_failed > 1)
		report(consensus, change, cell_error(call)->text);
	return LOOK_MS;
}

/* Wait PAUSE_MS, or until the mesh changes. Looks are at least LOOK_MS apart. */
static int pause_take(struct consensus *consensus, struct cell_call *call, uint64_t pause_ms)
{
	const int err = cell_sleep_ms(call, LOOK_MS);

	if (!err && pause_ms > LOOK_MS)
		(void)cell_event_wait(cell_within_ms(call, pause_ms - LOOK_MS),
				      &consensus->mesh_changed);
	return err;
}

static void staffing_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct consensus *consensus = userdata;
	unsigned n_failed = 0;
	int err = 0;

	cell_idle_begin(call);
	while (!err) {
		if (group_leads(consensus->store.group)) {
			err = pause_take(consensus, call, look(consensus, call, &n_failed));
		} else {
			n_failed = 0;
			trouble_clear(&consensus->trouble, TROUBLE_VOTERS);
			err = condition_wait(&consensus->news, call);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int staffing_start(struct consensus *consensus)
{
	return cell_spawn_task(consensus->call, staffing_task, consensus);
}
