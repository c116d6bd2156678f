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
	STATEMENT_NEEDS_NAME,  /* it has the name of the table or column */
	STATEMENT_NEEDS_STAR,  /* it returns "*" */
	STATEMENT_NEEDS_ORDER, /* it inserts without a list of columns */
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
