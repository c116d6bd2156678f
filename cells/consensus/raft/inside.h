/*
 * What the files of the Raft core share. Section numbers refer to Ongaro, "Consensus:
 * Bridging Theory and Practice", 2014.
 */
#pragma once

#include "raft.h"
#include "window.h"

#include <cell/internal/invariant.h>
#include <sys/param.h>

/* The members of the latest configuration and, until that is committed, of the one before. */
#define RAFT_PEERS_MAX (2 * RAFT_MEMBERS_MAX)

/* No group gets this far. Sums of terms and indices below it cannot overflow. */
#define RAFT_NUMBER_MAX (UINT64_C(1) << 62)

enum raft_flow {
	RAFT_PROBING,     /* where the logs match is unknown: one message at a time */
	RAFT_PIPELINING,  /* entries go out while the window has room */
	RAFT_SNAPSHOTTING /* the owner sends a snapshot: only heartbeats go out */
};

/* What a leader knows of a member. It starts anew with each term. */
struct raft_replica {
	enum raft_flow flow;
	uint64_t match; /* durable there and equal to our log, up to here */
	uint64_t next;  /* the next entry to send */
	uint64_t round; /* the last read round that it confirmed */
	uint64_t sent_commit;
	uint64_t since_ns;
	uint64_t heard_ns;
	uint64_t snapshot_after_ns;
	bool is_probe_sent;
	uint64_t sent_ns; /* when it was last sent the end of the log */
	bool is_spare;    /* the last commit did without it */
	bool is_awaited;  /* a reader there waits for entries that it was not sent yet */
	bool is_quick;    /* it was in the majority that confirmed the last read round */
	bool is_witness;  /* of the read that raft_confirms_read() judges */
	bool needs_heartbeat;
	bool needs_commit;
	struct raft_window window;
};

/* A member; this one is among them. */
struct raft_peer {
	uint64_t id;
	bool is_member; /* of the latest configuration */
	bool votes;
	bool voted;
	bool has_granted; /* its vote or pre-vote, in our campaign */
	struct raft_replica replica;
};

/* What a follower knows of its leader. It starts anew with each term. */
struct raft_following {
	uint64_t match; /* our log equals the leader's up to here */
	uint64_t acknowledged;
	uint64_t round;
	uint64_t heard_ns;
	bool owes_append_reply;
	bool owes_heartbeat_reply;
};

struct raft_leading {
	uint64_t first_index; /* of this term */
	uint64_t batch_at_ns; /* when entries for a spare member are due; 0 = none wait */
	uint64_t heartbeat_at_ns;
	uint64_t quorum_until_ns;
	uint64_t transfer_to;
	uint64_t transfer_until_ns;
	bool is_take_over_sent;
	struct raft_window uncommitted;
};

/* Reads are numbered. A round has the number of the last read before it. */
struct raft_reads {
	uint64_t asked;
	uint64_t sent;
	uint64_t done;
};

struct raft {
	struct raft_config config;
	uint64_t random;
	uint64_t now_ns;         /* of the current step */
	struct raft_output *out; /* of the current step */

	enum raft_role role;
	struct raft_hard hard;
	uint64_t leader;
	uint64_t commit;
	/* Committed in HARD's term or before: each leader from now on must have it. */
	uint64_t settled;
	uint64_t election_at_ns;
	bool is_removed;

	uint64_t durable_index;
	uint64_t durable_term;
	uint64_t cuts; /* how often entries were dropped: older marks are void */
	bool must_write_hard;
	bool must_write_log;
	bool has_failed;

	struct raft_following following;
	struct raft_leading leading;
	struct raft_reads reads;

	uint64_t members_index;
	bool is_joint;
	bool may_campaign;
	size_t n_peers;
	struct raft_peer peers[RAFT_PEERS_MAX];
};

#define raft_each_peer(peer, raft)                                                           \
	for (typeof(&(raft)->peers[0]) peer = (raft)->peers;                                 \
	     (peer) < (raft)->peers + (raft)->n_peers; (peer)++)

static inline bool raft_is_self(const struct raft *raft, const struct raft_peer *peer)
{
	return peer->id == raft->config.id;
}

static inline bool raft_is_ready(const struct raft *raft)
{
	return raft->role == RAFT_LEADER && raft->commit >= raft->leading.first_index;
}

static inline bool raft_is_changing(const struct raft *raft)
{
	return raft->is_joint || raft->members_index > raft->commit;
}

