/* What the cluster's scheduler, its network and its members share. */
#pragma once

#include "cluster.h"

enum packet_kind { PACKET_MESSAGE, PACKET_SNAPSHOT, PACKET_SNAPSHOT_RESULT };

struct packet {
	struct packet *next;
	enum packet_kind kind;
	struct consensus_message message; /* of a snapshot: from, to, index and index_term */
	uint64_t state;
	size_t n_members;
	struct consensus_member members[CLUSTER_MAX];
	struct consensus_entry entries[]; /* and then their data */
};

struct write {
	struct write *next;
	uint64_t number;
	uint64_t due_ns;
	struct raft_mark mark;
	struct packet *waiting; /* to be sent after it */
};

#define LATENCY_NS (MS / 10)

/* With a copy of MESSAGE and its entries. */
struct packet *packet_new(enum packet_kind kind, const struct consensus_message *message);
void packets_free(struct packet *packets);
/* The network takes PACKET, and may lose, repeat or delay it. */
void packet_send(struct packet *packet);

void member_init(struct member *member, unsigned id, unsigned voters);
void member_end_turn(struct member *member);
void member_end_write(struct member *member);
bool member_install(struct member *member, const struct packet *snapshot);
