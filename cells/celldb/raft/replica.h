/*
 * Raft databases, as this node sees them: "raft", and each shard. Each has a named log in
 * consensus. The nodes that hold the log keep a copy of the store, and the one beside the
 * log's leader writes. Any node takes requests, and brings each to a copy that may answer it.
 *
 * A node without a mesh has a plain database instead, in alone/NAME.
 */
#pragma once

#include "../database.h"

#include <upkeep.cell.h>

#define REPLICA_RAFT "raft"
/* A file in a copy's folder: see copy.c. */
#define REPLICA_DIVERGED "diverged"
/* Of a shard. All members of the cluster have a copy of "raft". */
#define REPLICA_SHARD_COPIES 3

struct replica;
struct replica_handlers;
struct replicas;

/* NULL without memory. */
struct replicas *replicas_new(struct context *context);
/* Follow the logs of which this node has copies. Before cell_loop_run(). */
void replicas_start(struct replicas *all);
/* Before the process drains: give the leads to other nodes. */
void replicas_hand_over(struct replicas *all, struct cell_call *call);
/* The node has a cluster now: let go of the databases in alone/. */
void replicas_leave_alone(struct replicas *all);
/* After the loop has ended, and before the root call is closed. */
void replicas_stop(struct replicas *all);
/* After it is closed. NULL is fine. */
void replicas_free(struct replicas *all);

/* How far this node has brought its tokens to a database: see split/fence.h. */
struct replica_fences {
	bool has_table;    /* it has the tokens from before the start */
	uint64_t n_claims; /* and this many claims */
};

/* Runs before each replica_serve(), which returns its error. It may wait. */
typedef int replica_use_fn(void *self, struct cell_call *call, struct replica *replica,
			   struct replica_fences *fences, const struct request *request);
void replicas_on_use(struct replicas *all, replica_use_fn *fn, void *self);

/* Call FN, which must not wait, with each database that this node leads or has alone. */
void replicas_each_led(struct replicas *all, void (*fn)(struct database *db));

/*
 * Create the log of the replica NAME. CELL_FAILED_PRECONDITION if no member may hold it, else
 * 0. A name from a user needs this first, as a replica is never freed.
 */
int replicas_check_place(struct cell_call *call, const char *name);

/*
 * The replica NAME, "raft", "shard-N" or "home-REGION-N". It lives as long as ALL. This opens
 * and creates nothing, and does not wait. CELL_INVALID_ARGUMENT for another name.
 */
int replicas_get(struct replicas *all, struct cell_call *call, const char *name,
		 struct replica **ret);

/* 1 if the database exists, 0 if not, or why that is not known. It creates nothing. */
int replica_exists(struct replica *replica, struct cell_call *call);
/* For a shard of a home on other nodes: learn its holders, or that its log was dropped. */
void replica_refresh(struct replica *replica, struct cell_call *call);
/*
 * A read while the cluster does not answer: of this node's copy however old, or of the rows
 * that wait here for a cluster. With neither, the reply stays empty.
 */
int replica_read_own(struct replica *replica, struct cell_call *call,
		     const struct request *request);
/* Try a read once on each known holder. Unlike replica_serve(), this never makes a log. */
int replica_peek(struct replica *replica, struct cell_call *call,
		 const struct request *request);

/*
 * Carry out REQUEST; the database is created if it is not there. Reads and refusals are
 * linearizable. CELL_UNAVAILABLE: no majority or no leader answers; a write may be done or
 * not. CELL_FAILED_PRECONDITION, with the way out: this mesh cannot have such a database.
 * The sink of a watch must keep nothing in CALL's memory.
 */
int replica_serve(struct replica *replica, struct cell_call *call,
		  const struct request *request);

/*
 * The same for a read. *ret is then this node's copy, if that is as fresh as the answer, or
 * NULL. It is good until the caller waits.
 */
int replica_read_copy(struct replica *replica, struct cell_call *call,
		      const struct request *request, struct database **ret);

/* Whether this node carries out the writes now: it leads, or has the plain database open. */
bool replica_writes_here(const struct replica *replica);

/* The node that leads it, or led it a moment ago; "" if that is not known. It may wait. */
const char *replica_leader(struct replica *replica, struct cell_call *call);

/* ---- for upkeep/; proto/upkeep.proto says what these answer ---- */

/* Whether this node follows any log. */
bool replicas_have_logs(const struct replicas *all);
int replicas_report(struct replicas *all, struct cell_call *call, struct upkeep_report *ret);

int replica_key_get(struct replica *replica, struct cell_call *call,
		    const struct upkeep_key_name *in, struct upkeep_key *out);
int replica_key_put(struct replica *replica, struct cell_call *call,
		    const struct upkeep_key *in);

int replica_hash(struct replica *replica, struct cell_call *call,
		 const struct upkeep_audit *in, struct upkeep_hash *out);
/* The hash of NODE's copy, however long it hashes. NODE may be this one. */
int replica_hash_of(struct replica *replica, struct cell_call *call, const char *node,
		    const struct upkeep_audit *audit, struct upkeep_hash *ret);

/* cell.replica.v1.Replica; SELF is a struct replicas. */
extern const struct replica_handlers replicas_handlers;

/* The clock for the age of a copy. It also counts while the machine sleeps. */
uint64_t replica_clock_ns(void);
