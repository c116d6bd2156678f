/* The running cell with its own Raft: what its methods share. */
#pragma once

#include "audit.h"
#include "catalog.h"
#include "conf.h"
#include "member/members.h"
#include "place/placer.h"
#include "rpc/relay.h"
#include "store.h"

struct consensus {
	struct cell_call *call; /* the root */
	struct conf conf;
	const char *node; /* this one's name */
	struct trouble trouble;
	struct members *members;
	struct condition news; /* the leader, or the members, may be other ones */
	struct relays relays;

	/* The rest is zero until this node becomes a member. */
	const struct found_record *record;
	struct wal *wal;
	struct groups *groups;
	struct store store;
	struct catalog catalog;
	struct placer placer;
	struct audit audit;
	char spared[FOUND_NODE_MAX]; /* see staffing_spare() */
	uint64_t spared_until_ms;
	bool hears_gateway; /* its notices set mesh_changed */
	struct cell_event mesh_changed;
};

/* Serve until the cell is told to stop. CALL and CONF are set, and the rest is zero. */
int consensus_run(struct consensus *consensus);
/* After the root call is closed. */
void consensus_deinit(struct consensus *consensus);
