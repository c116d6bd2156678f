#pragma once

#include "table.h"

/* Refuse a migration that could break an index, trigger or view of others in silence. */
int dependents_check(struct db *db, const struct table_work *work, bool copies);

/* Drop the column NAME, unless a CHECK in its definition is also about another column. */
int dependents_drop_column(struct db *db, const struct driver_view *view, const char *name);
