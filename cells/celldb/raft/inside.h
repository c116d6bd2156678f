/* What the files of this folder share. */
#pragma once

#include "../engine/group_commit.h"
#include "entry.h"
#include "home_name.h"
#include "replica.h"
#include "spool.h"
#include "traffic.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/follower.h>
#include <pthread.h>
#include <replica.cell.h>

#define AUDIT_RESULTS 4
/* Of a file in the folder of a copy. */
#define PATH_BYTES 300

struct replicas {
	struct context *context;
	struct list all;
	replica_use_fn *on_use;
	void *on_use_self;
	struct task_lock hashing; /* one copy at a time */
	bool is_stopped;
};

/* A transaction of the writing thread on its way to the loop, which appends it. */
struct parcel {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	enum { PARCEL_NONE, PARCEL_POSTED, PARCEL_TAKEN, PARCEL_DONE } state;
	bool is_closed; /* the loop has ended */
	int status;
	struct cell_error err;
	ev_async posted;
};

/* What belongs to whoever runs the copy's jobs: the writing thread, or the loop in its place.
 */
struct writer {
	struct engine_log log;
	struct position position; /* of the store */
	struct spool spool;       /* changes of this transaction, or parts of the leader's */
	bool has_parts;           /* of the leader's, from its first on */
	/* Of a lead: */
	uint64_t lead;      /* for which ENGINE was loaded */
	uint64_t term;      /* of that lead */
	bool has_committed; /* in that lead */
	_Atomic(struct engine *) engine;
	uint64_t last;             /* the log's last entry */
	struct cell_bytes changes; /* that are being appended */
	bool has_hashes;           /* the store has, with these changes */
	bool has_pieces;           /* those of the store come before these changes */
	uint64_t origin;
	bool is_recording, has_appended; /* in this transaction */
	size_t unchecked_bytes;          /* since the store last had room */
};

struct keys {
	struct task_lock writing, aligning, renewing;
	uint64_t generation; /* of the catalog, when the copy last looked for its key */
	uint64_t again_ms;   /* when it asks again for the key that it lacks; 0 = it has it */
	uint32_t kept;       /* the key file has no older key */
	bool has_task;
	struct trouble trouble;
};

struct audit_result {
	uint64_t id, entries;
	uint8_t hash[16];
	char damage[160]; /* "" = there is none, and HASH counts */
};

struct audit {
	_Atomic(struct cell_store_txn *) pin; /* of the copy; from the writer to the loop */
	unsigned n_hashing;
	struct condition done;
	struct audit_result results[AUDIT_RESULTS];
	size_t n_results;                 /* ever */
	uint64_t index, done_ms, took_ms; /* of the last one */
	bool differs;
	struct trouble trouble;
};

/* Answers of other copies that this node has passed on. A causal read must show them. */
struct relayed {
	uint64_t version;    /* the highest of the commits, ... */
	uint64_t version_ns; /* ... and when the last of those was answered */
	uint64_t other_ns;   /* when anything else was, which names no version */
};

struct replica {
	struct replicas *all;
	struct context *context;
	struct list link;
	char name[SHARD_NAME_SIZE];
	char log_name[SHARD_NAME_SIZE + 1 + HOME_NAME_MAX];
	const char *home; /* the region that it never leaves, in LOG_NAME; or NULL */
	struct replica_fences fences;
	char dir[256];
	struct condition news; /* of anything below, and of the copy's commits */

	struct task_lock opening;
	struct database *alone;
	bool has_left_alone; /* its folder under alone/ is gone */

	/* Its `log` and `place` are from Follow, or else from Locate. */
	struct follower follower;
	uint64_t located_ms; /* when Locate last said so; 0 = they are in doubt */

