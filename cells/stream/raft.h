/*
 * Replicated topics. All of them share one named log of consensus, whose entries are changes
 * of a store. Each member of the cluster applies them to its own copy, and reads from there.
 */
#pragma once

#include "embedded.h"

#include <cell/internal/follower.h>

/* The copy's note with its log and the index of its last entry, in 8 bytes each. */
#define STATE_NOTE "raft"

struct stream;

struct raft {
	struct embedded copy; /* its `changed` also tells of all members below */
	struct log_ops ops;
	struct stream *self;
	char *folder, *new_folder, *old_folder;

	/* raft_copy.c */
	struct follower follower;
	bool is_ready;
	uint64_t ready_ms; /* since when; monotonic */
	bool is_foreign;   /* the copy is of another log, as after a restore */
	uint64_t stored;   /* the last entry that the copy has */
	struct {
		struct task_lock looking;
		uint64_t looked_ms;
		bool is_so;
	} stuck; /* the last look at whether the copy follows the log */
	unsigned n_failures, n_senders;
	unsigned n_holder_lists;   /* that the follower has heard */
	struct cell_error failure; /* why it is not ready */
	struct cell_error full;    /* code 0: the copy has room */

	/* raft_seed.c */
	struct topics_candidate offer;

	/* raft_aside.c */
	struct {
		bool is_empty; /* at the last look, no copy was there */
		bool is_comparing, is_compared;
		enum {
			OWN_NOT_COMPARED,
			OWN_NOT_NEEDED,
			OWN_HAS_MORE
		} own; /* a guest's copy */
	} aside;

	/* raft_guest.c */
	bool is_guest; /* at the last guest_check() */
	uint64_t guest_incarnation;

	/* raft.c */
	struct task_lock appending;
	uint64_t term, last; /* term 0: ask who leads */
	struct {
		uint64_t index, *results;
		size_t n;
	} awaited;
	bool is_syncing, must_sync;
	uint64_t n_asked, n_synced; /* calls of raft_sync(), and those that had their round */
	struct cell_error trouble;  /* of the catalog */
};

/* ---- raft.c ---- */

/* Make `self->raft`, and serve Fellow. It calls consensus only when a topic needs that. */
int raft_new(struct stream *self, struct cell_call *call);
/* RAFT may be NULL. */
void raft_free(struct raft *raft);
/* Before the process drains: give the lead to another member. */
void raft_hand_over(struct raft *raft, struct cell_call *call);
/* Tell the other members of our replicated topics, and learn theirs. Never waits. */
void raft_sync(struct raft *raft);
/* Append an encoded ENTRY on the leader. RESULTS NULL: do not wait until it is applied. */
int raft_propose(struct raft *raft, struct cell_call *call, struct cell_bytes entry,
		 bool grows, size_t n, uint64_t *results);
/* Wait until the other members can learn of our replicated topics. */
int raft_sync_await(struct raft *raft, struct cell_call *call);
/* CALL, directed to the `stream` of NODE. */
struct cell_call *raft_fellow(struct cell_call *call, const char *node);
/* For the health; its code is 0 if all is well. */
const struct cell_error *raft_trouble(const struct raft *raft);

/* R, but CELL_UNAVAILABLE with advice if a later try may work. */
int raft_as_transient(struct cell_call *call, int r);

/* ---- raft_guest.c ---- */

/* Whether this node is no member, and so has no copy. It sets `is_guest`. Waits. */
bool guest_check(struct raft *raft, struct cell_call *call);
/* Ask the leader, and answer such a question. Results live in CALL. */
int guest_ask(struct raft *raft, struct cell_call *call,
	      const struct topics_question *question, struct topics_answer *ret_answer);
int guest_answer(struct raft *raft, struct cell_call *call, const struct topics_question *in,
		 struct topics_answer *out);
int guest_bounds(struct raft *raft, struct cell_call *call, const char *topic,
		 struct log_bounds *ret_bounds);
int guest_read(struct raft *raft, struct cell_call *call, const struct log_range *range,
	       struct log_batch *ret_batch);
/* As those of a store: from the copy, or as a guest from the leader. */
int raft_note(struct raft *raft, struct cell_call *call, const char *name,
	      struct cell_bytes *ret_value);
int raft_notes(struct raft *raft, struct cell_call *call, const char *prefix,
	       struct topics_entry *ret_notes);

/* ---- raft_seed.c ---- */

/* Set `offer` from the STATE_NOTE of a copy of another log. INCARNATION 0: there is none. */
int seed_prepare(struct raft *raft, struct cell_call *call, uint64_t incarnation,
		 uint64_t index);
/* Wait until `offer` is the one for LOG. */
int seed_offer(struct raft *raft, struct cell_call *call, uint64_t log,
	       struct topics_candidate *ret_offer);
/*
 * If the log is empty and a member has a copy, begin the log with the newest copy.
 * CELL_UNAVAILABLE: a member that may have a newer one does not tell.
 */
int seed_propose(struct raft *raft, struct cell_call *call);

/* ---- raft_aside.c ---- */

/* Close the copy and move it away, before `new_folder` or an empty copy takes its place. */
int aside_put(struct raft *raft, struct cell_call *call);
/* The next copy is ready: have a task compare those with it. Never waits. */
void aside_review(struct raft *raft);
/* On a guest: compare the copy that it had as a member with the cluster's, once. Waits. */
int aside_review_own(struct raft *raft, struct cell_call *call);
/* For the health: fail in OUT while such a copy has messages that the cluster lacks. */
int aside_trouble(struct raft *raft, struct cell_error *out);

/* ---- raft_copy.c ---- */

/* Set up `follower`. */
void copy_init(struct raft *raft);
/* Open the copy's store as it is, if this node has one. It needs no cluster. */
int copy_peek(struct raft *raft, struct cell_call *call);
/*
 * Wait until the copy has the log up to INDEX. CELL_FAILED_PRECONDITION: this node is no
 * member. All other failures are CELL_UNAVAILABLE.
 */
int copy_await(struct raft *raft, struct cell_call *call, uint64_t index);
/* The cluster answers, but the copy is behind and takes no entry. Waits for some seconds. */
bool copy_is_stuck(struct raft *raft, struct cell_call *call);
