#include "history.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/units.h>
#include <string.h>

/* "10 minutes ago", "1 hour ago", "90s ago". */
static bool age_parse(const char *text, uint64_t *ret_ns)
{
	static const char *const units[] = { "s",      "sec", "second", "m", "min",
					     "minute", "h",   "hour",   "d", "day" };
	char number[16], unit[16], duration[32];
	int end = 0;

	if (sscanf(text, "%15[0-9.] %15[a-z] ago%n", number, unit, &end) != 2 || !end ||
	    text[end])
		return false;
	if (strlen(unit) > 2 && unit[strlen(unit) - 1] == 's')
		unit[strlen(unit) - 1] = '\0';
	for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
		if (strcmp(unit, units[i]) != 0)
			continue;
		(void)snprintf(duration, sizeof duration, "%s%c", number, *unit);
		return cell_duration_parse(duration, ret_ns) == 0;
	}
	return false;
}

int db_moment_parse(struct command *command, const char *option, const char *text,
		    cell_time *ret)
{
	const cell_time now = cell_time_now();
	char shown[TEXT_TIME_SIZE];
	uint64_t age_ns;
	cell_time at;

	if (age_parse(text, &age_ns))
		at = now - (cell_time)(age_ns / 1000);
	else if (!time_parse(&at, text))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"%s: '%.60s' is neither an age, such as \"10 minutes ago\", "
			"nor " TIME_EXAMPLE,
			option, text);
	if (at > now)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s: '%.60s' is in the future; now it is %s", option,
				    text, time_print(shown, now));
	*ret = at;
	return 0;
}

int db_history_name_tables(struct command *command, struct celldb_history_request *request)
{
	const size_t n = command->opts.n_args;
	struct table_table_ref *refs = db_take(command_call(command), n, sizeof *refs);

	for (size_t i = 0; i < n; i++) {
		struct db_table table;
		const int r = db_table_find_stored(&table, command, command_arg(command, i),
						   &(struct options){ 0 });

		if (r < 0)
			return r;
		db_table_done(&table);
		if (table.engine)
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"%s is a table of %s; only celldb has a change log",
				table.ref.name, table.engine->name);
		refs[i] = table.ref;
	}
	request->tables = refs;
	request->n_tables = n;
	return 0;
}

int db_history_each(struct command *command, const struct celldb_history_request *request,
		    db_history_fn *fn, void *userdata)
{
	struct celldb_admin_history_cursor cursor =
		celldb_admin_history(db_call(command, true), request);
	const struct celldb_history_item *item;
	int r = 0, end;

	while (r == 0 && (item = celldb_admin_history_next(&cursor)))
		r = fn(userdata, item);
	end = celldb_admin_history_end(&cursor);
	return r ?: end;
}

const char *db_history_reach(struct command *command, const struct celldb_logged_table *table)
{
	char at[TEXT_TIME_SIZE], age[OUT_NUMBER_SIZE];
	const cell_time age_us = cell_time_now() - table->kept_after_us;

	return cell_arena_printf(
		       cell_arena(command_call(command)),
		       "the change log of %s/%s reaches back only to %s (%s ago, after commit "
		       "%" PRIu64 "): %s",
		       table->table->store, table->table->name,
		       time_print(at, table->kept_after_us),
		       out_duration(age, age_us > 0 ? (uint64_t)age_us * 1000 : 0),
		       table->kept_after_commit,
		       table->was_rewritten
			       ? "a migration, a move, a new key or a restore came since"
			       : "older changes are deleted")
		       ?: "the change log does not reach back so far";
}
