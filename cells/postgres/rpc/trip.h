/*
 * One round trip of an attempt. It remembers what each statement is for, to take its answer
 * and to explain its failure. The functions return as those of attempt.h.
 */
#pragma once

#include "attempt.h"

/* Statements of one trip. */
#define TRIP_MAX (PG_BATCH_MAX - 6)

enum step_kind {
	STEP_OTHER,
	STEP_READ,
	STEP_ROW,
	STEP_ROW_AHEAD, /* read before the write in front of it is made */
	STEP_WRITE,
	STEP_LIMITS,
	STEP_EFFECTS,
	STEP_CASCADES,
	STEP_ID,
};

struct trip {
	size_t n;
	size_t n_stale; /* of the last trip's STEP_ROW_AHEAD: their writes must be added again
			 */
	struct step {
		enum step_kind kind;
		size_t index;
	} steps[PG_BATCH_MAX];
};

/* ---- trip.c ---- */

void trip_add(struct committing *c, struct trip *trip, enum step_kind kind, size_t index,
	      const char *text, const struct pg_value *values, size_t n);
/* RESULTS may be NULL. Waits. */
int trip_run(struct committing *c, struct trip *trip,
	     const struct pg_result *const **results);
/* Explain the failure R of the last trip. PREPARE TRANSACTION has its own reasons. */
int trip_explain_end(struct committing *c, int r);
/* The same for one statement that has written several rows of VIEW. */
int trip_explain_rows(struct committing *c, int r, const struct driver_view *view);

/* ---- trip_read.c ---- */

/*
 * Add the checks of the reads, and run each trip that is full. The caller runs the last one.
 * IS_WANTED chooses among the reads; NULL takes all.
 */
int trip_add_reads(struct committing *c, struct trip *trip,
		   bool (*is_wanted)(const struct driver_read *));
/* The check of the read INDEX has failed. */
int trip_explain_read(struct committing *c, size_t index);

/* ---- trip_write.c ---- */

/* Whether a row may be read before an earlier write to the table TABLE is made. */
bool trip_may_read_ahead(const struct committing *c, size_t table);
/* Fill TRIP with writes from *AT on. One that needs its row ends it. */
int trip_add_writes(struct committing *c, struct trip *trip, size_t *at);
/* Add the write INDEX. FOUND is the answer to its STEP_ROW, or NULL. */
int trip_add_write(struct committing *c, struct trip *trip, size_t index,
		   const struct pg_result *found);

/* A write that shares its statement with others: see whole.h. */
struct trip_row {
	enum table_write_kind kind;
	const struct driver_view *view; /* with the columns that it sets */
	struct value *values;
	struct pg_value *parameters; /* one for each column */
	const char *text;            /* of a statement of its own */
};

/* Waits, if the write INDEX needs its stored row. */
int trip_row_make(struct committing *c, size_t index, struct trip_row *ret);

/* The part of a result that answers one write. */
struct trip_answer {
	const struct pg_result *result;
	size_t row, n_rows, column;
};

/* Record what the write INDEX did. */
int trip_take_write(struct committing *c, size_t index, const struct trip_answer *answer);
