/*
 * Health is progress: the reports about a queue whose work stands still. Pure.
 *
 * OLDEST is the time at which the first unfinished item is due, or CELL_TIME_MAX if there is
 * none. Each function returns 0, or CELL_UNAVAILABLE with the text for health in TROUBLE.
 */
#pragma once

#include <cell/error.h>
#include <cell/time.h>
#include <stdbool.h>

struct due_words {
	const char *work;    /* "mail" */
	const char *item;    /* "a mail" */
	const char *release; /* "cell mail release" */
	const char *list;    /* "cell mail list --state waiting" */
};

/* A held queue is healthy while it is empty. Check this first, as it explains the rest. */
int due_health_check_hold(const struct due_words *words, bool is_held, cell_time oldest,
			  struct cell_error *trouble);

/* See due_is_overdue(). */
int due_health_check_age(const struct due_words *words, cell_time oldest, cell_time now,
			 struct cell_error *trouble);

/* The least distance of a position to its goal, and when that was seen. Zeroed at first. */
struct due_lag {
	uint64_t least;
	cell_time seen;
};

/* Note the present distance, LAG. True if it has not shrunk for DUE_OVERDUE_MINUTES. */
bool due_lag_note(struct due_lag *state, uint64_t lag, cell_time now);
