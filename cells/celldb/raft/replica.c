/* The set of replicas, and what each knows of its log. */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HAND_OVER_MS 1000
/* A node without a copy names the same leader for so long. */
#define LEADER_FRESH_MS 2000

/* ---- one ---- */

bool replica_is_self(const struct replica *replica, const char *node)
{
	return strcmp(node, peers_self(replica->context->peers)) == 0;
}

/* Clients take CELL_ABORTED for a conflict, and run their transaction again at once. */
int replica_restate(const struct replica *replica, struct cell_call *call, int status)
{
	if (status >= 0 || cell_call_is_cancelled(call))
		return status;
	if (status == CELL_INVALID_ARGUMENT && replica->home)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"consensus on this node is too old for '%s' (run: cell restart consensus)",
			replica->name);
	if (status != CELL_FAILED_PRECONDITION && status != CELL_RESOURCE_EXHAUSTED)
		status = CELL_UNAVAILABLE;
	return cell_wrap(cell_error_slot(call), status, "the database '%s'", replica->name);
}

static void location_note(struct replica *replica, const struct logs_location *location)
{
	if (replica->follower.is_following)
		return;
	replica->follower.log.log = location->log;
	replica->located_ms = location->was_lost ? 0 : clock_ms(CLOCK_MONOTONIC);
	follower_note(&replica->follower, location->leader, location->nodes,
		      location->n_nodes);
	if (location->is_here)
		follow_start(replica);
}

int replica_refuse_lost(const struct replica *replica, struct cell_call *call)
{
	return cell_refuse(call, CELL_DATA_LOSS,
			   "the rows of '%s' were lost when the cluster was recovered; see "
			   "\"A lost majority\" in cell-replication(7)",
			   replica->name);
}

int replica_locate(struct replica *replica, struct cell_call *call)
{
	struct logs_location location;
	int r = logs_locate(call, &replica->follower.name, &location);

	if (r < 0)
		return replica_restate(replica, call, r);
	location_note(replica, &location);
	if (location.was_lost)
		return replica_refuse_lost(replica, call);
	return 0;
}

void replica_refresh(struct replica *replica, struct cell_call *call)
{
	struct logs_location location;
	int r;

	if (!replica->home || !replica->follower.log.log || replica->copy)
		return;
	r = logs_find(call, &replica->follower.name, &location);
	if (r == 0)
		location_note(replica, &location);
	if (r != CELL_NOT_FOUND || replica->follower.is_following)
		return;
	replica->follower.log.log = 0;
	replica->located_ms = 0;
	replica->follower.place.n_holders = 0;
	replica->follower.place.leader[0] = '\0';
}

int replica_exists(struct replica *replica, struct cell_call *call)
{
	struct peers *peers = replica->context->peers;
	struct logs_location location;
	const char *alone;
	int r;

	if (replica->follower.log.log || replica->alone || path_exists(replica->dir))
		return 1;
	alone = cell_arena_printf(cell_arena(call), "%s/alone/%s", replica->context->dir,
				  replica->name);
	if (!alone)
		return no_memory(cell_error_slot(call), "a path");
	if (path_exists(alone))
		return 1;
	peers_refresh(peers, call);
	r = peers_are_named(peers) ? peers_cluster(peers, call) : PEERS_ALONE;
	if (r == 0)
		r = logs_find(call, &replica->follower.name, &location);
	if (r == PEERS_ALONE || r == CELL_NOT_FOUND || r == CELL_FAILED_PRECONDITION)
		return 0;
	if (r < 0)
		return replica_restate(replica, call, r);
	location_note(replica, &location);
	return 1;
}

bool replica_writes_here(const struct replica *replica)
{
	return replica->alone || replica_leads(replica);
}

const char *replica_leader(struct replica *replica, struct cell_call *call)
{
	struct peers *peers = replica->context->peers;
	struct logs_location location;

	if (peers_cluster(peers, call) == PEERS_ALONE)
		return peers_self(peers);
	if (replica->follower.is_following ||
	    clock_ms(CLOCK_MONOTONIC) < replica->located_ms + LEADER_FRESH_MS)
		return replica->follower.place.leader;
	if (logs_find(call, &replica->follower.name, &location) < 0)
		return "";
	location_note(replica, &location);
	return replica->follower.place.leader;
}

/* ---- all ---- */

static bool is_name(const char *name)
{
	const char *number = strncmp(name, "shard-", 6) == 0 ? name + 6 : "";
	size_t digits = strspn(number, "0123456789");
	char home[HOME_NAME_MAX + 1];

	return strcmp(name, REPLICA_RAFT) == 0 || home_of_name(name, home) ||
	       (digits && digits <= 3 && !number[digits] && (digits == 1 || *number != '0'));
}

