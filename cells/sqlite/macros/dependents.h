#pragma once

#include "table.h"

/* Refuse a migration that could break an index, trigger or view of others in silence. */
int dependents_check(struct db *db, const struct table_work *work, bool copies);
