/*
 * Notes each new row of a table of subjects before its commit. Many things can remove a row
 * unseen, but a second birth shows that its id may name two people. Errors are in the call.
 */
#pragma once

#include <cell/internal/personal_ids.h>
#include <cell/table.h>
#include <table.cell.h>

/* --- subject_table.c --- */

/* The signs that a table's rows are the subjects themselves. These numbers are sent. */
enum subject_claim {
	CLAIM_NONE,
	CLAIM_STORE,   /* it has one row for each, and is in their store */
	CLAIM_RENAMED, /* it keeps a part of their name, or it numbers them */
	CLAIM_NAME
};

/* Subjects keep their name when their table gets another, so the best claim decides. Pure. */
enum subject_claim subject_table_claim(const struct table_table *declared);

struct subject_table {
	const struct table_table *declared;
	const char *kind; /* "STORE/KIND" */
	const struct table_column *id;
	uint32_t index; /* the unique one of that column; 0 = the primary key */
};

/* *RET is NULL unless the rows of TABLE are subjects. The first use of a table may wait. */
int subject_table_find(struct cell_call *call, const struct cell_table *table,
		       const struct subject_table **ret);
/* A command links no declarations. It gives that of its table of version 0 here. */
int subject_table_declare(struct cell_call *call, const struct table_table *declared);

/* --- births.c; these may wait --- */

/* The births of one commit. They live in the call's arena. */
struct table_births {
	struct personal_births expected;
	struct personal_births unlikely; /* an insert of an id that has a row */
};

/* Add those that REQUEST brings to TABLE, which has the NUMBER there. */
int table_births_list(struct cell_call *call, const struct cell_table *table,
		      const struct table_commit_request *request, uint32_t number,
		      struct table_births *births);
/* Call it before the commit, which must not be sent after a failure. */
int table_births_begin(struct cell_call *call, struct table_births *births);
/* The commit has ended with STATUS. Returns the status for its caller. */
int table_births_end(struct cell_call *call, struct table_births *births, int status);

/* The N structs at ROWS are in TABLE since before its mark. */
int table_births_backfill(struct cell_call *call, const struct cell_table *table,
			  const void *rows, size_t n);
