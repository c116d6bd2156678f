/* Keeps the cell's own indexes as SCHEMA needs them. Those of other tools stay, and may
 * serve. */
#pragma once

#include "../file/db.h"

int indexes_drop_unused(struct db *db, const struct schema *schema);
int indexes_create_missing(struct db *db, const struct schema *schema);
