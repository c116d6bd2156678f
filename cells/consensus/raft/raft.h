/*
 * One member of one Raft group, without I/O: what happens goes in as an event with the time,
 * what is to be done comes out. The same code runs in the cell and in the simulator.
 *
 *	raft_step(raft, &(struct raft_event){ RAFT_PROPOSE, .data = …, .len = … }, now, &out);
 *	… more of what happened in this turn …
 *	raft_flush(raft, now, &out);
 *	… write out.hard and the log; send what may go at once; apply up to out.commit …
 *	raft_output_clear(&out);
 *	… once that is durable: send the rest, return out.mark with RAFT_WRITTEN, flush …
 *
 * So all that a turn brought shares a message to each member and one write. Writes become
 * durable in the order in which they were asked for.
 *
 * Messages and entries are the structs of proto/consensus.proto.
 */
#pragma once

#include "consensus.cell.h"

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Members of a group, those that only learn included. */
#define RAFT_MEMBERS_MAX 16

/*
 * The log, which is the caller's. Changes are visible at once and durable later. Indices
 * start at 1. All entries up to a snapshot may be gone: then term() still knows the
 * snapshot's last.
 */
struct raft_log {
	void *self;
	uint64_t (*first)(void *self); /* the oldest entry that is there; last + 1 = none */
	uint64_t (*last)(void *self);  /* 0 = there was never one */
	/* Of INDEX, first - 1 to last; 0 = not known. */
	uint64_t (*term)(void *self, uint64_t index);
	/*
	 * Entries from FROM on into ENTRIES, at most MAX and about BYTES, at least one. Their
	 * data stays until the log is changed, or is in ARENA. Returns how many; 0 = it
	 * cannot be read, which the log's owner knows already.
	 */
	size_t (*read)(void *self, uint64_t from, size_t bytes,
		       struct consensus_entry *entries, size_t max, struct cell_arena *arena);
	/* The next ones, in order; DATA is copied. 0, or why not: nothing was taken. */
	int (*append)(void *self, const struct consensus_entry *entries, size_t n);
	/* Forget FROM and all behind it. */
	void (*truncate)(void *self, uint64_t from);
	/*
	 * Who belongs to the group as of INDEX, first - 1 to last: what the newest entry of
	 * the kind MEMBERS up to there says, or what was known before the first entry. It
	 * stays until the log is changed. Returns that entry's index; 0 = from before.
	 */
	uint64_t (*members)(void *self, uint64_t index,
			    struct consensus_members *ret_members);
};

/* What must be durable before an answer is given in this term. One write. */
struct raft_hard {
	uint64_t term;
	uint64_t vote; /* for whom in this term; 0 = nobody */
};

struct raft_config {
	uint64_t group;
	uint64_t id; /* this member; random, never 0 */
	uint64_t heartbeat_ns;
	uint64_t election_ns; /* without a leader for so long, up to twice: elect one */
	/*
	 * Under load, new entries go at once only to the majority that committed the last
	 * ones. The others get a batch so often. That saves them most of their writes. It
	 * delays a commit by so long if one of that majority stalls. 0 = all get all at once.
	 */
	uint64_t batch_ns;
	/*
	 * The same, for a member whose readers have not asked for the commit index since its
	 * last batch. Less than BATCH_NS counts as that.
	 */
	uint64_t unread_batch_ns;
	uint64_t seed; /* of the time-outs */
	/* Limits of what is in flight to one member. The last entry may exceed the bytes. */
	size_t window_bytes;
	size_t window_messages;
	size_t batch_bytes;       /* of entries in a message, about */
	size_t uncommitted_bytes; /* of proposals, about: more are refused */
	struct raft_log log;
	struct raft_hard hard; /* as it was written last */
	uint64_t applied;      /* the owner has it durably up to here: first - 1 to last */
	/* An out.commit from before this start, written with HARD or after it; 0 = none. */
	uint64_t committed;
};

enum raft_event_kind {
	RAFT_TICK,    /* time has passed; due at raft_next_ns() */
	RAFT_RECEIVE, /* MESSAGE came */
	RAFT_PROPOSE, /* DATA, LEN: out.proposed is its index. Only the leader */
	RAFT_CHANGE,  /* MEMBERS: who shall belong to it (id, node, votes). Only the leader */
	RAFT_READ,    /* out.reads_asked numbers it. Only the leader */
	RAFT_TRANSFER, /* MEMBER shall lead; 0 = the one that has the most. Only the leader */
	RAFT_WRITTEN,  /* all that was asked for up to MARK is durable */
	RAFT_WRITE_FAILED, /* the disk has failed: stop leading, voting and answering */
	RAFT_UNREACHABLE,  /* what was sent to MEMBER may be lost */
	RAFT_SENT,         /* MEMBER has the snapshot up to INDEX; 0 = it failed */
	RAFT_INSTALLED,    /* a snapshot replaced state and log here, durably */
	RAFT_ANNOUNCE      /* tell the commit index: to MEMBER, for a reader; 0 = to all */
};

