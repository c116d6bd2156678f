/*
 * The rows of a table that changes: counted for the judge, and made what they will be.
 */
#pragma once

#include "alter.h"

#include <cell/internal/table/migrate.h>
#include <string.h>

struct alter {
	struct engine *engine;
	struct cell_arena *arena;
	struct alter_report *report;
	const uint8_t *body;
	size_t body_len;
	const struct macro_provision_request *together; /* may be NULL */
	bool only_check, is_compiling;
	bool only_backfill; /* for alter_plan_backfill() */
	bool is_sliced;     /* its columns and indexes come and go by backfills */
	bool has_undeclared_fields; /* the rows may have, from a backfill or a dropped column */
	const char *renamed;    /* says that the table got another name; or NULL */
	struct lineage lineage; /* of BEFORE */
	struct derived older;   /* what takes the declaration's place, if any; owned */
	const struct catalog_table *before; /* NULL: there is none */
	struct catalog_table after;
	struct schema *stored;              /* after.stored, if it is another; owned */
	struct migration migration;
	bool *is_new;                       /* for each of after.indexes */
	bool has_new;
	struct cell_error row_error;        /* the first row that cannot be what it should; code 0: none */
};

static inline bool alter_is_renaming(const struct alter *alter)
{
	return strcmp(alter->before->name, alter->after.name) != 0 ||
	       strcmp(alter->before->store, alter->after.store) != 0;
}

/* alter.c: whether the table NAME of the same store is declared together with this one. */
bool alter_is_together(const struct alter *alter, const char *name);
/* alter.c: store the declaration and the record of alter->after. */
int alter_write(struct alter *alter, struct cell_error *err);

/*
 * One walk over all rows, or none if no step needs it: the steps' counts, rows rewritten,
 * entries of new indexes.
 */
int alter_rows(struct alter *alter, struct cell_error *err);

/*
 * alter_backfill.c: alter_rows(), unless the table is large and backfills can do all steps. Then
 * it takes them over, or reports one as missing.
 */
int alter_fill(struct alter *alter, struct cell_error *err);

/*
 * Call this before all rows of TABLE are changed, while no cursor is open. If there are many, the
 * store does not keep their changes in memory.
 */
int alter_rows_expect(struct engine *engine, const struct catalog_table *table,
		      struct cell_error *err);

/* Delete all that begins so. */
int alter_drop(struct engine *engine, const struct layout_key *begin, struct cell_error *err);
