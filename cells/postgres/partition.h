/*
 * Tables with a partition for each month. A write fails if its month has none; then the cell
 * makes it, and writes again. There is no default partition: rows would have to leave it
 * later, and a reader with an older snapshot would miss them.
 */
#pragma once

#include "pg/pg.h"

#include <cell/internal/table/schema.h>

/* An advisory lock: whoever holds it shared sees no partition appear. "part" in ASCII. */
#define PARTITIONS_LOCK "1885434484"

/* The role of a row of aclexplode(), for GRANT and REVOKE. */
#define GRANTEE_SQL "CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END"

/*
 * A block, for a format. PAIRS selects new relations, each with its model. Each one loses the
 * grants that default privileges gave it, and that its model lacks.
 */
#define GRANTS_TRIM_TEXT(pairs) \
	"DECLARE step text; BEGIN FOR step IN SELECT format('REVOKE %%s ON %%s FROM %%s', " \
	"privilege_type, made, " GRANTEE_SQL ") FROM (" pairs ") pairs (made, model) " \
	"JOIN pg_class ON oid = made, aclexplode(relacl) mine WHERE grantee <> relowner " \
	"AND NOT EXISTS (SELECT FROM pg_class, aclexplode(relacl) its WHERE oid = model AND " \
	"(its.grantee, its.privilege_type) = (mine.grantee, mine.privilege_type) " \
	"AND its.is_grantable >= mine.is_grantable) LOOP EXECUTE step; END LOOP; END; "

/*
 * Give the table DECLARED a partition for each time that the statement SOURCE selects, as
 * microseconds. SOURCE is NULL without memory. Waits for commits, but not for cursors.
 * A table that IS_NEW has none to wait for.
 */
int partitions_make(struct cell_call *call, struct pg_session *session,
		    const struct table_table *declared, bool is_new, const char *source);

/* The same for the values of its month's column in the relation FROM. */
int partitions_make_for(struct cell_call *call, struct pg_session *session,
			const struct table_table *declared, bool is_new, const char *from);

/* As pg_do(), outside a transaction. A statement that lacks a partition gets it. */
int partitions_do(struct cell_call *call, struct pg_session *session, const char *text,
		  const struct pg_value *values, size_t n,
		  const struct pg_result **ret_result);

/* The name of the column NUMBER of DECLARED; "" for 0. */
const char *partitions_column(const struct table_table *declared, uint32_t number);
/* The statement that gives a new table without months its hash partitions. NULL without
 * memory. */
const char *partitions_shards_text(const struct table_table *declared,
				   struct cell_arena *arena);
