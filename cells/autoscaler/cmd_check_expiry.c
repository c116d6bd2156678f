/* Before a rollout or its undo: would an expiry come back, and delete rows that were kept? */
#include "cmd_tables.h"

#include <cell/internal/table/unit.h>

/* TABLES stays empty if the version cannot be read. check_tables() warns of that. */
static void version_tables(struct command *command, const struct version *version,
			   struct tables *tables)
{
	struct program program;

	if (program_read(command, &version->bundle, &program) ||
	    tables_parse(command, &program, tables, &command->error)) {
		tables_deinit(tables);
		*tables = (struct tables){ 0 };
	}
	command->error = (struct cell_error){ .code = 0 };
}

enum expiry { EXPIRY_UNKNOWN, EXPIRY_SAME, EXPIRY_LACKING };

/* Whether the rows of TABLE expire by the same column in REVISION. */
static enum expiry expiry_in(struct command *command, const struct deploy_revision *revision,
			     const struct table *table)
{
	cell_cleanup(tables_deinit) struct tables tables = { 0 };
	struct version version;

	if (version_fetch(command, revision, &version) == 0)
		version_tables(command, &version, &tables);
	command->error = (struct cell_error){ .code = 0 };
	for (size_t i = 0; i < tables.n; i++) {
		const struct table *other = &tables.at[i];

		if (!table_is_same(other, table) && !table_is_same(table, other))
			continue;
		return expiry_is_new(other->schema, table->schema) ? EXPIRY_LACKING
								   : EXPIRY_SAME;
	}
	return EXPIRY_UNKNOWN;
}

/* During a rollout, the new version may have migrated the table already. */
static bool keeps_rows(struct command *command, const struct deploy_deployment *wanted,
		       const struct table *table)
{
	return expiry_in(command, revision_wanted(wanted), table) == EXPIRY_LACKING;
}

static bool had_expiry(struct command *command, const struct deploy_deployment *wanted,
		       const struct table *table)
{
	for (size_t i = 0; i < wanted->n_history; i++)
		if (wanted->history[i].outcome == DEPLOY_OUTCOME_DONE &&
		    expiry_in(command, wanted->history[i].revision, table) == EXPIRY_SAME)
			return true;
	return false;
}

int check_expiry(struct command *command, const struct options *o, const struct planned *cell,
		 bool is_changed_back)
{
	struct strbuf names = strbuf_new(cell_arena(command_call(command)));
	cell_cleanup(tables_deinit) struct tables next = { 0 };

	if (strcmp(revision_wanted(cell->wanted)->bundle, cell->version->bundle.hash) == 0)
		return 0;
	version_tables(command, cell->version, &next);
	for (size_t i = 0; i < next.n; i++) {
		const struct table *table = &next.at[i];

		if (table->schema->expires && keeps_rows(command, cell->wanted, table) &&
		    (is_changed_back || had_expiry(command, cell->wanted, table)))
			strbuf_put(&names, "%s%s/%s", names.len ? ", " : "",
				   table->schema->told->store, table->schema->told->name);
	}
	if (names.failed)
		return no_memory(&command->error, "the checks of %s", cell->wanted->cell);
	if (!names.len)
		return 0;
	warn_always(
		command,
		"this version brings back the expiry of %s, which deletes all rows whose time has passed",
		names.text);
	if (o->force || options_accept(o, "expiry"))
		return 0;
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "nothing was changed; to let those rows go, add --accept expiry");
}

int check_abort(struct command *command, const struct options *o,
		const struct deploy_deployment *wanted)
{
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	struct version version;

	if (stable && version_fetch(command, stable, &version) == 0)
		return check_expiry(command, o,
				    &(struct planned){ .wanted = wanted,
						       .version = &version },
				    true);
	command->error = (struct cell_error){ .code = 0 };
	return 0;
}
