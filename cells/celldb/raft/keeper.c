/*
 * The upkeep of a copy. It keeps the copy's age low for stale reads, wakes the celldbs of the
 * other holders, moves the lead to the writers, and looks for a full disk.
 */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <string.h>

#define ASK_MS 500

/* A holder that does not answer counts as what it last said. */
static void holder_wake(struct replica *replica, struct cell_call *call, size_t i)
{
	char node[FOLLOWER_NODE_SIZE];
	struct replica_awake awake;
	struct cell_call *to;

	memcpy(node, replica->follower.place.holders[i], sizeof node);
	if (replica_is_self(replica, node) ||
	    peers_to(replica->context->peers, call, node, &to) < 0 ||
	    replica_wake(cell_within_ms(to, ASK_MS),
			 &(struct replica_database){ replica->name }, &awake) < 0)
		return;
	if (!awake.knows_pieces)
		*node = '\0';
	memcpy(replica->upgraded[i], node, sizeof node);
}

/* A celldb starts when somebody calls it. */
static void holders_wake(struct replica *replica, struct cell_call *call)
{
	for (size_t i = 0; replica_leads(replica) && i < replica->follower.place.n_holders;
	     i++)
		holder_wake(replica, call, i);
}

bool keeper_all_know_pieces(struct replica *replica, struct cell_call *call)
{
	holders_wake(replica, call);
	for (size_t i = 0; i < replica->follower.place.n_holders; i++) {
		const char *node = replica->follower.place.holders[i];

		if (!replica_is_self(replica, node) &&
		    strcmp(replica->upgraded[i], node) != 0)
			return false;
	}
	return true;
}

/* A large commit would begin anew at the next leader. */
static void lead_steer(struct replica *replica, struct cell_call *call)
{
	struct follower *follower = &replica->follower;
	char node[FOLLOWER_NODE_SIZE];
	const char *favourite;

	if (!follower->name.is_steered || !replica_leads(replica) || replica->n_staged)
		return;
	favourite =
		traffic_judge(&replica->traffic, &follower->place, clock_ms(CLOCK_MONOTONIC));
	if (!favourite)
		return;
	memcpy(node, favourite, sizeof node);
	if (logs_steer(call,
		       &(struct logs_steering){ .log = follower->log.log, .node = node },
		       &(struct logs_done){ 0 }) == 0)
		cell_log(CELL_LOG_INFO, "raft", "lead_to_writers", "database=%s node=%s",
			 replica->name, node);
}

void keeper_round(struct follower *follower, struct cell_call *call)
{
	struct replica *replica = replica_of_follower(follower);
	const uint64_t now_ns = clock_ns(CLOCK_BOOTTIME);
	const uint64_t age_ns = KEEPER_ROUND_MS / 2 * UINT64_C(1000000);

	lead_take(replica);
	(void)route_catch_up(replica, cell_within_ms(call, KEEPER_ROUND_MS),
			     now_ns > age_ns ? now_ns - age_ns : 1);
	holders_wake(replica, call);
	keys_look(replica);
	audit_keep(replica, cell_within_ms(call, KEEPER_ROUND_MS));
	lead_steer(replica, cell_within_ms(call, KEEPER_ROUND_MS));
}

/* A full copy still takes the commits that fit. A lone one has nobody to lead in its place.
 */
bool keeper_check_room(struct follower *follower)
{
	struct replica *replica = replica_of_follower(follower);
	const bool is_full = replica->copy && follower->place.n_holders > 1 &&
			     follower_room_is_full(cell_store_room(replica->copy->store));

	if (is_full)
		health_set(&replica->context->health, &replica->room_trouble,
			   "the copy of '%s' is full, or nearly so: make room on its disk, "
			   "or raise CELL_CELLDB_MAX if it is set",
			   replica->name);
	else
		health_clear(&replica->context->health, &replica->room_trouble);
	return is_full;
}
