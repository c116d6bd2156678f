/* The changes that a deploy would make to existing tables, or that a failed one has left. */
#include "cmd_statements.h"
#include "cmd_table_listing.h"

#include <cell/internal/table/interim.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/rename.h>
#include <cell/internal/table/rules.h>
#include <cell/internal/text.h>

/* ---- the plan ---- */

/* The rows that have a value of COLUMN; with NULL, all. "" if the database does not say. */
static const char *rows_count(const struct live *live, const struct table_column *column)
{
	const char *where = "";
	uint64_t n;

	/* A filter cannot see into an encrypted column. */
	if (column && column->nullable && !column->encrypted &&
	    !personal_is_member(live->schema->told, column->name))
		where = command_text(live->command, "!is_null(%s)", column->name);
	return live_count(live, where, &n) == 0 ? live_rows_text(live->command, n) : "";
}

/* STEP adds the envelopes of a personal member. */
static void sealing_describe(const struct listing *listing, const struct live *live,
			     const struct migration *m, const struct migration_step *step,
			     struct planned_change *change)
{
	const struct table_column *member =
		m->after->columns[personal_member_of(m->after->told, (size_t)step->after)]
			.told;
	const int was = schema_column_by_number(m->before, member->number);

	change->text = command_text(listing->command, "sealed column %s of table %s",
				    member->name, change->table);
	change->is_final = was >= 0 || !listing->stable.may_open_sealed;
	if (was >= 0)
		change->rows = rows_count(live, m->before->columns[was].told);
}

static bool is_hidden(const struct migration *m, const struct migration_step *step)
{
	const struct schema *before = m->before, *after = m->after;

	switch (step->kind) {
	case MIGRATION_DROP_COLUMN:
		return personal_is_hidden(before->told, (size_t)step->before);
	case MIGRATION_ADD_COLUMN:
	case MIGRATION_RENAME_COLUMN:
		return personal_is_hidden(after->told, (size_t)step->after);
	case MIGRATION_ADD_INDEX:
		return after->keys[step->after].columns[0] ==
		       personal_stamp_column(after->told);
	case MIGRATION_DROP_INDEX:
		return before->keys[step->before].columns[0] ==
		       personal_stamp_column(before->told);
	default: return false;
	}
}

static bool seals(const struct migration *m, const struct migration_step *step)
{
	return step->kind == MIGRATION_ADD_COLUMN && is_hidden(m, step) &&
	       len_before(m->after->columns[step->after].told->name, PERSONAL_SEALED);
}

/* An undo neither renames nor removes a column, so such a statement fails for good. */
static bool breaks_stable_sql(const struct listing *listing, const struct live *live,
			      const struct migration *m, const struct migration_step *step)
{
	struct statement_filter filter = { .table = m->before->told->name };

	if (!starts_with(live->database, SQL_ENGINE))
		return false;
	if (step->kind == MIGRATION_RENAME_COLUMN)
		filter.column = m->before->columns[step->before].told->name;
	else if (step->kind == MIGRATION_ADD_COLUMN)
		filter.need = STATEMENT_NEEDS_STAR;
	else
		return false;
	return statements_match(listing->command, listing->stable.statements, filter) != NULL;
}

static int steps_list(struct listing *listing, const struct live *live,
		      const struct schema *target)
{
	struct cell_call *call = command_call(listing->command);
	const char *all_rows = NULL;
	struct migration m;
	int err = migration_plan(&m, live->schema, target, &live->lineage, cell_arena(call));

	for (size_t i = 0; !err && i < m.n_steps; i++) {
		const struct migration_step *step = &m.steps[i];
		struct planned_change change = {
			.table = command_text(listing->command, "%s", target->told->name),
			.text = migration_print(&m, step, cell_arena(call)),
		};

		if (seals(&m, step)) {
			sealing_describe(listing, live, &m, step, &change);
		} else if (is_hidden(&m, step)) {
			continue;
		} else if (step->kind == MIGRATION_DROP_COLUMN) {
			change.rows = rows_count(live, m.before->columns[step->before].told);
			change.is_final = true;
		}
		/* Only an empty table gets its old key again. */
		change.is_final |= step->kind == MIGRATION_CHANGE_KEY;
		change.is_final |= breaks_stable_sql(listing, live, &m, step);
		if (!change.rows && !all_rows)
			all_rows = rows_count(live, NULL);
		if (!change.rows)
			change.rows = all_rows;
		err = cell_append(call, listing->changes.n, listing->changes.at, change);
	}
	return err;
}

