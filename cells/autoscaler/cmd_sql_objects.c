/* Asks PostgreSQL which of its functions and views depend on the columns of a table. */
#include "cmd_statements.h"

#include <cell/table.h>

#define ASK_MS 10000

/* A function's body is text, so a new name does not reach it. $2 searches that text. */
#define FUNCTIONS                                                                            \
	"SELECT 'function ' || p.oid::regprocedure FROM pg_proc p "                          \
	"WHERE p.pronamespace::regnamespace::text "                                          \
	"NOT IN ('pg_catalog', 'information_schema', 'cell') AND p.prosrc ~* $2 "            \
	"AND (p.prosrc ~* ('\\m' || t.relname || '\\M') "                                    \
	"OR t.reltype = ANY (p.proargtypes) "                                                \
	"OR p.oid IN (SELECT tgfoid FROM pg_trigger WHERE tgrelid = t.oid))"

/* A view follows new names, as does a parsed body. They print a whole row as "track.*". */
#define WHOLE_ROWS                                                                           \
	"SELECT pg_describe_object(classid, objid, 0) FROM pg_depend "                       \
	"LEFT JOIN pg_rewrite r ON classid = r.tableoid AND objid = r.oid "                  \
	"LEFT JOIN pg_proc p ON classid = p.tableoid AND objid = p.oid "                     \
	"WHERE refobjid = t.oid "                                                            \
	"AND coalesce(pg_get_ruledef(r.oid), pg_get_functiondef(p.oid)) LIKE '%.*%'"

/* It gives no row if the server lacks the table $1. */
#define NAMES_OF(objects)                                                                    \
	"SELECT array_to_string(ARRAY(" objects " ORDER BY 1), ', ') FROM pg_class t "       \
	"WHERE t.relname = $1 AND t.relkind IN ('r', 'p') "                                  \
	"ORDER BY pg_table_is_visible(t.oid) DESC LIMIT 1"

/* These words turn the names of columns into data, or hide what a function runs. */
#define NAMES_AS_DATA "json|xml|hstore|\\m(natural|execute)\\M"
/* A star, unless it fills a variable. */
#define STAR "(\\.|select\\s+|returning\\s+)\\*(?!\\s*into\\M)"

struct search {
	const char *table, *pattern;
};

static struct cell_column text_column(const char *name, uint32_t number, size_t offset)
{
	return (struct cell_column){ .name = name,
				     .number = number,
				     .kind = CELL_COLUMN_TEXT,
				     .offset = (uint32_t)offset,
				     .has_offset = UINT32_MAX,
				     .count_offset = UINT32_MAX,
				     .size = sizeof(char *) };
}

int sql_objects_find(struct command *command, const char *database,
		     const struct sql_change *change, const char **ret_names)
{
	static struct cell_ref ref = CELL_REF(SQL_ENGINE);
	const struct cell_column names = text_column("names", 1, 0);
	const struct cell_column parameters[] = {
		text_column("table", 1, offsetof(struct search, table)),
		text_column("pattern", 2, offsetof(struct search, pattern)),
	};
	struct cell_query query = { .ref = &ref,
				    .text = NAMES_OF(FUNCTIONS " UNION " WHOLE_ROWS),
				    .parameters = parameters,
				    .n_parameters = 2,
				    .columns = &names,
				    .n_columns = 1,
				    .row_size = sizeof *ret_names };
	struct search search = { .table = change->table };

	if (change->kind == SQL_ADDS_COLUMN) {
		/* A function that returns the table's own rows gets the new column, too. */
		query.text = NAMES_OF(FUNCTIONS " AND p.prorettype <> t.reltype");
		search.pattern = STAR;
	} else if (change->kind == SQL_RENAMES_TABLE) {
		query.text = NAMES_OF(FUNCTIONS);
		search.pattern = command_text(command, "\\m%s\\M", change->table);
	} else {
		search.pattern =
			command_text(command, "\\m%s\\M|" NAMES_AS_DATA "%s", change->column,
				     change->kind == SQL_DROPS_COLUMN ? "|" STAR : "");
	}
	return cell_query_one(cell_to(cell_within_ms(command_call(command), ASK_MS), database,
				      0),
			      &query, &search, ret_names);
}
