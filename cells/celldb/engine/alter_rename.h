/*
 * A table that gets another name. Its rows, indexes and counters are stored by its number,
 * and stay where they are.
 */
#pragma once

#include "alter_rows.h"

/*
 * The table that the declaration means, if none has its name: the one that it is renamed
 * from, or the one that had its name before a rename. NULL if there is none.
 */
const struct catalog_table *alter_former(const struct alter *alter);

/*
 * Give alter->before the declaration's name, also in the references to it. That is a change
 * of the catalog: alter->before is looked up again.
 */
int alter_rename(struct alter *alter, struct cell_error *err);
