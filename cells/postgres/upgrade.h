/* Brings the tables that older releases have made up to date. */
#pragma once

#include "pg/pg.h"

/* SQL for the tables that Cell made, as t, and in the catalog as n and c. */
#define UPGRADE_OUR_TABLES                                                                   \
	"cell.tables t JOIN pg_namespace n ON n.nspname = t.schema AND NOT t.is_adopted "    \
	"JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = t.name "
/* Whether k, a constraint of c, has the form and the name of one of our references. */
#define UPGRADE_OUR_REFERENCE                                                                  \
	"k.contype = 'f' AND k.conparentid = 0 AND k.confupdtype = 'a' AND k.convalidated "    \
	"AND NOT k.condeferred AND k.conname ~ '_fkey$|_[0-9a-f]{8}_fke$' AND k.confrelid IN " \
	"(SELECT to_regclass(format('%I.%I', schema, name)) FROM cell.tables WHERE store = t.store)"

/* The schema `cell` must exist. A change that the server refuses is logged, and left out. */
void upgrade_tables(struct cell_call *call, struct pg_session *session);
