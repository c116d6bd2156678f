/*
 * The SQL statements of a program. No program lists them, so these functions guess from its
 * string constants. In doubt they find too much.
 */
#pragma once

#include "cmd.h"

#include <cell/internal/elf_section.h>

/* The other engines give a statement the tables as its program has declared them. */
#define SQL_ENGINE "postgres"

/* The strings in CONSTANTS that look like a statement, and a NULL. */
const char **statements_find(struct command *command, const struct elf_view *constants);

enum statement_need {
	STATEMENT_NEEDS_NAME,      /* it names the table or column, or takes whole rows */
	STATEMENT_NEEDS_STAR,      /* it returns "*", or takes whole rows */
	STATEMENT_NEEDS_ORDER,     /* it inserts without a list of columns */
	STATEMENT_NEEDS_FREE_NAME, /* it has the column's name for something else */
};

struct statement_filter {
	const char *table;
	const char *column; /* may be NULL */
	enum statement_need need;
	const char *const *except; /* statements that do not count; may be NULL */
};

/* The first of STATEMENTS that matches FILTER, or NULL. STATEMENTS may be NULL. */
const char *statements_match(struct command *command, const char *const *statements,
			     struct statement_filter filter);

/* ---- cmd_sql_objects.c ---- */

struct sql_change {
	enum {
		SQL_RENAMES_TABLE,
		SQL_RENAMES_COLUMN,
		SQL_ADDS_COLUMN,
		SQL_DROPS_COLUMN
	} kind;
	const char *table, *column; /* their names before the change */
	const char *text;           /* for messages: "adds track.year" */
};

/*
 * Name the functions, triggers and the like on the server of DATABASE that CHANGE may break;
 * "" for none. The names live in the command's call, as does an error. Blocks.
 */
int sql_objects_find(struct command *command, const char *database,
		     const struct sql_change *change, const char **ret_names);
