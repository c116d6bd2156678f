/* What the files of this folder share. */
#pragma once

#include "../wal/wal.h"
#include "group.h"
#include "peers.h"

#include <cell/internal/hash.h>
#include <ev.h>

#define NS_PER_MS UINT64_C(1000000)
/* The log waits for a member that catches up, until its files are so large. */
#define WAITING_LOG_BYTES (UINT64_C(1) << 30)
/* A member that was silent for so many heartbeats may be gone. */
#define DOUBT_BEATS 3

/* Something that waits until a write of the log is durable. */
struct held {
	uint64_t write;
	struct group *group;
	bool is_mark;
	union {
		struct raft_mark mark;
		struct consensus_message message;
	};
};

/* A handler that waits for its proposal or its read. */
struct request {
	struct list node;
	uint64_t term;
	uint64_t index;  /* it ends when this entry is applied */
	uint64_t number; /* of a read */
	void *asker;
	struct cell_event ended;
	int status;
};

/* What a member has told the leader of a named log. */
struct report {
	uint64_t member, beat;
	uint64_t index; /* how far its owner has followed */
	uint32_t leads;
	enum consensus_owner owner;
	enum consensus_room room;
};

/* Who leads a log that this member does not hold; 0 = not known. */
struct notice {
	uint64_t leader, term, beat;
};

struct groups {
	struct groups_config config;
	struct peers *peers;
	struct list all, dropped;
	struct hash by_number;
	struct group *store;
	/* Of the last message from the leader of the store's group: */
	uint64_t leader_commit;
	unsigned leaderless_beats;

	uint64_t n_beats;
	unsigned pace;    /* named logs take so many times as long for all time-outs */
	uint32_t n_leads; /* of named logs whose owner follows here */
	bool must_list_peers;
	bool has_beaten;  /* in this turn */
	bool has_written; /* since the last heartbeat */

	struct list touched; /* groups with work for the end of this turn */
	struct held *held;   /* in the order of their writes */
	size_t n_held, held_room;
	uint64_t written; /* the last durable write */
	bool is_disk_full, is_nearly_full;
	struct cell_arena scratch; /* entries that are being applied */

	struct ev_loop *ev;
	ev_io disk;
	ev_timer tick, announce;
	uint64_t tick_ns, beat_ns; /* when the timer and the next heartbeat are due */
	bool is_cut_off, is_dormant, has_resigned, is_halted, is_contradicted;
};

struct group {
	struct groups *groups;
	struct list in_all, in_touched;
	struct hash_link link;
	uint64_t number;
	struct group_owner owner;
	struct raft *raft;
	struct raft_output out;
	struct wal_group *wal;
	struct raft_log log;

	uint64_t commit; /* entries up to here may be applied */
	uint64_t seen;   /* the highest commit that Raft has told, also before this start */
	uint64_t applied;
	uint64_t reset_write; /* the write that puts a snapshot in the place of the log */
	struct list proposals, reads; /* handlers that wait, the oldest first */
	struct condition news;

	/* As of the end of the last turn: */
	uint64_t term, leader, members_index;
	uint64_t ready_index; /* a new leader applies up to here before it serves */
	bool leads, is_removed;

	struct {
		uint64_t term, index, round;
	} replied; /* to the last heartbeat */

	/* The log stays from KEEP[0] on. KEEP[1] takes its place after keep_bytes more. */
	uint64_t keep[2];
	size_t applied_bytes;
	unsigned stalled_beats;  /* others have made durable what this leader has not */
	unsigned recovery_beats; /* until group_was_stalled() is false */
	bool must_announce, is_resigning, is_dropped;

	/* Of a named log: */
	bool has_home;
	bool is_placed, is_asleep, is_owner_full, is_steered;
	uint64_t n_beats;
	uint64_t past[2];      /* COMMIT, up to two election time-outs ago, and up to one */
	unsigned absent_beats; /* of the owner beside this leader */
	struct notice notice;
	struct report reports[RAFT_MEMBERS_MAX];
};

/* turn.c */
void turn_start(struct groups *groups);
/* GROUP has work for the end of this turn. */
void turn_touch(struct group *group);
/* As raft_step(), now; what it asks for is done at the end of this turn. */
int turn_step(struct group *group, const struct raft_event *event);
/* Wait until all changes of the log are durable. */
int turn_await_disk(struct groups *groups, struct cell_call *call);

/* beat.c */
void beat_init(struct groups *groups);
unsigned beat_per_election(const struct groups *groups);
/* The group OPENED is new; NULL: one was dropped. */
void beat_set_pace(struct groups *groups, struct group *opened);
/* When GROUP needs RAFT_TICK. */
uint64_t beat_due_ns(const struct group *group);
/* The timer is due at AT_NS at the latest. */
void beat_wake_at(struct groups *groups, uint64_t at_ns);
/* MESSAGE came for the store's group. */
void beat_hear(struct groups *groups, const struct consensus_message *message);
void beat_check_contact(struct groups *groups);
/* The cluster's leader, which may be this member, was heard just now. */
bool beat_hears_leader(const struct groups *groups);

/* group.c */
/* At the end of a turn: apply entries, note a new leader, answer who waits. */
void group_settle(struct group *group);
/* It takes part in nothing any more. Handlers may still point to it. */
void group_close(struct group *group);
void group_free(struct group *group);

/* groups.c */
/* Tell the peers the members of all groups. */
void groups_list_peers(struct groups *groups);
/* GROUP has other members now. */
void groups_note_members(struct groups *groups, const struct group *group);
/* 0 if the caller is the member that PACKET's head names; else the status for it. A
 * harmless packet may also come from a former member. */
int groups_check_sender(struct groups *groups, struct cell_call *call,
			const struct consensus_packet *packet, bool is_harmless);

/* history.c */
/* The next write of the log says how far GROUP is committed. */
void history_save(struct group *group);
/* GROUP is new: take what the log says. */
void history_load(struct group *group);
/* After MESSAGE: stand aside if it has contradicted GROUP's log. */
void history_check(struct group *group, const struct consensus_message *message);

/* request.c */
/* The proposal that became ENTRY, or NULL. */
struct request *request_of(const struct group *group, const struct consensus_entry *entry);
void request_end(struct request *request, int status);
/* Give their index to the reads that a majority has confirmed in this turn. */
void requests_confirm(struct group *group);
/* Answer the reads that are ready, and end what a lost lead leaves open. */
void requests_settle(struct group *group);

/* align.c */
/* On GROUP's leader: the next step towards the cluster's members. */
void align_group(struct group *group);

/* lead.c */
/* Add to MESSAGE, which is about to be sent, how the owner and the disk are. */
void lead_stamp(const struct group *group, struct consensus_message *message);
/* MESSAGE has come. True: it is nothing for Raft. */
bool lead_hear(struct group *group, const struct consensus_message *message);
/* On the leader: the owner on MEMBER's node has caught up. */
bool lead_owner_is_ready(const struct group *group, uint64_t member);
/* Begin a transfer to MEMBER; 0 = to any. As raft_step(). */
int lead_hand_over(struct group *group, uint64_t member);
/* A heartbeat of a named log, or of the catalog. */
void lead_beat(struct group *group);
/* Count this member's leads. If it MAY_MOVE one, and has more than others, it does. */
void lead_even_out(struct groups *groups, bool may_move);

/* shipment.c */
void shipment_start(struct group *group, uint64_t member);