/* Names a write for RAFT_WRITTEN. Opaque to the owner. */
struct raft_mark {
	uint64_t index;
	uint64_t cuts;
	uint64_t term;
};

struct raft_event {
	enum raft_event_kind kind;
	const struct consensus_message *message;
	const void *data;
	size_t len;
	const struct consensus_members *members;
	uint64_t member;
	uint64_t index;
	struct raft_mark mark;
};

struct raft_send {
	struct consensus_message message;
	/* Send it once all writes so far are durable. It has no entries. */
	bool after_write;
};

struct raft_output {
	struct raft_hard hard; /* write it, if has_hard */
	bool has_hard;
	bool has_entries;      /* the log has changed: have it written */
	struct raft_mark mark; /* of this write */
	size_t n_sends;
	struct raft_send *sends;
	size_t n_lags; /* members that need a snapshot: answer each with RAFT_SENT */
	uint64_t lags[RAFT_MEMBERS_MAX];
	uint64_t commit;      /* apply up to here: committed, and durable on this member */
	uint64_t proposed;    /* the entry of the last RAFT_PROPOSE or RAFT_CHANGE */
	uint64_t reads_asked; /* the number of the last RAFT_READ */
	/* RAFT_READs up to this number may be answered once READ_INDEX is applied. */
	uint64_t reads_ready;
	uint64_t read_index;
	/* It leads no more: reads up to this number that were not ready never will be. */
	uint64_t reads_failed;
	/*
	 * The leader has another history than this member has seen committed, at this index
	 * or before it. So some member has forgotten what it had acknowledged. The log was
	 * not changed. 0 = no.
	 */
	uint64_t contradicted;
	struct cell_arena arena; /* what the sends point to */
	size_t sends_room;
	struct consensus_entry *entries; /* for the sends; it grows between turns */
	size_t entries_room;
	size_t entries_wanted;
};

enum raft_role { RAFT_FOLLOWER, RAFT_PRECANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };

struct raft_progress {
	uint64_t match;    /* its log is ours up to here */
	uint64_t heard_ns; /* when it last answered this leader; 0 = never */
};

/* What there is to see; also what the simulator checks its claims on. */
struct raft_status {
	enum raft_role role;
	struct raft_hard hard;
	uint64_t leader; /* 0 = it knows none */
	uint64_t commit; /* a majority has it up to here; this member may lag behind */
	/* The latest in its log; good until the next step. */
	struct consensus_members members;
	uint64_t members_index;
	bool is_changing;     /* the last change of members is not complete and committed */
	bool is_removed;      /* it was told so; the next append or a restart clears it */
	bool is_ready;        /* a leader that has committed an entry of its own term */
	uint64_t transfer_to; /* 0 = it is not handing over */
};

struct raft;

/*
 * A sole voter leads at once, and appends to the log here. 0, -ENOMEM, CELL_INVALID_ARGUMENT,
 * or CELL_DATA_LOSS if the log contradicts CONFIG.
 */
int raft_new(struct raft **ret_raft, const struct raft_config *config, uint64_t now_ns,
	     struct cell_error *err);
/* NULL is fine. */
void raft_free(struct raft *raft);

/*
 * Have EVENT happen. What is to be done is added to OUT, whatever is returned: 0, or for what
 * the owner asked for: CELL_ABORTED if it does not lead or hands over (nothing was done),
 * CELL_RESOURCE_EXHAUSTED (too much is not committed yet), CELL_FAILED_PRECONDITION (a change
 * is under way, the leader is not ready for one, or no other voter can take over),
 * CELL_INVALID_ARGUMENT (also for a message that is malformed or contradicts this member,
 * which is dropped), or what the log's append() said.
 */
int raft_step(struct raft *raft, const struct raft_event *event, uint64_t now_ns,
	      struct raft_output *out);

/* At the end of a turn: add what others shall get, to be sent before the log is changed. */
void raft_flush(struct raft *raft, uint64_t now_ns, struct raft_output *out);

/*
 * Whether a snapshot that ends with INDEX, of TERM, would help this member. To be asked right
 * before it replaces state and log, too: what this member has acknowledged must not go.
 */
bool raft_needs_snapshot(const struct raft *raft, uint64_t index, uint64_t term);

/*
 * Whether this leader may answer a read with its commit index at once. MEMBER was in TERM at
 * some moment after the read began.
 */
bool raft_confirms_read(struct raft *raft, uint64_t member, uint64_t term);

/* Other times than those of its config, from now on. */
void raft_set_times(struct raft *raft, uint64_t heartbeat_ns, uint64_t election_ns);

/* When RAFT_TICK is due. */
uint64_t raft_next_ns(const struct raft *raft);
void raft_get_status(const struct raft *raft, struct raft_status *ret_status);
/* Of a member, as the leader knows; false = it does not lead, or knows no such member. */
bool raft_get_progress(const struct raft *raft, uint64_t member,
		       struct raft_progress *ret_progress);

/* It was done: begin anew, with the same memory. A zeroed one is ready for use. */
void raft_output_clear(struct raft_output *out);
void raft_output_deinit(struct raft_output *out);
