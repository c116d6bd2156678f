/* Other engines than celldb run the SELECT again at the commit, and compare its rows. */
#include "exec_inside.h"

#include <strings.h>

/* Whether AT asks PostgreSQL or SQLite for the time, or for a new or random number. */
static bool is_volatile(const struct sql_token *at)
{
	if (!sql_token_is(at + 1, "("))
		return sql_token_is(
			at, "CURRENT_TIME CURRENT_TIMESTAMP LOCALTIME LOCALTIMESTAMP");
	if (sql_token_is(at, "unixepoch datetime julianday time"))
		return sql_token_is(at + 2, ")") || strcasecmp(at[2].text, "now") == 0;
	return sql_token_is(at,
			    "now clock_timestamp statement_timestamp transaction_timestamp "
			    "random randomblob gen_random_uuid uuidv4 uuidv7 nextval");
}

static int phrase_check(struct sql_exec *exec, struct sql_phrase values)
{
	for (const struct sql_token *at = values.first; at != values.end; at++)
		if (is_volatile(at))
			return refuse(
				exec, at,
				"'%s' has another value when the commit checks the statement: "
				"pass it as a parameter, or use the column's default",
				at->text);
	return 0;
}

int sql_exec_check_repeatable(struct sql_exec *exec)
{
	struct sql_phrase inserted = exec->source;

	for (size_t i = 0; i < exec->n_results; i++)
		if (phrase_check(exec, exec->results[i].value) < 0)
			return exec->error.code;
	if (exec->kind != TABLE_WRITE_KIND_INSERT)
		return phrase_check(exec, exec->returning);
	inserted.end = sql_token_find(inserted.first, inserted.end, "WHERE");
	return phrase_check(exec, inserted) ?: phrase_check(exec, exec->returning);
}
