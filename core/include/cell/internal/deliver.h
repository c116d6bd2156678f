/* libcell, cellcore, cellc and the cells that deliver share these names and numbers. */
#pragma once

#include <cell/internal/part.h>
#include <stdbool.h>
#include <string.h>

#define STREAM_CELL "stream"
#define JOBS_CELL   "jobs"

/* A method with an option of these numbers is delivered: see proto/deliver.proto. */
enum {
	MARK_STREAM_FIRST = 211050,
	MARK_JOBS_FIRST = 211055,
	MARK_DELIVERED_END = 211060
};

static inline bool is_deliverer(const char *cell)
{
	return strcmp(cell, STREAM_CELL) == 0 || strcmp(cell, JOBS_CELL) == 0;
}

/* The cell that calls a method with these OPTIONS. NULL if it is an ordinary method. */
static inline const char *deliverer_of(struct part options)
{
	struct part mark;

	while (part_next(&options.at, options.end, &mark))
		if (mark.field >= MARK_STREAM_FIRST && mark.field < MARK_DELIVERED_END)
			return mark.field < MARK_JOBS_FIRST ? STREAM_CELL : JOBS_CELL;
	return NULL;
}

struct cell_call;
struct cell_future;

/* Whether cellcore gave the caller of the handler CALL this CHANNEL of our cell. */
bool cell_caller_has_channel(const struct cell_call *call, uint8_t channel);

/* Whether FUTURE has ended because its connection did, and not by an answer. */
bool cell_future_was_lost(const struct cell_future *future);

/* Whether the attribute NS::NAME puts such a mark. It implies cell::handler. */
static inline bool macro_is_delivered(const char *ns, const char *name)
{
	static const char *const all[][2] = {
		{ "stream", "subscribe" }, { "events", "projection" }, { "jobs", "task" },
		{ "jobs", "every" },       { "jobs", "cron" },         { "jobs", "workflow" },
	};

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		if (strcmp(ns, all[i][0]) == 0 && strcmp(name, all[i][1]) == 0)
			return true;
	return false;
}
