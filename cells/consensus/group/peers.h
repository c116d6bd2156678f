/*
 * The other members: one stream of packets to each, for all groups, and snapshots beside it.
 * What is sent in one turn of the loop travels together.
 */
#pragma once

#include "consensus.cell.h"

#include <cell/cell.h>

struct peers;

struct peers_config {
	struct cell_call *call; /* the root call */
	uint8_t cluster[16];
	uint64_t member; /* this one */
	void *userdata;
	/* PACKET came, from a member of this cluster; it is gone after. */
	void (*on_packet)(void *userdata, const struct consensus_packet *packet);
	/* What was sent to MEMBER since it was last reached may be lost. Once for each break.
	 */
	void (*on_unreachable)(void *userdata, uint64_t member);
	/* A snapshot was delivered, and is durable there; INDEX 0 = it failed. */
	void (*on_sent)(void *userdata, uint64_t group, uint64_t member, uint64_t index);
};

int peers_new(struct peers **ret_peers, const struct peers_config *config,
	      struct cell_error *err);
/* After the root call is closed. NULL is fine. */
void peers_free(struct peers *peers);

/*
 * Where members are. Those that are not listed any more are let go once all is sent; one that
 * is not listed, but sends to us, is answered: who joins knows no other way to the leader.
 */
void peers_set_members(struct peers *peers, const struct consensus_members *members);

/*
 * To MESSAGE->to, soon; it is encoded at once. Dropped, and told by on_unreachable(), if
 * there is no way to it or 4 MiB wait already.
 */
void peers_send(struct peers *peers, const struct consensus_message *message);

/* What a snapshot is read from: the next bytes, *ret_len 0 at the end; CLOSE in any case. */
struct peers_source {
	void *self;
	int (*read)(void *self, size_t max, const void **ret_data, size_t *ret_len,
		    struct cell_error *err);
	void (*close)(void *self);
};

/*
 * FIRST has the group, the member TO, and what is in the snapshot; it is copied. SOURCE is
 * read as fast as the other side takes it; on_sent() says how it ended, perhaps at once.
 */
void peers_install(struct peers *peers, const struct consensus_chunk *first,
		   const struct peers_source *source);

/* A packet that came from the consensus cell of NODE (members.c). 0 or the status for it. */
int peers_receive(struct peers *peers, const char *node,
		  const struct consensus_packet *packet, struct cell_error *err);
