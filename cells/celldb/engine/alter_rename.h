/*
 * A table that gets another name. Its rows, indexes and counters are stored by its number,
 * and stay where they are.
 */
#pragma once

#include "alter_rows.h"

/*
 * No table has the declaration's name. Set alter->before to the one that it is renamed from,
 * or that had its name before a rename, if any. Refuses a table that PEER may not take, and
 * one that has left for another store. But if a release has moved it, a compiler gets
 * ALTER_ELSEWHERE, and must change nothing.
 */
#define ALTER_ELSEWHERE 1
int alter_find_elsewhere(struct alter *alter, const struct catalog_peer *peer,
			 struct cell_error *err);

/* The table that the declaration is renamed from, in any store; or NULL. */
const struct catalog_table *alter_source(const struct alter *alter);

/*
 * Give alter->before the declaration's name and store, also in the references to it. That is
 * a change of the catalog: alter->before is looked up again.
 */
int alter_rename(struct alter *alter, struct cell_error *err);
