/*
 * Commit, Prepare and Decide, over whichever databases a commit names.
 *
 *	plan.c	 which database gets what
 *	parts.c	 one phase or two
 *	fence.c	 the tokens of locks
 *
 * Each database does its part in ../engine/part.c, and ../rpc/in_doubt.c asks for decisions
 * that do not come.
 */
#pragma once

#include "../celldb.h"

struct split_databases_handlers;

/* As handlers of Tables, which says what they promise. SELF is a struct celldb. */
int split_commit(struct cell_call *call, void *self, const struct table_commit_request *in,
		 struct table_committed *out);
int split_prepare(struct cell_call *call, void *self, const struct table_prepare_request *in,
		  struct table_prepared *out);

/* cell.split.v1.Databases; SELF is a struct celldb. */
extern const struct split_databases_handlers split_handlers;
