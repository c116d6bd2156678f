/*
 * A state machine on a named log of consensus; logs.proto has the contract. Each holder of
 * the log keeps a copy of the state. One task follows the log, and has the cell apply its
 * entries. It fetches a snapshot if the log cannot bring the copy up to date, and retries
 * after failures. A second task trims the log, and tells consensus whether the copy is full.
 *
 * The cell owns the formats of entries, snapshots and files. It also appends the entries.
 */
#pragma once

#include "logs.cell.h"

#include <cell/internal/condition.h>
#include <cell/internal/follower_rules.h>
#include <ev.h>

/* Results of the operations below, beside 0 and errors. */
enum {
	FOLLOWER_AGAIN = 1, /* follow anew, from the entry that the copy has now */
	FOLLOWER_FOREIGN,   /* the copy has another history than the log */
	FOLLOWER_END,       /* this node follows the log no more */
};

struct follower;

/* What the cell does. Those with a call may wait, and leave their error in it. */
struct follower_ops {
	/* Call follower_open_log() and follower_locate(), or return FOLLOWER_END. */
	int (*find)(struct follower *, struct cell_call *);
	/* Open the copy that belongs to `log`, or make it. CELL_DATA_LOSS: it is damaged. */
	int (*open)(struct follower *, struct cell_call *);
	/* The copy is damaged or foreign, as the call's error says. Set it aside. */
	int (*discard)(struct follower *, struct cell_call *);
	/*
	 * Apply the entries of BATCH, which may have none. IS_NEW_TERM: the leader may have
	 * changed since the last batch. May return FOLLOWER_AGAIN and FOLLOWER_FOREIGN.
	 */
	int (*apply)(struct follower *, struct cell_call *, const struct logs_batch *batch,
		     bool is_new_term);

	/* The last entry that the copy has. */
	uint64_t (*stored)(struct follower *);
	/* The last one that it has on disk, and a way to get all there. NULL: it has all. */
	uint64_t (*durable)(struct follower *);
	void (*flush)(struct follower *, struct cell_call *);

	/*
	 * Store NODE's copy beside this one, with follower_receive(). It must have the
	 * entries up to INDEX. After a failure, nothing of it stays.
	 */
	int (*fetch)(struct follower *, struct cell_call *, const char *node, uint64_t index);
	/* Put what was fetched in the copy's place. */
	int (*install)(struct follower *, struct cell_call *);

	/* Whether the copy is full. The cell also shows that in its health. */
	bool (*check_room)(struct follower *);
	/* The cell's own work in each round of upkeep, while it follows. May be NULL. */
	void (*upkeep)(struct follower *, struct cell_call *);

	/* The copy hears of the log no more, until the next `apply`. */
	void (*on_stop)(struct follower *);
	/* IS_LASTING: it is more than a short interruption. Returns whether to try again. */
	bool (*on_failure)(struct follower *, const struct cell_error *, bool is_lasting);
};

/* The cell sets the first group of members, and zeroes the rest. It may read all. */
struct follower {
	const struct follower_ops *ops;
	struct cell_call *root;
	struct logs_name name;
	const char *self;       /* this node */
	struct condition *news; /* is woken when `applied` or `place` changes */
	size_t keep_bytes;      /* about so much of the log stays behind the copy */
	size_t entry_bytes;     /* each entry counts as this much more than its data */
	uint64_t upkeep_ms;     /* between two rounds */

	struct logs_log log; /* its number is 0 while it is not known */
	struct follower_place place;
	uint64_t term;
	bool was_lost; /* the log began empty in a recovery */

	bool is_running;   /* the task does */
	bool is_following; /* the copy belongs to the log, and hears of it */
	uint64_t applied;  /* the copy shows all entries up to here; `open` may set it */
	/*
	 * `open` may set it to follower_hash() of the copy's last entry. That finds a copy
	 * with another history, if `apply` cannot.
	 */
	uint64_t last_hash;
	/* The node that was asked last, while the copy needs a snapshot; else "". */
	char source[FOLLOWER_NODE_SIZE];

	enum follower_cause cause; /* of a failure in the present step */
	struct follower_retry retry;
	bool is_ahead;     /* the copy has entries that the log has lost */
	bool is_abandoned; /* `source` was silent, so the task is cancelled */
	ev_timer silence;
	bool has_upkeep, must_report_room;
	struct cell_event upkeep_due; /* the cell may set it, too */
	struct follower_trim trim;
};

/* Follow the log, unless that is under way. Never waits. */
void follower_start(struct follower *follower);

/* Set `log`. The log is created if it is not there. Returns as logs_open(). */
int follower_open_log(struct follower *follower, struct cell_call *call);
/* Set `place` and `was_lost`. *RET lives in CALL. Returns as logs_locate(). */
int follower_locate(struct follower *follower, struct cell_call *call,
		    struct logs_location *ret);
/* Note who leads and, unless N is 0, who holds the log. */
void follower_note(struct follower *follower, const char *leader, const char *const *nodes,
		   size_t n);
/* Never 0. Cells store it, so it must not change. */
uint64_t follower_hash(const struct logs_entry *entry);
/* The cell has closed the copy, or found that it is of another log. */
void follower_forget(struct follower *follower);

/*
 * For `apply` and `discard`: replace the copy by that of another holder, which has the
 * entries up to INDEX. Returns FOLLOWER_AGAIN or an error; CELL_DATA_LOSS if there is none.
 */
int follower_fetch(struct follower *follower, struct cell_call *call, uint64_t index);
/* For `fetch`: as cell_stream_recv(), but a sender that hangs cancels the call. */
void *follower_receive(struct follower *follower, struct cell_stream *stream);

/*
 * Tell consensus now whether the copy is full. True: it is, and another node leads or is
 * about to. CALL keeps its error.
 */
bool follower_report_room(struct follower *follower, struct cell_call *call);
/* If this node leads, give the lead to another holder. Waits, and may fail unnoticed. */
void follower_hand_over(struct follower *follower, struct cell_call *call);
