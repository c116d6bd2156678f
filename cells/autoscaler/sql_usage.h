/*
 * How a statement of PostgreSQL depends on the columns of a table, apart from naming them.
 * Each function takes the statement's tokens. In doubt it says yes. Pure.
 */
#pragma once

#include <cell/internal/table/token.h>

/* It gives the columns of "*" to its program. */
bool sql_returns_star(const struct sql_token *tokens);

/* It inserts without a list of columns. */
bool sql_inserts_by_order(const struct sql_token *tokens);

/* It takes a row of TABLE as one value, as in to_jsonb(track), or joins by all names. */
bool sql_takes_whole_row(const struct sql_token *tokens, const char *table);

/* It uses TABLE, and has NAME without a table before it. A new column would capture that. */
bool sql_has_bare_name(const struct sql_token *tokens, const char *table, const char *name);
