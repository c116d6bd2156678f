/*
 * A partner: an accepted mesh while the gateway runs. It has the nodes of that mesh's
 * listing, and this node's links to them. Only a search starts a lookup or a dial.
 */
#pragma once

#include "../peer.h"
#include "export.h"
#include "listing.h"
#include "policy.h"

/* A listing that is older is looked up again when it is next used. */
#define PARTNER_FRESH_NS UINT64_C(60000000000)
/* From the end of a lookup or a dial to the next one, however many callers ask. */
#define PARTNER_PAUSE_NS UINT64_C(200000000)

struct partner_node {
	struct partner *partner; /* NULL: this slot is free */
	struct listing_node listed;
	char place[FOREIGN_PLACE_SIZE]; /* "mesh:acme:3fa9c2d1" */
	struct dial *dial;
	struct trunk *trunk; /* it may still wait for the other end's certificate */
	uint64_t dialled_ns;
	uint64_t failed_ns;    /* when the last attempt failed; 0 = it did not */
	struct cell_error why; /* it did */
	bool is_silent;        /* it failed for want of an answer */
	bool prefers_tls;
};

struct partner {
	struct federation *federation;
	bool is_used;
	struct policy_mesh mesh;
	/*
	 * All its nodes together: they have one share of the gateway's time and tasks. It is
	 * called "mesh:NAME", and is not among the gateway's peers, which are members.
	 */
	struct peer peer;
	struct exports exports;
	struct partner_node nodes[LISTING_NODES_MAX];
	uint64_t sequence, expires_ms; /* of the listing; 0 = none is known */
	bool is_looking;
	uint64_t looked_ns;    /* when the last lookup ended */
	struct cell_error why; /* it failed */
};

/* Make the partners those of the policy. Links of all others are closed. */
void partners_follow(struct federation *federation);
void partners_stop(struct federation *federation);
void partners_free(struct federation *federation);

/* NULL: it is not accepted. */
struct partner *partner_named(const struct federation *federation, const char *name);
struct partner *partner_of_key(const struct federation *federation,
			       const uint8_t key[IDENTITY_KEY_SIZE]);

/* Start a lookup of its listing, unless one runs. Waiters are woken when it ends. */
void partner_look_up(struct partner *partner);

/* Start a link to NODE, which has neither a dial nor a trunk. */
void partner_dial(struct partner_node *node);
/* The link that calls can use; NULL: there is none. */
struct trunk *partner_node_trunk(const struct partner_node *node);
