/*
 * Asks PostgreSQL what of its own may depend on the names or the columns of a table. Nobody
 * can follow a row through functions, so all that gets one counts.
 */
#include "cmd_statements.h"

#include <cell/table.h>

#define ASK_MS 10000

/* OBJECTS select from t, the table $1 and its children. Without that table there is no row.
 */
#define NAMES_OF(objects)                                                                    \
	"WITH RECURSIVE t AS ((SELECT oid, relname, reltype FROM pg_class "                  \
	"WHERE relname = $1 AND relkind IN ('r', 'p') "                                      \
	"ORDER BY pg_table_is_visible(oid) DESC LIMIT 1) "                                   \
	"UNION SELECT c.oid, c.relname, c.reltype FROM t "                                   \
	"JOIN pg_inherits ON inhparent = t.oid JOIN pg_class c ON c.oid = inhrelid), "       \
	"f AS (SELECT oid, prosrc, prorettype, proargtypes FROM pg_proc "                    \
	"WHERE pronamespace::regnamespace::text "                                            \
	"NOT IN ('pg_catalog', 'information_schema', 'cell')) "                              \
	"SELECT array_to_string(ARRAY(" objects " ORDER BY 1), ', ') FROM t LIMIT 1"

/* A function's body is text, so a new name does not reach it. */
#define NAMES_TABLE "f.prosrc ~* ('\\m' || t.relname || '\\M')"
#define FUNCTIONS(condition)                                                                 \
	"SELECT DISTINCT 'function ' || f.oid::regprocedure FROM t, f WHERE " condition

/* A trigger may also have names in its arguments, or look up that of its table. */
#define TRIGGERS                                                                             \
	"SELECT pg_describe_object(g.tableoid, g.oid, 0) FROM t JOIN pg_trigger g "          \
	"ON tgrelid = t.oid OR (tgnargs > 0 "                                                \
	"AND pg_get_triggerdef(g.oid) ~* ('\\m' || t.relname || '\\M')) "                    \
	"JOIN pg_proc p ON p.oid = tgfoid WHERE NOT tgisinternal "                           \
	"AND tgparentid = 0 AND p.pronamespace::regnamespace::text <> 'cell'"

/* What takes, returns or stores values of the table's row type. */
#define ROW_TYPE_USERS                                                                       \
	"SELECT pg_describe_object(classid, objid, objsubid) FROM t "                        \
	"JOIN pg_type y ON y.oid = t.reltype JOIN pg_depend ON refclassid = y.tableoid "     \
	"AND refobjid IN (y.oid, y.typarray) AND deptype = 'n'"

/* Parsed SQL follows new names, unless it has a whole row ("track.*") or the table's id. */
#define WHOLE_ROWS                                                                           \
	"SELECT pg_describe_object(classid, objid, 0) FROM t JOIN pg_depend "                \
	"ON refclassid = 'pg_class'::regclass AND refobjid = t.oid "                         \
	"WHERE CASE classid::regclass::text "                                                \
	"WHEN 'pg_rewrite' THEN pg_get_ruledef(objid) "                                      \
	"WHEN 'pg_proc' THEN pg_get_functiondef(objid) "                                     \
	"WHEN 'pg_constraint' THEN pg_get_constraintdef(objid) "                             \
	"WHEN 'pg_class' THEN pg_get_indexdef(objid) "                                       \
	"WHEN 'pg_policy' THEN (SELECT concat(pg_get_expr(polqual, polrelid), "              \
	"pg_get_expr(polwithcheck, polrelid)) FROM pg_policy WHERE oid = objid) "            \
	"END LIKE ANY (ARRAY['%.*%', '%::regclass%'])"

/* A star gets a new column too. That fits a variable, and the table's own rows. */
#define TAKES_STAR                                                                           \
	"f.prosrc ~* '(\\.|select\\s+|returning\\s+)\\*(?!\\s*into\\M)' "                    \
	"AND f.prorettype <> t.reltype AND (" NAMES_TABLE " "                                \
	"OR t.reltype = ANY (f.proargtypes) "                                                \
	"OR f.oid IN (SELECT tgfoid FROM pg_trigger WHERE tgrelid = t.oid))"

static const char *statement_for(const struct sql_change *change)
{
	if (change->kind == SQL_ADDS_COLUMN)
		return NAMES_OF(FUNCTIONS(TAKES_STAR));
	if (change->kind == SQL_RENAMES_TABLE)
		return NAMES_OF(FUNCTIONS(NAMES_TABLE) " UNION " TRIGGERS);
	return NAMES_OF(FUNCTIONS(NAMES_TABLE) " UNION " TRIGGERS " UNION " ROW_TYPE_USERS
					       " UNION " WHOLE_ROWS);
}

int sql_objects_find(struct command *command, const char *database,
		     const struct sql_change *change, const char **ret_names)
{
	static struct cell_ref ref = CELL_REF(SQL_ENGINE);
	static const struct cell_column text = { .name = "text",
						 .number = 1,
						 .kind = CELL_COLUMN_TEXT,
						 .has_offset = UINT32_MAX,
						 .count_offset = UINT32_MAX,
						 .size = sizeof(char *) };
	const struct cell_query query = { .ref = &ref,
					  .text = statement_for(change),
					  .parameters = &text,
					  .n_parameters = 1,
					  .columns = &text,
					  .n_columns = 1,
					  .row_size = sizeof *ret_names };
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);

	return cell_query_one(cell_to(call, database, 0), &query, &change->table, ret_names);
}
