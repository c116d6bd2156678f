/*
 * A Raft group in one process: the real core with simulated clocks, disks and network. The
 * invariants of claims.h are checked after every step. There is one cluster at a time.
 * sim.now counts nanoseconds.
 */
#pragma once

#include "raft_memory.h"
#include "sim.h"

#define MS           UINT64_C(1000000)
#define HEARTBEAT_NS (50 * MS)
#define ELECTION_NS  (300 * MS)
#define NEVER        UINT64_MAX

/* Members have the ids 1 to this. A set of members is a bit mask. */
#define CLUSTER_MAX 9
#define ONLY(id)    (1u << (id))
#define UP_TO(id)   ((2u << (id)) - 2)

struct write;

struct member {
	unsigned id;
	struct raft *raft; /* NULL while it is down */
	struct raft_memory *memory;
	struct raft_log log;
	struct raft_output out;
	struct raft_status status; /* after its last step */
	uint64_t flush_at_ns;
	struct write *writes; /* under way, oldest first */
	bool has_failed;
	uint64_t applied;
	uint64_t state; /* a hash of all applied entries */
	uint64_t saved; /* the state is durable up to this entry */
	uint64_t saved_state;
	uint64_t reads_served;
	uint64_t reads_failed;

	/* Faults, for the test to set. */
	unsigned deaf_to; /* messages from these members are lost */
	uint64_t paused_until_ns;
	uint64_t disk_stalled_until_ns;
	uint64_t clock_offset_ns;
	unsigned clock_percent; /* its speed; set it while the member is down */
	bool is_patient;        /* it starts no election by itself */

	/* What was sent to it, lost or not. */
	unsigned n_messages[CONSENSUS_MESSAGE_KIND_REMOVED + 1];
	unsigned n_snapshots;
};

extern struct cluster {
	uint64_t n_proposals;
	bool is_traced;            /* SIM_TRACE is set: print every event */
	struct raft_config config; /* for members that start from now on */
	unsigned batch_percent;    /* events after which the turn goes on */
	uint64_t disk_ns;          /* of a write, at most */
	unsigned n_members;
	struct member members[CLUSTER_MAX + 1]; /* by id */
} cluster;

#define cluster_each(it)                                                                     \
	for (struct member *it = cluster.members + 1;                                        \
	     (it) <= cluster.members + cluster.n_members; (it)++)

/* N members, all down. VOTERS form the group; each other one knows only itself, as a learner.
 */
void cluster_init(uint64_t seed, unsigned n, unsigned voters);
void cluster_deinit(void);
/* A perfect world, as at the start: a message and a write take 0.1 ms each. */
void cluster_calm(void);
/*
 * Run the next event: a message, a write, a timer or the end of a turn. Returns its member,
 * or NULL if time reached UNTIL_NS first.
 */
struct member *cluster_step(uint64_t until_ns);
void cluster_run(uint64_t ns);
/* No message passes between SIDE and the others. 0 heals the network. */
void cluster_split(unsigned side);
/* The running leader with the highest term, or NULL. */
struct member *cluster_leader(void);

void member_start(struct member *member);
/* The first N_KEPT changes of the writes under way survive. */
void member_crash(struct member *member, size_t n_kept);
void member_fail_disk(struct member *member);
/* Save the state, and drop the log up to INDEX. */
void member_compact(struct member *member, uint64_t index);
/* These return what raft_step() does. */
int member_step(struct member *member, const struct raft_event *event);
int member_propose(struct member *member);
int member_read(struct member *member);
int member_change(struct member *member, unsigned voters, unsigned learners);
int member_transfer(struct member *member, uint64_t to);

uint64_t member_now_ns(const struct member *member);
uint64_t member_last(const struct member *member);
uint64_t member_term_at(const struct member *member, uint64_t index);

struct member_sets {
	unsigned all;
	unsigned voters;
	unsigned outgoing;
};
struct member_sets member_sets(const struct consensus_members *members);
