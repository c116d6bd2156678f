/* The decisions of a follower; see follower.h. Pure. Times are of the monotonic clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- retries ---- */

enum follower_cause {
	FOLLOWER_CAUSE_CONSENSUS, /* as in an election */
	FOLLOWER_CAUSE_SNAPSHOT,  /* no other holder has sent one */
	FOLLOWER_CAUSE_COPY,      /* it cannot be opened or written */
};

struct follower_retry {
	uint64_t well_ms;  /* when the follower began, or last made progress */
	uint64_t pause_ms; /* after the last failure since then; 0 = there was none */
};

/* The pause after one more failure. */
uint64_t follower_retry_pause(struct follower_retry *retry, enum follower_cause cause);
/* Whether a failure is more than a short interruption. */
bool follower_retry_is_lasting(const struct follower_retry *retry, enum follower_cause cause,
			       uint64_t now_ms);

/* ---- trimming ---- */

/*
 * The log is released in steps. Each step releases what was on disk at the one before. So a
 * copy that was away for a moment needs no snapshot. A zeroed one is ready for use.
 */
struct follower_trim {
	uint64_t released;   /* the log may forget the entries up to here */
	uint64_t next;       /* the same, after the next step */
	uint64_t stepped_ms; /* 0 = never */
	size_t bytes;        /* applied since then */
	bool must_send;      /* consensus has not heard of `released` */
};

/* A step is due at the start, after KEEP_BYTES, and after an hour. */
bool follower_trim_is_due(const struct follower_trim *trim, size_t keep_bytes,
			  uint64_t now_ms);
/* The copy has the entries up to DURABLE on disk. */
void follower_trim_step(struct follower_trim *trim, uint64_t durable, uint64_t now_ms);

/* ---- room ---- */

/* A committed entry must find room in each copy, so a copy counts as full a little early. */
bool follower_room_is_full(uint64_t room_bytes);
/* Whether consensus may take the copy for full, after a report that has ended with STATUS. */
bool follower_room_must_report(bool is_full, int status);

/* ---- snapshots ---- */

#define FOLLOWER_NODE_SIZE 64
/* As many as a log may have. */
#define FOLLOWER_HOLDERS_MAX 16

struct follower_place {
	char leader[FOLLOWER_NODE_SIZE]; /* "" = none now */
	char holders[FOLLOWER_HOLDERS_MAX][FOLLOWER_NODE_SIZE];
	size_t n_holders;
};

/*
 * Whether a copy with the entries up to STORED must be replaced, if the log begins after GAP.
 * NEEDS_LAST_ENTRY: only the log's entry at STORED can show that both have one history.
 */
bool follower_gap_needs_snapshot(uint64_t gap, uint64_t stored, bool needs_last_entry);

/*
 * The node that SELF asks for a snapshot after LAST has failed. If LAST is "", the leader
 * comes first. The result points into PLACE. NULL: there is no other holder.
 */
const char *follower_next_source(const struct follower_place *place, const char *self,
				 const char *last);