static int table_list(struct listing *listing, const struct table *old,
		      const struct table *next)
{
	struct command *command = listing->command;
	struct cell_arena *arena = cell_arena(command_call(command));
	cell_cleanup(live_deinit) struct live live = {
		.command = command, .database = listing_database(listing, next)
	};
	struct rules_pair pair = { .wanted = next->schema };
	const struct rules_scope scope = { .tables = &pair,
					   .n_tables = 1,
					   .drops_indexes = !next->schema->told->shared };
	struct derived restored;
	int err = listing_find_live(&live, listing, old, next);

	if (err || !live.schema)
		return err;
	if (!live.has_had || interim_is_for(live.schema, next->schema))
		return steps_list(listing, &live, next->schema);
	pair.now = live.schema;
	err = rules_restore(&restored, pair, &scope, arena, &command->error);
	if (!err && restored.schema)
		err = steps_list(listing, &live, restored.schema);
	schema_free(restored.schema);
	return err;
}

struct planned_changes table_changes_list(struct command *command, const struct planned *cell)
{
	struct listing listing = { .command = command, .cell = cell, .visit = table_list };

	if (listing_run(&listing) < 0) {
		command_note(command,
			     "warning: the plan lacks changes to the tables of %s: %s",
			     cell->version->bundle.cell,
			     command->error.code ? command->error.text
						 : cell_error(command_call(command))->text);
		command->error = (struct cell_error){ .code = 0 };
	}
	return listing.changes;
}

/* ---- after a failure ---- */

/* A rollback brings rules back, but no columns. */
static bool step_stays(const struct migration *m, const struct migration_step *step)
{
	switch (step->kind) {
	case MIGRATION_ADD_COLUMN: return !is_hidden(m, step) || seals(m, step);
	case MIGRATION_DROP_COLUMN:
	case MIGRATION_RENAME_COLUMN: return !is_hidden(m, step);
	case MIGRATION_RETYPE_COLUMN: return true;
	default: return false;
	}
}

/* A migration goes on when its program has ended. The answer to a check comes after it. */
static int migration_await(const struct live *live, const struct table *old)
{
	const struct macro_provision_request request = { .declared = &old->declared,
							 .n_declared = 1,
							 .only_check = true };

	return macro_provider_provision(live_call(live), &request,
					&(struct macro_provisioned){ 0 });
}

static int table_list_kept(struct listing *listing, const struct table *old,
			   const struct table *next)
{
	struct command *command = listing->command;
	struct cell_call *call = command_call(command);
	cell_cleanup(live_deinit) struct live live = {
		.command = command, .database = listing_database(listing, next)
	};
	struct migration m;
	bool is_known;
	int err;

	if (!old)
		return 0;
	is_known = migration_await(&live, old) == 0 && live_read(&live, next) == 0;
	if (is_known && !live.has_had)
		return 0;
	err = migration_plan(&m, old->schema, is_known ? live.schema : next->schema,
			     &live.lineage, cell_arena(call));
	for (size_t i = 0; !err && i < m.n_steps; i++) {
		const struct planned_change change = {
			.text = command_text(command, "this %s: %s",
					     is_known ? "stays" : "may stay",
					     migration_print(&m, &m.steps[i],
							     cell_arena(call))),
		};

		if (step_stays(&m, &m.steps[i]))
			err = cell_append(call, listing->changes.n, listing->changes.at,
					  change);
	}
	return err;
}

void table_changes_report_kept(struct command *command, const struct planned *cell)
{
	struct listing listing = { .command = command,
				   .cell = cell,
				   .visit = table_list_kept };
	int err = 0;

	if (cell->order->release)
		err = listing_run(&listing);
	command->error = (struct cell_error){ .code = 0 };
	for (size_t i = 0; i < listing.changes.n; i++)
		warn_always(command, "%s", listing.changes.at[i].text);
	if (err)
		warn_always(command, "the tables of %s may keep new columns",
			    cell->version->bundle.cell);
}
