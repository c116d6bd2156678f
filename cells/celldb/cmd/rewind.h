/*
 * cell db rewind: what its files share.
 *
 * The command reads the change log once, and makes a plan with a target for each row. It
 * writes the targets in small commits, each of which checks that its rows are as in the plan.
 * The plan compares values, and keeps no state. So a second run finds the rows of the first
 * one done.
 */
#pragma once

#include "history.h"

#include <cell/internal/hash.h>

enum rewind_state {
	REWIND_DUE,
	REWIND_DONE,
	REWIND_SAME, /* it is as its target already */
	/* From here on, the row does not come back. */
	REWIND_CHANGED,   /* again, after the change that is taken back */
	REWIND_FORGOTTEN, /* its subject is */
	REWIND_UNSEALED,  /* its target is from before a column became personal */
	REWIND_EXPIRED,   /* its target has */
	REWIND_ORPHANED,  /* its cause does not come back */
	REWIND_STATES
};

/* `at` is NULL where there is no row. */
struct rewind_row {
	struct hash_link link;
	uint32_t table;
	struct cell_bytes key;
	struct cell_bytes target;   /* before the first change that is taken back */
	struct cell_bytes expected; /* after the last one */
	struct cell_bytes current;
	uint64_t version; /* of the current row */
	uint64_t commit;  /* of that first change */
	cell_time at;
	const struct rewind_row *cause; /* its deletion has cascaded to this row; or NULL */
	unsigned depth;                 /* of that chain */
	size_t number;                  /* in the log's order */
	enum rewind_state state;
	uint64_t attempt;    /* the last one that has sent it */
	const char *refusal; /* of a commit of this row alone; or NULL */
};

struct rewind_table {
	struct celldb_logged_table logged;
	struct table_table_ref ref;
	struct schema *schema;
};

struct rewind_range {
	uint64_t first, last;
};

struct rewind {
	struct command *command;
	const struct options *options;
	struct cell_arena arena; /* of all below */
	/* What is taken back: all after a time, or these commits. */
	cell_time to;
	struct rewind_range *ranges;
	size_t n_ranges;
	/* The plan. */
	struct rewind_table *tables; /* the named ones, then those that refer to them */
	size_t n_tables, n_named;
	struct rewind_row **rows; /* in the order in which they are written */
	size_t n_rows;
	uint64_t n_commits;
	const char **others; /* tables with changes of those commits that stay */
	size_t n_others;
	/* The rewind's own commits. */
	struct rewind_range *made;
	size_t n_made;
};

/* Zeros in the arena. Aborts when there is no memory. */
void *rewind_take(struct rewind *rewind, size_t size);
/* Add a zeroed item to an array of REWIND. Aborts, too. */
#define rewind_push(rewind, items, n)                                                        \
	((__typeof__(items))rewind_must(array_push(&(rewind)->arena, items, n)))
void *rewind_must(void *memory);

/* ---- rewind_plan.c ---- */

/* Read the log, and give each row its state. Refuses if the log does not reach. */
int rewind_plan(struct rewind *rewind, const struct celldb_history_request *request);
/* Let no row come back without its cause. */
void rewind_mark_orphans(struct rewind *rewind);

/* ---- rewind_subjects.c ---- */

/* Take those of the N ROWS out of the plan that would bring back a forgotten subject. */
int rewind_mark_forgotten(struct rewind *rewind, struct rewind_row *const *rows, size_t n);

/* ---- rewind_write.c ---- */

/* Write the rows that are due. Those that a rule refuses are still due afterwards. */
int rewind_write(struct rewind *rewind);

/* ---- rewind_show.c ---- */

size_t rewind_count(const struct rewind *rewind, enum rewind_state state);
/* To OUT: some rows or all, and the counts of each table. */
void rewind_show(const struct rewind *rewind, const struct out *out);
/* Say which rows and tables stay as they are, and why. */
void rewind_note_left(const struct rewind *rewind);
int rewind_print_json(const struct rewind *rewind);
/* Its own commits, as --commit takes them. In the command's call. */
const char *rewind_print_made(const struct rewind *rewind);
