/*
 * This node's place in the cluster: it founds one, joins one, or only knows where the leader
 * is. found.h decides; this carries it out, and serves the service Consensus.
 */
#pragma once

#include "../group/group.h"
#include "found.h"

struct members;

struct members_config {
	struct cell_call *call; /* the root call */
	struct trouble *trouble;
	const char *dir;  /* the state folder */
	const char *node; /* this one's name */
	/* Woken when the leader may be another one. The groups wake it, too. */
	struct condition *news;
	void *userdata;
	/*
	 * This node is a member: called in members_start(), or once at any later time. It
	 * opens the groups, GROUP_STORE among them. An error ends the cell.
	 */
	int (*on_member)(void *userdata, const struct found_record *record,
			 struct groups **ret_groups, struct cell_error *err);
};

/* RECORD is what found_load() gave. Free *ret_members after a failure, too. */
int members_start(struct members **ret_members, const struct members_config *config,
		  const struct found_record *record, struct cell_error *err);
/* After the root call is closed. NULL is fine. */
void members_free(struct members *members);

const struct found_record *members_record(const struct members *members);
/* This node has become a voter, and was not removed since. Else it only forwards. */
bool members_is_active(const struct members *members);
/* This node would found a cluster, but promises to one that NODE began may hold it up. */
bool members_await_founder(const struct members *members, const char *node);
/* The owner says that NODE, which began to found a cluster, is lost for good. */
int members_forget_founder(struct members *members, struct cell_call *call, const char *node);

/* Whether CALL comes from a consensus cell; the second one refuses all others. */
bool members_is_fellow(const struct cell_call *call);
int members_check_fellow(struct cell_call *call);

/* ---- leader.c ---- */

/* The leader's node as far as it is known now; "" = none, or it cannot be reached. */
const char *leader_node(const struct members *members);

/*
 * Wait until leader_node() names one, while an election may bring one. Returns 0,
 * CELL_FAILED_PRECONDITION (there is no cluster), CELL_ABORTED (no majority is in reach), or
 * why CALL ended.
 */
int leader_await(struct members *members, struct cell_call *call);

/* The leader refused a call, or is slow. A node that is no member asks the others again. */
void leader_doubt(struct members *members);

/* ---- admit.c: on the leader ---- */

/*
 * Have NODE join, and wait until it votes. Its node's old member goes in the same change, as
 * does the one on REPLACES ("" = nobody). The statuses of Cluster.Add in proto/kv.proto.
 */
int members_add(struct members *members, struct cell_call *call, const char *node,
		const char *replaces);
/* The statuses of Cluster.Remove. A leader that is to go hands over, and says ABORTED. */
int members_remove(struct members *members, struct cell_call *call, const char *node);
