/*
 * The gateway remembers its own marks, and those of the other members. Pure.
 *
 * A mark is a number that a node stores, and then tells the others. Each run of the gateway
 * counts up from a new first mark, far above the last one. So a copy of the state knows no
 * mark that was made after it, however long it runs.
 */
#pragma once

#include "roster/roster.h"

#define HISTORY_RUNS 16
/* A first mark is at least so far above all that is known, and at most twice as far. */
#define HISTORY_GAP 65536

struct history_run {
	uint64_t first, last;
};

struct history_seen {
	uint8_t key[IDENTITY_KEY_SIZE];
	uint64_t mark; /* the last one that this member has told */
};

struct history {
	struct history_run runs[HISTORY_RUNS]; /* the oldest first */
	size_t n_runs;
	struct history_seen seen[ROSTER_MAX];
	size_t n_seen;
	uint64_t lost_mark;    /* a member has seen it, and this state lacks it; 0 = none */
	uint64_t founded_ns;   /* wall time when this node founded a mesh; or 0 */
	uint64_t dialled_ns;   /* when a caller expected another key here; or 0 */
	uint64_t dismissed_ns; /* when the owner dismissed that; or 0 */
};

/* Whether MARK was made after this state was copied. Marks before the oldest run pass. */
bool history_lacks(const struct history *history, uint64_t mark);
/* Begin a run above FLOOR and all earlier runs. RANDOM is below HISTORY_GAP. */
void history_begin_run(struct history *history, uint64_t floor, uint32_t random);

/* The last mark of the member with KEY; 0 = none. */
uint64_t history_seen(const struct history *history, const uint8_t key[IDENTITY_KEY_SIZE]);
/* Remember it, and forget the nodes that ROSTER does not list if there is no room. */
void history_see(struct history *history, const struct roster *roster,
		 const uint8_t key[IDENTITY_KEY_SIZE], uint64_t mark);

/* The text of the file, which the caller frees. NULL without memory. */
char *history_print(const struct history *history);
/* HISTORY is all zeros. Changes TEXT. Returns 0, or CELL_DATA_LOSS with "LINE: why". */
int history_parse(struct history *history, char *text, struct cell_error *err);
