/* The running cell: what its methods share. */
#pragma once

#include "group/group.h"
#include "kv/kv.h"
#include "member/members.h"

#define CONSENSUS_STORE_GROUP 1 /* the number of the key-value store's group */

struct consensus {
	struct cell_call *call; /* the root */
	const char *dir;        /* of the state */
	struct members *members;
	/* Of a member; NULL = this node is none: its clients' calls go to the leader's. */
	struct wal *wal;
	struct kv *kv;
	struct peers *peers;
	struct groups *groups;
	struct group *store;
	uint64_t member;
	uint8_t cluster[16];
};

extern const struct kv_key_value_handlers consensus_key_value_handlers;
extern const struct kv_cluster_handlers consensus_cluster_handlers;
