/*
 * A lookup decides whom to ask next for the nodes closest to a target. It sends nothing.
 *
 * First, KAD_ALPHA disjoint paths approach the target. Each follows only the contacts that
 * its own nodes have named, and no node is on two paths, so a liar captures one path at most.
 * Then the lookup closes in: it asks all of the KAD_K closest nodes that it knows, at once.
 *
 * We know how dense the DHT is from our own neighbours. A result that is much too sparse
 * means that every path was misled or has died, and more paths start from unused contacts.
 */
#pragma once

#include "packet.h"

#define KAD_ALPHA      3
#define KAD_PATHS_MAX  16
#define KAD_STARTS     32
#define KAD_CANDIDATES 256

enum kad_state {
	KAD_FRESH,
	KAD_ASKED,
	KAD_SLOW, /* its time-out is over: the lookup goes on, but an answer still counts */
	KAD_ANSWERED,
	KAD_FAILED
};

struct kad_candidate {
	struct kad_contact contact; /* rtt_us: as we expect it, or have measured it */
	uint8_t state;
	uint8_t path; /* that asked it; KAD_PATHS_MAX: none */
	uint8_t hops;
	bool is_start;
	uint32_t known_to; /* a bit for each path */
	/* The lookup's user fills these. */
	uint8_t pages;
	uint64_t last_owner; /* the start of that of its last announcement */
	bool has_record;
	uint64_t token;
	uint64_t sequence; /* of the record that it has; 0: none */
};

struct kad_path {
	uint64_t closest; /* the distance of its best node that has answered */
	unsigned in_flight;
	bool has_stumbled; /* a node was slow or failed, so it asks several at once */
	bool has_ended;
};

struct kad_lookup_options {
	uint64_t radius; /* see kad_routing_radius() */
	unsigned paths;
	bool prefers_near;
	/* A path goes on within the radius, until kad_lookup_end_path(). */
	bool goes_deep;
	bool only_paths; /* do not close in */
};

struct kad_lookup {
	struct kad_id target;
	struct kad_lookup_options options;
	unsigned n, n_paths;
	bool is_closing;
	unsigned width; /* requests in flight while it closes in; its user may lower it */
	struct kad_path paths[KAD_PATHS_MAX];
	/* By distance. */
	uint64_t distances[KAD_CANDIDATES];
	uint8_t order[KAD_CANDIDATES];
	struct kad_candidate candidates[KAD_CANDIDATES]; /* one that was asked never moves */
};

void kad_lookup_init(struct kad_lookup *lookup, const struct kad_id *target,
		     const struct kad_lookup_options *options);

/* Add a contact of our own, at most KAD_STARTS + 1. Returns it, or NULL if it is known. */
struct kad_candidate *kad_lookup_start_at(struct kad_lookup *lookup,
					  const struct kad_contact *contact);

/* A node to ask now; it counts as asked. NULL: none until something happens. */
struct kad_candidate *kad_lookup_next(struct kad_lookup *lookup);

void kad_lookup_slow(struct kad_lookup *lookup, struct kad_candidate *candidate);
void kad_lookup_failed(struct kad_lookup *lookup, struct kad_candidate *candidate);
void kad_lookup_answered(struct kad_lookup *lookup, struct kad_candidate *candidate);
/* The node FROM has named CONTACT. */
void kad_lookup_learn(struct kad_lookup *lookup, const struct kad_candidate *from,
		      const struct kad_contact *contact);
/* Whether a candidate with ID, at any address, has `has_record` set. */
bool kad_lookup_has_record_of(const struct kad_lookup *lookup, const struct kad_id *id);
/* The path of CANDIDATE has reached its goal. False if it had done so before. */
bool kad_lookup_end_path(struct kad_lookup *lookup, const struct kad_candidate *candidate);

/* After kad_lookup_next() gave NULL: whether no answer that matters is still due. */
bool kad_lookup_is_done(const struct kad_lookup *lookup, bool waits_for_slow);

/* The closest nodes that have answered, in order; returns how many. */
unsigned kad_lookup_closest(struct kad_lookup *lookup, struct kad_candidate *out[KAD_K]);

/*
 * Whether the KAD_K closest nodes crowd the target so much that somebody must have put
 * them there.
 */
bool kad_lookup_is_crowded(struct kad_lookup *lookup);
/* The same for the nodes that it has heard of, whether they exist or not. */
bool kad_lookup_may_be_crowded(const struct kad_lookup *lookup);
