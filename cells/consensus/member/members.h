/*
 * This node's place in the cluster: of which it is a member, or how it becomes one (found.h),
 * and the methods that members call, proto/consensus.proto.
 */
#pragma once

#include "../group/group.h"
#include "../group/peers.h"

#include <cell/cell.h>

struct members;

/* What a member is made of. All of it is good during the call. */
struct membership {
	uint8_t cluster[16];
	uint64_t member; /* its id */
	/* With these its first group begins, if the log does not have it: a founder alone, or
	 * those who invited it, and who have a log for it. */
	struct consensus_members members;
};

struct members_config {
	struct cell_call *call; /* the root call */
	const char *dir;        /* the state folder; copied */
	bool is_wanted; /* the owner started the cell here (CELL_START): it wants to be a
			   member */
	void *userdata;
	/*
	 * This node is a member: at once in members_start(), or once at any time later. Open
	 * what a member has, and give it back. 0, or why the cell must end.
	 */
	int (*on_member)(void *userdata, const struct membership *membership,
			 struct peers **ret_peers, struct group **ret_first,
			 struct cell_error *err);
	/*
	 * A snapshot comes: FIRST, without data, then the others from REST. 0 once it is
	 * durable and in use, CELL_ABORTED if it is not needed. If CALL is cancelled when
	 * REST ends, it was not all.
	 */
	int (*on_install)(void *userdata, struct cell_call *call,
			  const struct consensus_chunk *first,
			  struct consensus_chunk_source *rest);
};

/* Also serves the methods. CELL_DATA_LOSS: the state folder contradicts itself. */
int members_start(struct members **ret_members, const struct members_config *config,
		  struct cell_error *err);
/* After the root call is closed. NULL is fine. */
void members_free(struct members *members);

/*
 * For handlers: on which node the leader is, in memory of CALL; this one's own name if it
 * leads itself. Others are asked if this one does not know, for at most an election's time.
 * CELL_FAILED_PRECONDITION: there is no cluster. CELL_ABORTED: it has no leader now.
 */
int members_find_leader(struct members *members, struct cell_call *call,
			const char **ret_node);

/* It was not there any more: next time, look anew. */
void members_forget_leader(struct members *members);

/*
 * On the leader: have NODE's cell join, and wait until it has caught up and votes. With
 * REPLACES (NULL or "" = nobody) that node's member goes in the same change. The statuses of
 * Cluster.Add in proto/kv.proto.
 */
int members_add(struct members *members, struct cell_call *call, const char *node,
		const char *replaces);
