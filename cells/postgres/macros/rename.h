/*
 * Tables that get another name. PostgreSQL keeps rows, indexes, sequences and the foreign
 * keys of other tables with it; the catalog and encrypted values are ours to move.
 */
#pragma once

#include "../postgres.h"
#include "../sql/ddl.h"

/* The declarations of the table NAME, in CALL's arena; none if there is no such table. */
int rename_lineage(struct cell_call *call, struct pg_session *session, const char *store,
		   const char *name, struct lineage *ret);

/*
 * The name of the table that has had the declaration SCHEMA, or else is renamed from its
 * name. *RET is NULL if there is none.
 */
int rename_find_later(struct cell_call *call, struct pg_session *session,
		      const struct schema *schema, const char **ret);

/*
 * In SESSION's transaction, give the table BEFORE the name in PLACE. *RET is its declaration
 * then.
 */
int rename_table(struct cell_call *call, struct postgres *postgres,
		 struct pg_session *session, const struct schema *before,
		 const struct ddl_place *place, struct derived *ret);
