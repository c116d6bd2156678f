/* Requests in flight. Each is sent once more after its time-out, and given up later. */
#pragma once

#include "routing.h"

#include <cell/internal/hash.h>
#include <cell/internal/list.h>

/* Pings at once to strangers who have asked us something. */
#define KAD_GREETINGS_MAX 256

struct kad_node;

enum kad_outcome { KAD_IS_SLOW, KAD_HAS_ANSWERED, KAD_HAS_FAILED };

/* Sends requests, and hears of each: perhaps KAD_IS_SLOW, then one of the other two. */
struct kad_asker {
	struct list requests;
	/* FROM and REPLY are NULL unless it has answered, and are good during the call. */
	void (*on_outcome)(struct kad_asker *asker, unsigned tag, enum kad_outcome outcome,
			   const struct kad_contact *from, const struct kad_packet *reply);
};

struct kad_requests {
	struct hash by_nonce;
	struct list all;
	struct list probes;             /* pings that nobody waits for */
	unsigned n_probes, n_greetings; /* of those: our own, and those to strangers */
	uint64_t due_us;                /* no time-out is earlier */
	struct kad_rtt rtt;             /* to all nodes together */
};

void kad_requests_init(struct kad_requests *requests);
/* All askers have been stopped. */
void kad_requests_deinit(struct kad_requests *requests);

void kad_asker_init(struct kad_asker *asker, typeof(asker->on_outcome) on_outcome);
/* ASKER hears no more. Its requests go on, as the routing table learns from them. */
void kad_asker_stop(struct kad_asker *asker);

/*
 * Send PACKET to TO, whose rtt_us is a guess, or 0. If its id is zeros, any node may answer.
 * ASKER may be NULL. False: there is no memory, and nothing follows.
 */
bool kad_request_send(struct kad_node *node, struct kad_asker *asker, unsigned tag,
		      const struct kad_contact *to, struct kad_packet *packet);

/*
 * Ping AT for the routing table, unless that is under way. For a NULL ID, any node may
 * answer.
 */
void kad_request_probe(struct kad_node *node, const struct kad_id *id,
		       const struct endpoint *at);

/* The same for a node that has asked us something, within KAD_GREETINGS_MAX. */
void kad_request_greet(struct kad_node *node, const struct kad_contact *stranger);

void kad_request_answer(struct kad_node *node, const struct kad_packet *reply);

void kad_requests_expire(struct kad_node *node);
