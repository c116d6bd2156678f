/*
 * The mesh's directory: what runs on which node, and which nodes are there.
 *
 * Each node has a table, which its own nucleus writes; all others hold a copy, as far as they
 * have heard (exchange.h). Nothing here does I/O: time goes in, decisions come out.
 *
 * Each change gets an index, which counts on this node alone. The last DIRECTORY_LOG changes
 * are known, so that somebody who knows the index of the last one he saw can go on from
 * there.
 */
#pragma once

#include "tags.h"

#include <cell/arena.h>
#include <cell/defaults.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Changes that can be read again: 16 s of 1,000 a second. A power of two. */
#define DIRECTORY_LOG 16384
/* Instances and known cells of one node: a peer that claims more is not believed. */
#define DIRECTORY_ITEMS_MAX 65536
/*
 * What tables of other nodes hold here, about: half of it is for whoever comes first, of the
 * other half each node has its part. Beyond that a node is not believed, whatever it says of
 * itself: the nucleus of everybody else would be killed for it.
 */
#define DIRECTORY_BYTES_MAX ((size_t)64 * 1024 * 1024)
/* A cell's name, and a node's. */
#define DIRECTORY_NAME_MAX   63
#define DIRECTORY_REASON_MAX 159
/*
 * Round trips that differ by less than a tenth, or by this, are one and the same: on a local
 * network they vary more from one moment to the next than from node to node.
 */
#define DIRECTORY_RTT_NOISE_US 500
/* `nearby` is nearer than this. */
#define DIRECTORY_NEARBY_US 10000

/* A gateway is there within milliseconds, unless it is broken. */
#define DIRECTORY_PARTIAL_MS 5000
/* A node that is there tells what it has in less. One that never does keeps nobody waiting.
 */
#define DIRECTORY_UNHEARD_MS 10000

/* Who said goodbye may be a nucleus that starts again at once: its node is still there. */
#define DIRECTORY_LEFT_MS 3000

/* Of letters, digits and '.', '_', '-'; not empty nor too long. */
bool directory_name_is_valid(const char *name);

struct directory;

/*
 * INCARNATION: wall time at the start, in ms; higher than what this node said before. INDEX:
 * where counting of changes begins; higher than any this node ever told (wall time in us is).
 * NULL without memory.
 */
struct directory *directory_new(const char *own_node, uint64_t incarnation, uint64_t index,
				uint64_t now_ms);
void directory_free(struct directory *directory);

/*
 * Whether more nodes may belong to the mesh than are known here: somebody will say. He has
 * DIRECTORY_PARTIAL_MS from the start; then it goes without.
 */
void directory_partial(struct directory *directory, bool is_partial);

/* ---- this node's table ----------------------------------------------------- */

enum directory_flag {
	DIRECTORY_SINGLETON = 1, /* the mesh runs one of it */
	DIRECTORY_OFFER = 2,     /* no instance: the node knows the cell, and can start it */
	DIRECTORY_PASSIVE = 4,   /* of an offer: but not for a caller */
	DIRECTORY_CLUSTER = 8,   /* of a node: its consensus cell knows a cluster */
	DIRECTORY_SHIPPED = 16,  /* of an offer: cellcore does not call it a user's cell */
	DIRECTORY_YIELDS = 32    /* of an instance: see <cell/internal/namesake.h> */
};

struct directory_instance {
	const char *cell;
	uint64_t instance; /* of an offer: directory_offer_id() */
	unsigned flags;
	enum nucleus_health health;
	uint32_t connections;
	uint64_t started_ms; /* wall time; who is older stays */
	const char *reason;  /* of its health, or "" */
	const struct tags *tags;
};

/* The id that stands for "this node knows CELL": beyond those of instances. */
uint64_t directory_offer_id(const char *cell);

/*
 * An instance of this node is there, or is different now; the same again changes nothing.
 * 0, -ENOMEM, or CELL_INVALID_ARGUMENT for a name that is none.
 */
int directory_put(struct directory *directory, const struct directory_instance *instance);
void directory_remove(struct directory *directory, uint64_t instance);
bool directory_has(const struct directory *directory, uint64_t instance);

/*
 * Everything that runs here is going to be put again: between these two nothing goes, at the
 * end what was not put. Others hear of this node's table from the first end on.
 */
void directory_refill_begin(struct directory *directory);
void directory_refill_end(struct directory *directory);

/* What this node is, besides its name. */
int directory_describe(struct directory *directory, const char *version,
		       const struct tags *tags);

/* Whether this node's consensus cell knows a cluster. 0 or -ENOMEM. */
int directory_set_cluster(struct directory *directory, bool has_cluster);
/* Whether that of any node does. */
bool directory_has_cluster(const struct directory *directory);

/* Rises with each change of this node's table. */
uint64_t directory_version(const struct directory *directory);

