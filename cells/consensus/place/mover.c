#include "mover.h"

#include "../rpc/rpc.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <string.h>

#define LOOK_MS 1000
/* Between two steps of a move. */
#define STEP_MS 100
/* A refusal must reach the caller before it gives up. */
#define ANSWER_NS UINT64_C(700000000)

/* ---- on the leader of a log ---- */

/* False: the cluster lacks one of them. A new plan will come. */
static bool list_wanted(const struct catalog *catalog, const struct named_log *log,
			struct roster *ret_roster)
{
	*ret_roster = catalog_members(catalog, log, catalog_wants);
	return ret_roster->n == log->placement.n_wanted;
}

static bool has_work(const struct catalog *catalog, const struct named_log *log)
{
	struct roster wanted;

	return log->group && !log->is_dropped && group_leads(log->group) &&
	       catalog_is_placed(&log->placement) && list_wanted(catalog, log, &wanted) &&
	       (log->placement.is_moving ||
		!group_has_members(log->group, roster_members(&wanted)));
}

/* A leader that was deposed, and does not know it yet, must not report old members. */
static void report(struct consensus *consensus, struct cell_call *call,
		   const struct named_log *log)
{
	const struct consensus_listing arrival = { .log = log->number,
						   .arrived = log->placed_at };

	if (group_read(log->group, call) == 0)
		(void)rpc_update_catalog(consensus, call, &arrival);
}

/*
 * An earlier leader of the log may have seen more of the catalog than this member. So the
 * catalog is read after this member's term has begun. Returns whether there was work.
 */
static bool move_logs(struct consensus *consensus, struct cell_call *call)
{
	const struct catalog *catalog = &consensus->catalog;
	struct job {
		struct named_log *log;
		uint64_t term;
	} *jobs = cell_arena_calloc(cell_arena(call), catalog->by_number.n + 1, sizeof *jobs);
	struct named_log *log;
	size_t n = 0;

	list_walk(log, &catalog->logs, struct named_log, node)
		if (jobs && has_work(catalog, log))
			jobs[n++] = (struct job){ log, group_status(log->group).hard.term };
	if (!n || rpc_update_catalog(consensus, call, NULL))
		return n;
	for (size_t i = 0; i < n; i++) {
		struct roster wanted;

		log = jobs[i].log;
		if (!has_work(catalog, log) ||
		    group_status(log->group).hard.term != jobs[i].term)
			continue;
		(void)list_wanted(catalog, log, &wanted);
		if (group_has_members(log->group, roster_members(&wanted)))
			report(consensus, call, log);
		else
			group_steer(log->group, roster_members(&wanted));
	}
	return true;
}

static void mover_task(struct cell_call *call, void *userdata)
{
	struct consensus *consensus = userdata;
	uint64_t look_ms = 0;

	cell_idle_begin(call);
	for (int err = 0; !err;) {
		struct cell_arena_mark mark = cell_mark(call);
		bool is_active = members_is_active(consensus->members);

		if (is_active && clock_ms(CLOCK_MONOTONIC) >= look_ms) {
			look_ms = clock_ms(CLOCK_MONOTONIC) + LOOK_MS - STEP_MS;
			placer_look(consensus, call);
		}
		if (is_active && move_logs(consensus, call))
			err = cell_sleep_ms(call, STEP_MS);
		else
			err = condition_wait_ms(&consensus->catalog.moves, call, LOOK_MS);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int mover_start(struct consensus *consensus)
{
	return cell_spawn_task(consensus->call, mover_task, consensus);
}

/* ---- before a member leaves ---- */

/* One of the placed logs that MEMBER holds, or NULL. */
static const struct named_log *held_by(const struct catalog *catalog, uint64_t member,
				       size_t *ret_n)
{
	const struct named_log *log, *held = NULL;

	*ret_n = 0;
	list_walk(log, &catalog->logs, struct named_log, node)
		if (catalog_is_placed(&log->placement) && catalog_holds(log, member)) {
			held = held && held->newcomer ? held : log;
			++*ret_n;
		}
	return held;
}

static bool needs(const struct consensus *consensus,
		  const struct consensus_placement *placement, uint64_t member)
{
	size_t n_staying = 0;
	bool is_holder = false;

	for (size_t i = 0; i < placement->n_holders; i++) {
		uint64_t holder = placement->holders[i];

		is_holder |= holder == member;
		n_staying += holder != member &&
			     group_find_member(consensus->store.group, holder) &&
			     groups_hear(consensus->groups, holder);
	}
	return is_holder && n_staying <= placement->n_holders / 2;
}

/* In a move, new holders may have no vote yet, and a removed member may still have one. */
static int check_majorities(const struct consensus *consensus, struct cell_call *call,
			    uint64_t member, const char *node)
{
	const struct named_log *log;

	list_walk(log, &consensus->catalog.logs, struct named_log, node) {
		if (needs(consensus, &log->placement, member) ||
		    (log->placement.is_moving && needs(consensus, &log->settled, member)))
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"the log '%.40s' would have no majority without %s: start its "
				"holders, and run: cell consensus remove %s; if they are lost, "
				"first: cell consensus drop %" PRIu64,
				log->listing.name, node, node, log->number);
	}
	return 0;
}

static int refuse_holder(const struct consensus *consensus, struct cell_call *call,
			 const char *node, const struct named_log *log, size_t n)
{
	const struct consensus_member *newcomer =
		group_find_member(consensus->store.group, log->newcomer);
	const char *home = catalog_home_of(log->listing.name);

	if (home && !log->placement.is_moving)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s still holds '%.80s', which never leaves the region '%s': add a member there, and run this command again",
			node, log->listing.name, home);
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"%s still holds %zu named log%s: '%.40s' waits until its owner '%s' has "
		"caught up on %s; they go on moving, so run this command again",
		node, n, n == 1 ? "" : "s", log->listing.name, log->listing.owner,
		newcomer ? newcomer->node : "the other holders");
}

int mover_free_member(struct consensus *consensus, struct cell_call *call, const char *node,
		      bool is_replaced)
{
	struct consensus_members all = group_status(consensus->store.group).members;
	struct cell_arena_mark mark = cell_mark(call);
	const struct named_log *log;
	uint64_t member = 0;
	size_t n, n_others = 0;
	int err = 0;

	for (size_t i = 0; i < all.n_members; i++)
		if (strcmp(all.members[i].node, node) != 0)
			n_others += all.members[i].votes;
		else if (all.members[i].votes)
			member = all.members[i].id;
	if (!member || !n_others)
		return 0;
	while (!err && (log = held_by(&consensus->catalog, member, &n))) {
		if (is_replaced || !groups_hear(consensus->groups, member))
			return check_majorities(consensus, call, member, node);
		cell_rewind(call, mark);
		err = rpc_ask_vacate(consensus, call, member);
		if (!err && cell_call_left_ns(call) < ANSWER_NS)
			return refuse_holder(consensus, call, node, log, n);
		if (!err)
			err = cell_sleep_ms(call, STEP_MS);
	}
	return err;
}
