/*
 * One cluster in a mesh, never two, whatever starts first: who founds it, who joins, and who
 * only forwards. Without I/O: what other nodes answer and the time go in, what to ask them
 * comes out.
 *
 * Who founds needs the promise of a majority of the mesh's nodes. A node promises itself to
 * one founding at a time, and keeps that over a crash; so two of them cannot both succeed.
 * Each try has a name of its own, made of a random part, which belongs to the founder's
 * store, and a number. A founder never goes back to an older try: who gave a promise to one
 * is free once he hears of a newer one, or that its founder does not found any more. A
 * founder that lost its store frees nobody: perhaps the cluster is there. Then its owner must
 * say that it is lost.
 *
 * A cluster that was recovered from a survivor has its old name with a higher number. So it
 * gets the promises to the old one, and the old members know their successor when they hear
 * it.
 */
#pragma once

#include "consensus.cell.h"

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FOUND_NODE_MAX 64 /* a node's name, with its NUL */

enum found_state {
	FOUND_FREE,     /* belongs to nothing */
	FOUND_PROMISED, /* to the founder of CLUSTER */
	FOUND_FOUNDING, /* founds CLUSTER itself, and is promised to itself */
	FOUND_MEMBER,   /* of CLUSTER, for as long as the store lives */
};

/* What must be durable before anybody hears of it. */
struct found_record {
	uint64_t member; /* this node's id as a member; random, never 0 */
	enum found_state state;
	uint8_t cluster[16];
	uint8_t tried[16];            /* its newest try: a random part, and a number */
	char founder[FOUND_NODE_MAX]; /* PROMISED: the node */
	bool has_founded;             /* MEMBER: the first one, until its log has begun */
	bool has_voted;     /* MEMBER: it does not ask to be added any more, also if it was
			       removed */
	bool has_successor; /* MEMBER: its cluster is over; it takes part in nothing */
};

enum found_order {
	FOUND_WAIT,    /* for WAIT_MS, or until found_serve_…() said something */
	FOUND_ASK,     /* every other node, by Ask */
	FOUND_PROMISE, /* by Promise, for CLUSTER */
	FOUND_RELEASE, /* by Release, of CLUSTER */
	FOUND_JOINED,  /* this node is a member */
};

struct found_step {
	enum found_order order;
	uint64_t wait_ms; /* UINT64_MAX: until something happens */
	uint8_t cluster[16];
};

struct found_node {
	char name[FOUND_NODE_MAX];
	bool has_promised; /* for this try */
	bool has_answered; /* in this round: */
	enum consensus_role role;
	unsigned n_voteless; /* answers in a row as a member without a vote */
};

struct found {
	struct found_record record;
	bool must_write; /* RECORD has changed: the owner clears it once that is durable */
	char name[FOUND_NODE_MAX];
	bool is_wanted;            /* the owner started it here: it wants to be a member */
	char lost[FOUND_NODE_MAX]; /* the owner says that this founder is lost for good */

	struct found_node *nodes; /* of the mesh, this one included */
	size_t n_nodes;
	enum found_order last;
	bool is_doubted; /* somebody wants the promise that another one has */
	bool is_there;   /* a member was heard: there is a cluster */
	unsigned rounds; /* of this try, or that its founder has not answered */
	uint64_t random;
};

/* RECORD as it was written last. SEED decides how long it waits after a clash. */
void found_init(struct found *found, const struct found_record *record, const char *name,
		bool is_wanted, uint64_t seed);
void found_deinit(struct found *found);

/* The mesh's nodes, trusted ones, as of now; NAME must be among them. 0 or -ENOMEM. */
int found_set_nodes(struct found *found, const char *const *names, size_t n);

/* What to do next. Write RECORD first, if it must be; then do it, and tell what was heard. */
struct found_step found_next(struct found *found);

/* NODE answered the last order. Who did not is not told. */
void found_hear(struct found *found, const char *node,
		const struct consensus_standing *standing);

/*
 * What others ask; the answer is found_standing(), once RECORD is written. NODE: who asks, as
 * the gateway says.
 */
void found_serve_promise(struct found *found, const char *node,
			 const struct consensus_founding *in);
void found_serve_release(struct found *found, const struct consensus_founding *in);
/* CELL_ALREADY_EXISTS: it is a member of another cluster. */
int found_serve_invite(struct found *found, const uint8_t cluster[16],
		       struct cell_error *err);

/* Whether a promise to NODE, of this node or of others, may keep this one from founding. */
bool found_awaits(const struct found *found, const char *node);
/* The owner says that NODE, a founder, is lost for good. */
void found_forget(struct found *found, const char *node);

/* RECORD is of a member that was removed, or has not finished joining. */
bool found_lacks_vote(const struct found_record *record);

/* Make RECORD, a member's, that of the first member of a successor of its cluster. */
void found_succeed(struct found_record *record, uint32_t random);
/* Whether CLUSTER was recovered from OLD, at once or by way of others. */
bool found_is_successor(const uint8_t cluster[16], const uint8_t old[16]);
/* Another node is a member of CLUSTER. */
void found_hear_cluster(struct found *found, const uint8_t cluster[16]);

/* Points into FOUND. */
void found_standing(const struct found *found, struct consensus_standing *ret_standing);

/* Why there is no cluster yet, and what to do about it; "" = it takes its time. */
void found_trouble(const struct found *found, char *text, size_t size);
