/* The numbers of fields and columns in a deploy. See cell-lock(5). */
#pragma once

#include "cmd_changes.h"
#include "cmd_check.h"
#include "numbers.h"

/* ---- cmd_numbers.c: reading them ---- */

/* Add those of the messages, tables and jobs of VERSION to ALL. Blocks. */
int numbers_read(struct command *command, const struct version *version,
		 struct numberings *all);

/*
 * Add the columns that the tables of VERSION have now, as NODE sees them; "" is this node.
 * A database that does not answer adds nothing: check_tables() warns of it. Blocks.
 */
void numbers_read_live(struct command *command, const struct version *version,
		       const char *node, struct numberings *all);

/* ---- cmd_numbers_advice.c ---- */

/* Why a version would misread data, and what mends it. Each text has whole lines. */
struct numbers_refusal {
	struct command *command;
	struct strbuf causes;
	struct strbuf edits;        /* of the source */
	struct strbuf options;      /* of `cell build`; no lines */
	struct strbuf alternatives; /* to these two, and notes */
	bool loses_field;           /* the mended version lacks one of a running method */
	bool changes_field;         /* this version gives one of those another type */
};

struct numbers_refusal numbers_refusal_new(struct command *command);

/* Add to REFUSAL what is wrong with NEXT, a numbering of CHANGE. */
void numbers_judge(struct numbers_refusal *refusal, const struct numbers_change *change,
		   const struct record_numbering *next);

/* Print the causes. Fail with the advice, unless the risk IS_ACCEPTED. */
int numbers_refuse(const struct numbers_refusal *refusal, bool is_accepted);

/* ---- cmd_check_numbers.c ---- */

/*
 * Add the numbers of the N CELLS to the record of CHANGES. Refuse a version that gives a
 * number to another member than before, unless O accepts that.
 */
int check_numbers(struct changes *changes, const struct options *o,
		  const struct changed_cell *cells, size_t n);