	/* This node's copy. */
	struct database *copy;   /* NULL = none is open */
	unsigned generation;     /* its store is in store.GENERATION */
	_Atomic uint64_t stored; /* writer.position.index, once readers see it */
	uint64_t fresh_ns;       /* COPY has all that was committed before then; 0 = never */
	uint64_t lagged_ns;      /* when a barrier last found it behind */
	bool is_applying_pieces; /* that takes long, so no read waits for it */
	bool has_barrier;        /* one is under way */
	struct relayed relayed;
	struct trouble trouble, room_trouble;

	/* Leading. */
	bool has_candidate; /* a task tries to take the lead */
	bool is_loading;    /* its engine, for that */
	uint64_t n_leads;   /* tries, which number the leads */
	_Atomic uint64_t
		lead; /* the one that holds now; 0 = none. Either thread may end it */
	uint64_t lead_term;
	uint64_t sent;       /* the last entry that this lead has sent */
	bool has_lost_burst; /* so the next large transaction has only the smallest bursts */
	uint64_t n_appends;  /* transactions sent, ever */
	uint64_t confirmed;  /* the number of the last one that was committed */
	unsigned n_staged;   /* large commits that are under way */
	struct traffic traffic;

	/* For each place of a holder: its name, if it last said that it knows pieces. */
	char upgraded[FOLLOWER_HOLDERS_MAX][FOLLOWER_NODE_SIZE];

	struct keys keys;
	struct audit audit;
	struct writer writer;
	struct parcel parcel;
};

/* From functions that find no copy here which may answer now. */
#define REPLICA_ELSEWHERE 1
/* The copy was lost in the middle of a stream. */
#define REPLICA_CUT 2

static inline bool replica_leads(const struct replica *replica)
{
	return atomic_load(&replica->lead) != 0;
}

static inline struct replica *replica_of_follower(struct follower *follower)
{
	return cell_container_of(follower, struct replica, follower);
}

static inline bool replica_is_shard(const struct replica *replica)
{
	return replica->follower.name.copies != 0;
}

/* ---- replica.c ---- */

bool replica_is_self(const struct replica *replica, const char *node);
/* Ask consensus where the log is, and note that. It is created if it is not there. */
int replica_locate(struct replica *replica, struct cell_call *call);
/* CELL_DATA_LOSS. An empty database must not stand in for one whose log was lost. */
int replica_refuse_lost(const struct replica *replica, struct cell_call *call);
/* Consensus has answered STATUS. Returns what our own caller is told. */
int replica_restate(const struct replica *replica, struct cell_call *call, int status);

/* ---- route.c ---- */

/* Carry out REQUEST on this node's copy, or return REPLICA_ELSEWHERE or REPLICA_CUT. */
int route_here(struct replica *replica, struct cell_call *call,
	       const struct request *request);
/* Wait until the copy has all that was committed before SINCE_NS. Or REPLICA_ELSEWHERE. */
int route_catch_up(struct replica *replica, struct cell_call *call, uint64_t since_ns);
/* Another copy has answered REQUEST with STATUS, or has sent an item of its stream. */
void route_note_relayed(struct replica *replica, const struct request *request, int status);

/* ---- watch.c ---- */

typedef int route_fn(struct replica *replica, struct cell_call *call,
		     const struct request *request);
/* Have SERVE carry out a watch, and go on each time that it returns REPLICA_CUT. */
int watch_resumed(struct replica *replica, struct cell_call *call,
		  const struct request *request, route_fn *serve);

/* ---- forward.c ---- */

/* Have NODE carry out REQUEST. Also returns REPLICA_ELSEWHERE and REPLICA_CUT. */
int forward_to(struct replica *replica, struct cell_call *call, const char *node,
	       const struct request *request);

/* ---- follow.c ---- */

/* After the replica has its names. */
void follow_init(struct replica *replica);
/* Follow the log from now on, as long as this node holds it. */
void follow_start(struct replica *replica);

/* ---- keeper.c: both are in struct follower_ops ---- */

#define KEEPER_ROUND_MS 2000

void keeper_round(struct follower *follower, struct cell_call *call);
bool keeper_check_room(struct follower *follower);

