/* cell db sql: what its files share, and what the prompt needs. */
#pragma once

#include "cmd.h"
#include "query.cell.h"

#include <cell/internal/table/personal_sql.h>

/* ---- sql_text.c: enough of SQL to find a statement's first word and its end ---- */

/* Behind WORD, if TEXT begins with it after blanks and comments, in any case. Else NULL. */
const char *db_sql_keyword(const char *text, const char *word);
/* Whether TEXT begins as a query does. */
bool db_sql_begins(const char *text);
/* The semicolon that ends the statement at TEXT. NULL if it has none yet. */
const char *db_sql_end(const char *text);

/* ---- sql.c ---- */

/* LEN bytes of TEXT as one line that a terminal may show. In CALL. */
const char *db_sql_shown(struct cell_call *call, const char *text, size_t len);

/* ---- sql_run.c ---- */

/* The command's argument for $NUMBER, with its type. ASSIGNED is the column that gets it, or
 * NULL. */
int db_sql_parameter(const struct db_table *table, const struct sql_personal *personal,
		     const struct query_description *description, uint32_t number,
		     const struct table_column *assigned, struct table_column *ret_type,
		     struct value *ret);

/* A result that was read from COLUMN. It points into VALUE. */
struct value db_sql_value(const struct query_value *value, const struct table_column *column);

/* Run REQUEST with the command's arguments behind the first as parameters; print the rows. */
int db_sql_run(struct command *command, const struct sql_personal *personal,
	       struct query_request *request, const struct query_description *description,
	       bool is_csv);

/* ---- sql_write.c ---- */

/* The same for EXEC, whose SELECT is REQUEST; print how many rows it has changed. */
int db_sql_write(struct command *command, const struct sql_personal *personal,
		 const struct query_request *request,
		 const struct query_description *description, const struct sql_exec *exec);
