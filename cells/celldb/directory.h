/* Which mode has the table that a client names. */
#pragma once

#include "celldb.h"

/* Where to look for a table. This node answers for the first two modes by itself. */
extern const enum table_mode directory_order[TABLE_MODES];

/* NULL without memory. */
struct directory *directory_new(void);
void directory_free(struct directory *directory);

/* DECLARED was provisioned in MODE, so its version needs no search. */
void directory_note(struct celldb *celldb, const struct macro_declared *declared,
		    enum table_mode mode);

/* For cell_guard_taps(): only rows of known tables without a secret may be seen. */
bool directory_guard_tap(void *celldb, const struct cell_method *method,
			 struct cell_bytes request);

/*
 * The mode of REF, which may be NULL. TABLE_LOCAL also if no mode has it: the local database
 * then words the refusal. The answer is as fresh as REQUEST needs it. It may wait, and fail as
 * celldb_serve() does.
 */
int directory_find_for(struct celldb *celldb, struct cell_call *call,
		       const struct table_table_ref *ref, const struct request *request,
		       enum table_mode *ret_mode);

/* The same for a request that allows no stale answer. */
static inline int directory_find(struct celldb *celldb, struct cell_call *call,
				 const struct table_table_ref *ref, enum table_mode *ret_mode)
{
	return directory_find_for(celldb, call, ref, &(struct request){ 0 }, ret_mode);
}