static inline bool raft_is_term_durable(const struct raft *raft)
{
	return raft->durable_term == raft->hard.term;
}

/* entries.c: the log */
uint64_t raft_first(const struct raft *raft);
uint64_t raft_last(const struct raft *raft);
uint64_t raft_term_at(const struct raft *raft, uint64_t index);
/* Whether the log has this entry of a leader. Compacted entries are committed: they match. */
bool raft_has_entry(const struct raft *raft, uint64_t index, uint64_t term);
/* Whether no log can have both the entry INDEX of TERM, and our entries up to KNOWN. */
bool raft_excludes(const struct raft *raft, uint64_t known, uint64_t index, uint64_t term);
/* The last index up to INDEX whose term is at most TERM, or is compacted. */
uint64_t raft_last_up_to(const struct raft *raft, uint64_t index, uint64_t term);
int raft_append(struct raft *raft, const struct consensus_entry *entries, size_t n);
/* Append one entry of the current term. */
int raft_append_own(struct raft *raft, enum consensus_entry_kind kind, const void *data,
		    size_t len);
void raft_truncate(struct raft *raft, uint64_t from);
void raft_commit_to(struct raft *raft, uint64_t index);

/* output.c; NULL without memory */
struct raft_send *raft_output_send(struct raft_output *out);
struct consensus_entry *raft_output_entries(struct raft_output *out, size_t n);

/* message.c */
/* Fills in group, sender and a missing term. Without memory the message is lost. */
void raft_send(struct raft *raft, const struct consensus_message *message);
int raft_receive(struct raft *raft, const struct consensus_message *message);

/* membership.c */
typedef uint64_t raft_measure_fn(const struct raft *raft, const struct raft_peer *peer);
/* The highest value that a majority has reached; in a joint configuration, both majorities.
 */
uint64_t raft_quorum(const struct raft *raft, raft_measure_fn *measure);
struct raft_peer *raft_find_peer(struct raft *raft, uint64_t id);
bool raft_members_are_valid(const struct consensus_members *members);
/* Bring the peers in line with the log and the commit index. */
void raft_load_members(struct raft *raft);
/* Append the latest configuration without its outgoing half. */
int raft_append_final_members(struct raft *raft);
int raft_change(struct raft *raft, const struct consensus_members *wanted);
void raft_tell_removed(struct raft *raft, uint64_t member);

/* election.c */
void raft_reset_election_timer(struct raft *raft);
/* With no known leader. TERM is the current one or a later one. */
void raft_become_follower(struct raft *raft, uint64_t term);
bool raft_is_sole_voter(const struct raft *raft);
bool raft_has_live_leader(const struct raft *raft);
void raft_campaign(struct raft *raft, bool is_forced);
void raft_on_election_timeout(struct raft *raft);
void raft_on_prevote(struct raft *raft, const struct consensus_message *message);
void raft_on_vote(struct raft *raft, const struct consensus_message *message);
void raft_on_granted(struct raft *raft, uint64_t member);

/* follower.c */
int raft_on_append(struct raft *raft, const struct consensus_message *message);
void raft_on_removed(struct raft *raft, const struct consensus_message *message);
void raft_on_installed(struct raft *raft);
void raft_follower_flush(struct raft *raft);

/* leader.c */
void raft_become_leader(struct raft *raft);
int raft_propose(struct raft *raft, const void *data, size_t len);
int raft_transfer(struct raft *raft, uint64_t member);
/* Commit what a majority has, and do what follows from that. */
void raft_leader_advance(struct raft *raft);
void raft_leader_tick(struct raft *raft);
void raft_leader_flush(struct raft *raft);

/* replica.c */
void raft_replica_init(const struct raft *raft, struct raft_replica *replica);
void raft_on_reply(struct raft *raft, const struct consensus_message *message);
void raft_on_unreachable(struct raft *raft, uint64_t member);
void raft_on_snapshot_sent(struct raft *raft, uint64_t member, uint64_t index);
void raft_announce(struct raft *raft, uint64_t member);
void raft_replica_flush(struct raft *raft, struct raft_peer *peer);

/* reads.c */
int raft_read(struct raft *raft);
void raft_reads_start_round(struct raft *raft);
void raft_reads_confirm(struct raft *raft);
void raft_reads_fail(struct raft *raft);

/* invariants.c */
COSTLY_CHECK void raft_assert(const struct raft *raft);
