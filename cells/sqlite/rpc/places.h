/* Queries that take columns by their place: see driver/column_order.h. */
#pragma once

#include "../file/sandbox.h"

/* Refuse the query TEXT if a struct's order would stand for another one of the file. */
int places_check(struct db *db, const char *text, const struct query_tables *tables);
