#include "staffing.h"

#include "consensus.h"
#include "member/voters.h"
#include "place/mover.h"

#include "core.cell.h"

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

/* The names are in CALL, since the members change while it waits. */
static struct voters_change plan(struct consensus *consensus, struct cell_call *call,
				 const struct gateway_member_list *mesh, unsigned turn)
{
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
	return voters_plan(members, all.n_members, mesh, is_spared ? consensus->spared : "",
			   turn);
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

/* Returns the pause before the next look. *N_FAILED counts the failures in a row. */
static uint64_t look(struct consensus *consensus, struct cell_call *call, unsigned *n_failed)
{
	struct gateway_member_list mesh = { 0 };
	struct voters_change change;
	struct core_node_status node;
	int err = core_status(call, &node);

	if (!err && *node.gateway)
		err = gateway_list_members(call, &mesh);
	if (err)
		return LOOK_MS;
	/* The next server of that name is another machine. */
	if (!has_server(&mesh, consensus->spared))
		consensus->spared_until_ms = 0;
	change = plan(consensus, call, &mesh, *n_failed);
	if (change.add || change.remove)
		err = carry_out(consensus, cell_within_ms(call, CHANGE_MS), change);
	if (!err || change.is_check) {
		*n_failed = 0;
		trouble_clear(&consensus->trouble, TROUBLE_VOTERS);
		return has_server(&mesh, NULL) ? LOOK_MS : LOOK_IDLE_MS;
	}
	if (++*n_failed > 1)
		report(consensus, change, cell_error(call)->text);
	return LOOK_MS;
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
			err = cell_sleep_ms(call, look(consensus, call, &n_failed));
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
