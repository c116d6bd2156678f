/*
 * What pool.c (whose turn it is) and pool_far.c (what runs on other nodes) share.
 */
#pragma once

#include "callstate.h"

#include <cell/pool.h>

/* Instances a pool may have: a node's limit for one cell is far below. */
#define POOL_MEMBERS_MAX 1024

/* Another node with instances of the cell. */
struct pool_node {
	struct pool_node *next;
	uint32_t rtt_us; /* expected; 0 = not known */
	char name[64];
};

struct pool_member {
	uint64_t serial;   /* of this pool, never reused */
	uint64_t instance;
	const struct pool_node *node; /* NULL: this one */
	struct connection *conn;      /* referenced; NULL: connect at first use */
	uint64_t rests_until_ns;      /* it was not reached: others get its calls meanwhile */
	unsigned rest_ms;             /* how long that was the last time */
	bool is_doubtful;             /* of another node, and not told again since the resolver started over */
};

struct cell_pool {
	struct list node; /* in the runtime's pools */
	struct runtime *rt;
	enum cell_pool_policy policy;
	uint64_t turns;   /* of round robin; seed of the random choices */
	uint64_t serial;  /* of the last member */
	size_t n_members;
	size_t n_near;    /* those who get calls: of this node, else of the nearest ones; they stand first */
	uint64_t wakes_at_ns; /* the first of those that rest; UINT64_MAX: nobody does */
	struct pool_member members[POOL_MEMBERS_MAX];
	struct pool_node *nodes;
	bool has_lost;            /* an instance of this node, since that was reset */
	unsigned refs;            /* the owner's, and that of the task which watches other nodes */
	struct call_root *watcher; /* that task's; NULL: none */
	uint64_t index;           /* of the last change of other nodes that was taken */
	char cell[64];
};

/* INSTANCE of NODE (NULL: here) is ready, or is not any more. */
void pool_member_event(struct cell_pool *pool, const struct pool_node *node, uint64_t instance,
		       bool is_ready);
/* A node's round trip has changed, or a member rests or does not: others may be the nearest. */
void pool_order(struct cell_pool *pool);
void pool_unref(struct cell_pool *pool);

/*
 * Take what runs on other nodes, as the node's resolver knows it, and go on following it.
 * Without a resolver there are no other nodes.
 */
void pool_far_open(struct cell_pool *pool, struct cell_call *call);
/* Stop following. */
void pool_far_close(struct cell_pool *pool);
