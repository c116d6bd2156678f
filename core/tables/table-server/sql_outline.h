/* Enough of a statement's structure to tell the table of a column's name. Pure. */
#pragma once

#include <cell/internal/table/token.h>
#include <table.cell.h>

/* Where a token stands. */
struct sql_place {
	const struct sql_token *clause; /* the keyword that begins it, such as WHERE */
	const struct sql_token *verb;   /* of its statement or subquery */
	unsigned depth;                 /* parentheses around it */
	bool is_direct;                 /* none of them is inside its clause */
};

/* A table that the statement reads or writes. */
struct sql_source {
	const struct table_table *table;
	const struct sql_token *name, *alias; /* the same if it has no alias */
};

struct sql_outline {
	const struct sql_token *tokens, *end;
	struct sql_place *places;
	struct sql_source *sources;
	size_t n_sources;
};

/* Only the N TABLES count as sources. False without memory. */
bool sql_outline_read(struct sql_outline *ret, enum sql_syntax syntax, const char *text,
		      const struct table_table *tables, size_t n, struct cell_arena *arena);

static inline const struct sql_place *sql_place_of(const struct sql_outline *outline,
						   const struct sql_token *at)
{
	return &outline->places[at - outline->tokens];
}

/* Whether one of WORDS stands before AT. */
static inline bool sql_follows(const struct sql_outline *outline, const struct sql_token *at,
			       const char *words)
{
	return at > outline->tokens && sql_token_is(at - 1, words);
}

/* The first token of "schema.table.NAME". */
const struct sql_token *sql_path_start(const struct sql_outline *outline,
				       const struct sql_token *name);
/* Whether SOURCE fits the table's name before AT, or AT has none. */
bool sql_source_fits(const struct sql_outline *outline, const struct sql_source *source,
		     const struct sql_token *at);
/* The column that the token AT names, and its table; or NULL. */
const struct table_column *sql_column_find(const struct sql_outline *outline,
					   const struct sql_token *at,
					   const struct table_table **ret_table);
/* The last token of "AT IS [NOT] NULL"; NULL if something else follows AT. */
const struct sql_token *sql_null_test_end(const struct sql_token *at);