/* ---- nodes ----------------------------------------------------------------- */

/* NODE is in this state since NOW. Makes it known if it is not. 0 or -ENOMEM. */
int directory_node_state(struct directory *directory, const char *node,
			 enum nucleus_node_state state, uint64_t now_ms);
/* The gateway has lost its way to NODE, or found it: callers are sent to others meanwhile. */
void directory_node_linked(struct directory *directory, const char *node, bool is_linked);
/* The expected round trip to NODE; 0: not known any more. */
void directory_node_rtt(struct directory *directory, const char *node, uint32_t rtt_us);
/* One that was just measured: what is expected follows it slowly. */
void directory_node_measured(struct directory *directory, const char *node, uint32_t rtt_us);
/* It does not belong to the mesh any more: what ran there is gone. */
void directory_node_drop(struct directory *directory, const char *node);

/*
 * Forget what ran on nodes that have been dead for the lease, or left. Not while
 * IS_PRESERVING: so many vanished together that it may be us who are cut off. Then who is
 * suspected is listed as dead, and not called. Returns when to call again, UINT64_MAX: not
 * before a node's state changes.
 */
uint64_t directory_tick(struct directory *directory, uint64_t now_ms, bool is_preserving);

/* With this one. */
size_t directory_count_nodes(const struct directory *directory);

/* Every node, this one first, the others by name. Strings and labels live in ARENA. */
int directory_nodes(const struct directory *directory, uint64_t now_ms,
		    struct cell_arena *arena, struct nucleus_node **ret_nodes, size_t *ret_n);

/* ---- finding --------------------------------------------------------------- */

/*
 * The best place for a client of CELL that finds none on this node: where an instance runs,
 * the nearest first, else where it can be started. A singleton goes where it runs, else to
 * the one node on which all agree. Costs the same however much there is.
 *
 * Returns 0 and *ret_node, good until the next change; CELL_NOT_FOUND if nobody else knows
 * it, or (a singleton) if this node is the place; CELL_UNAVAILABLE if only nodes do that are
 * dead, or if one that may know it was not heard yet (directory_unheard()).
 */
int directory_resolve(const struct directory *directory, const char *cell,
		      const char **ret_node, struct cell_error *err);
/* The same without the nodes where CELL is the shipped one. It looks at each of those. */
int directory_resolve_namesake(const struct directory *directory, const char *cell,
			       const char **ret_node, struct cell_error *err);

/*
 * Another node that may be there, and has not told what it has; "" if it is not even known
 * which there are; NULL: all have been heard. IS_LINKED: not one that the gateway does not
 * reach.
 */
const char *directory_unheard(const struct directory *directory, bool is_linked);
/* Whether every node of the mesh is alive, and has told what it has. */
bool directory_is_complete(const struct directory *directory);
/* 0, or CELL_UNAVAILABLE: what is not known here may be there. */
int directory_check_heard(const struct directory *directory, struct cell_error *err);

/* Whether any of what is set in QUERY makes no sense, and which. */
int directory_query_check(const struct nucleus_query *query, struct cell_error *err);
/* Whether one of its capabilities has the part TAGS_NEARBY. */
bool directory_query_wants_nearby(const struct nucleus_query *query);

/*
 * Instances that match, the best first: of this node, then by round trip, the emptiest first;
 * then those that are CRITICAL or SUSPECT. Everything lives in ARENA. 0 or -ENOMEM.
 */
int directory_find(const struct directory *directory, const struct nucleus_query *query,
		   struct cell_arena *arena, struct nucleus_entry **ret_entries,
		   size_t *ret_n);

/* Whether INSTANCE of NODE is listed. */
bool directory_lists(const struct directory *directory, const char *node, uint64_t instance);

/* The index of the last change. */
uint64_t directory_index(const struct directory *directory);

enum directory_next {
	DIRECTORY_NOTHING = 0, /* no change after *INDEX */
	DIRECTORY_CHANGE = 1,  /* *ret_entry, and *INDEX is its index */
	DIRECTORY_LOST = 2     /* those after *INDEX are not known any more */
};

/*
 * The next change after *INDEX that may concern QUERY. What matches no more is GONE, also if
 * it never matched. In ARENA; or -ENOMEM.
 */
int directory_next(const struct directory *directory, const struct nucleus_query *query,
		   uint64_t *index, struct cell_arena *arena,
		   struct nucleus_entry *ret_entry);

/* Another node that answers and runs CELL, good until the next change; or NULL. */
const char *directory_elsewhere(const struct directory *directory, const char *cell);

/*
 * An instance of this node that has to end: it is one of a singleton, and an older one runs
 * elsewhere (of two of the same age that on the node with the lower name stays). Returns its
 * id and where the other one is, or 0.
 */
uint64_t directory_surplus(const struct directory *directory, const char **ret_cell,
			   const char **ret_node);