static void names_set(struct replica *replica, const char *name)
{
	struct logs_name *log = &replica->follower.name;
	char home[HOME_NAME_MAX + 1];

	(void)snprintf(replica->name, sizeof replica->name, "%s", name);
	strcpy(replica->log_name, replica->name);
	log->name = replica->log_name;
	/* The leaders of shards are evened out instead, since they share the load. */
	if (strcmp(name, REPLICA_RAFT) == 0)
		log->is_steered = true;
	else
		log->copies = REPLICA_SHARD_COPIES;
	if (!home_of_name(name, home))
		return;
	(void)snprintf(replica->log_name, sizeof replica->log_name, "%s@%s", replica->name,
		       home);
	replica->home = strchr(replica->log_name, '@') + 1;
	log->regions = &replica->home;
	log->n_regions = 1;
}

int replicas_check_place(struct cell_call *call, const char *name)
{
	struct replica replica = { 0 };
	struct logs_location location;
	int r;

	names_set(&replica, name);
	r = logs_locate(call, &replica.follower.name, &location);
	return r == CELL_FAILED_PRECONDITION ? r : 0;
}

int replicas_get(struct replicas *all, struct cell_call *call, const char *name,
		 struct replica **ret)
{
	struct replica *replica;

	list_walk(replica, &all->all, struct replica, link) {
		if (strcmp(replica->name, name) == 0) {
			*ret = replica;
			return 0;
		}
	}
	if (!is_name(name))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no database is called '%s'",
				   name);
	replica = calloc(1, sizeof *replica);
	if (!replica)
		return no_memory(cell_error_slot(call), "the database '%s'", name);
	replica->all = all;
	replica->context = all->context;
	names_set(replica, name);
	(void)snprintf(replica->dir, sizeof replica->dir, "%s/%s", all->context->dir, name);
	follow_init(replica);
	lead_init(replica);
	list_append(&all->all, &replica->link);
	*ret = replica;
	return 0;
}

struct replicas *replicas_new(struct context *context)
{
	struct replicas *all = calloc(1, sizeof *all);

	if (all) {
		all->context = context;
		list_init(&all->all);
	}
	return all;
}

void replicas_on_use(struct replicas *all, replica_use_fn *fn, void *self)
{
	all->on_use = fn;
	all->on_use_self = self;
}

void replicas_each_led(struct replicas *all, void (*fn)(struct database *db))
{
	struct replica *replica;

	list_walk(replica, &all->all, struct replica, link) {
		struct database *db = replica_leads(replica) ? replica->copy : replica->alone;

		if (db)
			fn(db);
	}
}

void replicas_start(struct replicas *all)
{
	struct cell_call *call = all->context->call;
	struct cell_arena_mark mark = cell_mark(call);
	struct replica *replica = NULL;
	const char **names;
	size_t n = 0;

	/* Without the list, a copy is opened when the leader or a client asks for it. */
	(void)folder_list(all->context->dir, "*", cell_arena(call), &names, &n, NULL);
	for (size_t i = 0; i < n; i++)
		if (is_name(names[i]) && replicas_get(all, call, names[i], &replica) == 0)
			follow_start(replica);
	cell_rewind(call, mark);
}

void replicas_hand_over(struct replicas *all, struct cell_call *call)
{
	struct cell_call *soon = cell_within_ms(call, HAND_OVER_MS);
	struct replica *replica;

	list_walk(replica, &all->all, struct replica, link)
		if (replica_leads(replica))
			follower_hand_over(&replica->follower, soon);
}

void replicas_leave_alone(struct replicas *all)
{
	struct replica *replica;

	list_walk(replica, &all->all, struct replica, link)
		database_retire(cell_steal(&replica->alone));
}

void replicas_stop(struct replicas *all)
{
	struct replica *replica;

	all->is_stopped = true;
	list_walk(replica, &all->all, struct replica, link)
		lead_close(replica);
}

void replicas_free(struct replicas *all)
{
	struct replica *replica;

	if (!all)
		return;
	list_walk(replica, &all->all, struct replica, link) {
		database_unref(replica->alone);
		audit_unpin(replica);
		database_unref(replica->copy);
		health_clear(&all->context->health, &replica->keys.trouble);
		health_clear(&all->context->health, &replica->audit.trouble);
		health_clear(&all->context->health, &replica->trouble);
		health_clear(&all->context->health, &replica->room_trouble);
		lead_deinit(replica);
		free(replica);
	}
	free(all);
}
