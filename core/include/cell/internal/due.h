/*
 * The rules of due work: when to claim an item, to retry it, to give it up and to report it.
 * Pure. Each user keeps its own rows, and passes the time of due_clock_now().
 *
 * A stored time is the end of a lease or of a pause, so its distance has a limit. A time
 * beyond that limit comes from a clock that was ahead, and nobody waits for it.
 */
#pragma once

#include <cell/time.h>
#include <stdbool.h>
#include <stdint.h>

/* Two clocks that agree with the mesh's time differ by this much at most. */
#define DUE_SKEW_US (10 * CELL_TIME_SECOND)
/* Health reports an item that has been due for longer. */
#define DUE_OVERDUE_MINUTES 15

struct due_rules {
	int64_t lease_us;
	int64_t first_pause_us, max_pause_us; /* the pauses between attempts double */
	uint32_t max_attempts;                /* 0: there is no limit */
};

/* What a row says about an unfinished item. */
struct due_item {
	cell_time at; /* the end of its lease if it is claimed; else that of its pause */
	uint32_t attempts;
	bool is_claimed;
};

enum due_step {
	DUE_WAIT,  /* until its time */
	DUE_CLAIM, /* begin an attempt; if it is claimed, that attempt is lost */
	/*
	 * Its lease ends too late. Store due_lease_end(), and leave the claim as it is. A
	 * holder that is alive then renews the lease, and a lost one is replaced in time.
	 */
	DUE_SHORTEN_LEASE
};

enum due_step due_step_of(const struct due_rules *rules, struct due_item item, cell_time now);

/* For a claim, and for each renewal. */
cell_time due_lease_end(const struct due_rules *rules, cell_time now);

/* The pause after so many failed ATTEMPTS. It is 0 before the first. */
int64_t due_pause_us(const struct due_rules *rules, uint32_t attempts);

/*
 * Whether a failed attempt was the last. IS_REFUSED needs proof that this one item cannot
 * succeed. An error of an account or of a destination is no such proof.
 */
bool due_gives_up(const struct due_rules *rules, uint32_t attempts, bool is_refused);

/*
 * No lease and no pause ends after this time. A queue that is sorted by time must also read
 * the items behind it, because an item that rightly waits would hide them.
 */
cell_time due_horizon(const struct due_rules *rules, cell_time now);

/* Whether health is to report the oldest item, which is due AT. */
bool due_is_overdue(cell_time at, cell_time now);

/* These two are inline because the outbox uses them, and libcell links no other library. */

/* Whether only a clock that was ahead gives AT as the end of a wait of up to LONGEST_US. */
static inline bool due_is_too_far(cell_time at, cell_time now, int64_t longest_us)
{
	return at > now + longest_us + DUE_SKEW_US;
}

/* Whether such a wait goes on. As a lease, it is for work that two holders may do at once. */
static inline bool due_is_pending(cell_time at, cell_time now, int64_t longest_us)
{
	return at > now && !due_is_too_far(at, now, longest_us);
}
