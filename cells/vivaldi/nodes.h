/*
 * The other nodes of the mesh: what was measured and heard of each, and what that comes to.
 * An estimate stands until a new one differs by more than a tenth, so that nobody is sent to
 * and fro between two nodes that are equally far away.
 */
#pragma once

#include "place.h"

#define NODES_MAX 16384
/* A node is learnt from, and answered, only so often, however much it says. */
#define NODE_PAUSE_MS 1000
#define NODE_NAME_MAX 63

/* A change smaller than this is none, even of a tenth. */
#define NODE_CHANGE_MIN_MS 0.05

struct node {
	char name[NODE_NAME_MAX + 1];
	uint64_t id;
	bool is_member; /* the gateway said so, since it was asked last */
	bool is_linked;
	bool has_coord;
	bool is_direct; /* COORD is its own word, not hearsay */
	bool is_news;   /* COORD was not learnt from yet */
	struct coordinate coord;
	uint64_t said_ms;   /* when it said so */
	uint64_t learnt_ms; /* when it was learnt from; 0: never */
	uint64_t answered_ms;
	uint64_t met_ms; /* when a parcel went there, or came from there; 0: never */
	struct trips trips;
	struct place_way way; /* the estimate that stands */
	uint64_t changed;     /* its number among all changes */
};

struct nodes {
	struct place place;
	struct node **items; /* by name */
	size_t n, room;
	size_t n_members;
	uint64_t last_id;
	uint64_t changes; /* of estimates, so far */
};

void nodes_init(struct nodes *nodes, uint64_t seed);
void nodes_deinit(struct nodes *nodes);

struct node *nodes_find(const struct nodes *nodes, const char *name);

/*
 * NAME is a member. Returns it; NULL if the name is too long, there is no memory, or there
 * are NODES_MAX.
 */
struct node *nodes_add(struct nodes *nodes, const char *name);
void nodes_remove(struct nodes *nodes, const char *name);

/* The gateway will say anew who is a member; until then nobody is. */
void nodes_doubt(struct nodes *nodes);

/*
 * A round trip to NODE: 0, or -EINVAL if it makes no sense. Learns from what the node said of
 * itself last, if that was just before.
 */
int nodes_measured(struct nodes *nodes, struct node *node, double rtt_ms, uint64_t now_ms);

/*
 * NODE said itself that it is at COORD (IS_DIRECT), or somebody else says that it said so at
 * SAID_MS. Returns 0, or -EINVAL: that makes no sense.
 */
int nodes_heard(struct nodes *nodes, struct node *node, const struct coordinate *coord,
		bool is_direct, uint64_t said_ms, uint64_t now_ms);

/* Look at all estimates again; whether one has changed, so that `changes` is higher. */
bool nodes_estimate(struct nodes *nodes);

/* One of those to choose from. */
struct choice {
	const char *name;
	struct place_way way;
	size_t at; /* where it stood */
};

/*
 * Put N CHOICES, of which only names are filled in, in order, the nearest first: SELF before
 * all others, those never heard of last, as they stood.
 */
void nodes_order(const struct nodes *nodes, const char *self, struct choice *choices,
		 size_t n);
