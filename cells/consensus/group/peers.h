/*
 * The other members: one stream of packets to each, for all groups. What is sent in one turn
 * of the loop travels together.
 */
#pragma once

#include "consensus.cell.h"

#include <cell/cell.h>

struct peers;

struct peers_config {
	struct cell_call *call; /* the root call */
	const uint8_t *cluster; /* 16 bytes; not copied */
	uint64_t member;        /* this one */
	void *userdata;
	/* What was sent to MEMBER since it was last reached may be lost. */
	void (*on_unreachable)(void *userdata, uint64_t member);
};

/* CALL, but its stubs go to the consensus cell of NODE. */
struct cell_call *peers_call(struct cell_call *call, const char *node);
/* The same for one INSTANCE of it, on another connection. */
struct cell_call *peers_call_instance(struct cell_call *call, const char *node,
				      uint64_t instance);

int peers_new(struct peers **ret_peers, const struct peers_config *config,
	      struct cell_error *err);
/* After the root call is closed. NULL is fine. */
void peers_free(struct peers *peers);

/* Keep a stream to each of MEMBERS. One that is listed already keeps its node. */
void peers_list(struct peers *peers, struct consensus_members members);
/* Take all off the list. Those that are not listed again are let go once all is sent. */
void peers_unlist(struct peers *peers);
/* Where MEMBER is; "" = not known. Good until the next wait. */
const char *peers_node(const struct peers *peers, uint64_t member);

/*
 * Send MESSAGE soon; it is encoded at once. It is dropped, and on_unreachable() says so, if
 * there is no way to its member or 4 MiB wait already.
 */
void peers_send(struct peers *peers, const struct consensus_message *message);
/* The same, but it waits for another message to that member, or for peers_flush(). */
void peers_send_later(struct peers *peers, const struct consensus_message *message);
void peers_flush(struct peers *peers);

/*
 * PACKET came from the consensus cell of NODE. Returns 0 if its sender is the member there.
 * CELL_FAILED_PRECONDITION: it is of another cluster, or for another member.
 * CELL_PERMISSION_DENIED: its sender is not listed, and that is not allowed.
 */
int peers_hear(struct peers *peers, const char *node, const struct consensus_packet *packet,
	       bool may_be_unlisted, struct cell_error *err);

/* A heartbeat has passed. With MUST_GREET, each listed member gets a packet, even empty. */
void peers_beat(struct peers *peers, bool must_greet);
/* Heartbeats since MEMBER's last packet; 0 for this one, UINT_MAX for a stranger. */
unsigned peers_silent_beats(const struct peers *peers, uint64_t member);