/* For the leader: whether all holders apply ENTRY_FORMAT_PIECES. It may ask them. */
bool keeper_all_know_pieces(struct replica *replica, struct cell_call *call);

/* ---- stage.c ---- */

/* As `commit_large` of struct database. Also returns BRANCH_DECLINED. */
int stage_commit(struct database *db, struct cell_call *call, const struct request *request);

/* ---- lead.c ---- */

void lead_init(struct replica *replica);
/* No transaction waits for the loop from now on. */
void lead_close(struct replica *replica);
void lead_deinit(struct replica *replica);
/* Take the lead, if consensus has given it to this node. Does not wait. */
void lead_take(struct replica *replica);
void lead_end(struct replica *replica);

/* ---- apply.c ---- */

/*
 * Apply the entries of BATCH to the copy. FOLLOWER_AGAIN: a transaction has parts that the
 * copy has not seen. FOLLOWER_FOREIGN: a transaction does not follow from the copy.
 */
int apply_batch(struct replica *replica, struct cell_call *call,
		const struct logs_batch *batch);

/* ---- copy.c: each may wait, and only the follower calls it ---- */

/* Open the copy that belongs to LOG, or make it. One of another history goes aside. */
int copy_open(struct replica *replica, struct cell_call *call, const struct logs_log *log);
/* Without a majority: open the copy that is there, so that it can say how far it is. */
void copy_peek(struct replica *replica, struct cell_call *call);
/* Open the store in "incoming" instead, after one rename. */
int copy_install(struct replica *replica, struct cell_call *call);
/* The copy is damaged, or has left the log's history. Move it to aside/, and begin empty. */
int copy_discard(struct replica *replica, struct cell_call *call);
/* This node holds the log no more. The copy is removed if the log has only moved. */
int copy_leave(struct replica *replica, struct cell_call *call);

/* ---- snapshot.c ---- */

/* As `fetch` and `install` of struct follower_ops. */
int snapshot_fetch(struct follower *follower, struct cell_call *call, const char *node,
		   uint64_t index);
int snapshot_install(struct follower *follower, struct cell_call *call);
/* Replica.Snapshot. */
int snapshot_send(struct replica *replica, struct cell_call *call,
		  const struct replica_snapshot_request *in, struct replica_piece_sink *out);

/* ---- report.c ---- */

/* A copy of the holders' names, in CALL. */
int replica_holders(const struct replica *replica, struct cell_call *call,
		    const char *const **ret_nodes, size_t *ret_n);

/* ---- keys.c ---- */

/* Wait until the copy has the key that its store names. Or REPLICA_ELSEWHERE. */
int keys_await(struct replica *replica, struct cell_call *call);
/* Get that key in a task, if the tables have changed. */
void keys_look(struct replica *replica);
/* The copy is closed. */
void keys_reset(struct replica *replica);
/* As keys_renew(), unless a key has come since the pulse's `seal` was SEALS. */
int keys_provide(struct replica *replica, struct database *db, struct cell_call *call,
		 uint64_t seals);
/* For the leader, whose copy is DB: a new key, with which *ret_rows are sealed anew. */
int keys_renew(struct replica *replica, struct database *db, struct cell_call *call,
	       uint64_t *ret_rows);

/* ---- audit.c ---- */

/* For the writer: ENGINE has just committed an audit, and `stored` does not show it yet. */
void audit_pin(struct replica *replica, struct engine *engine);
/* Hash what is pinned, in a task. */
void audit_look(struct replica *replica);
/* Before the copy is closed. */
void audit_unpin(struct replica *replica);
/* Have the leader commit an audit. It changes no row. Waits for the commit only. */
int audit_begin(struct replica *replica, struct cell_call *call);
/* For the keeper: the leader begins an audit if one is due. */
void audit_keep(struct replica *replica, struct cell_call *call);
/* The copy differs if its folder has the mark of that. audit_acquit() removes the mark. */
void audit_recall(struct replica *replica);
void audit_acquit(struct replica *replica);
