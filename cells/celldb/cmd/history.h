/* The change log, for `cell db commits` and `cell db rewind`. */
#pragma once

#include "cmd.h"

#include <cell/time.h>

/* TEXT of OPTION as a time in the past: "10 minutes ago", or a time with its zone. */
int db_moment_parse(struct command *command, const char *option, const char *text,
		    cell_time *ret);

/* Fill in the tables of REQUEST from the arguments. Refuses those of other engines. */
int db_history_name_tables(struct command *command, struct celldb_history_request *request);

/* ITEM lives until FN returns. */
typedef int db_history_fn(void *userdata, const struct celldb_history_item *item);
int db_history_each(struct command *command, const struct celldb_history_request *request,
		    db_history_fn *fn, void *userdata);

/* How far the log of TABLE reaches, and why, for people. In the command's call. */
const char *db_history_reach(struct command *command,
			     const struct celldb_logged_table *table);
