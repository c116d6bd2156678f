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
