/* Queries that take columns by their place: see driver/column_order.h. */
#pragma once

#include "../file/sandbox.h"

struct driver_commit;

/* Refuse the query TEXT if a struct's order would stand for another one of the file. */
int places_check(struct db *db, const char *text, const struct query_tables *tables);
/* The same for the writes of COMMIT. The query of a plain VALUES has read no table. */
int places_check_writes(struct db *db, const struct driver_commit *commit);
