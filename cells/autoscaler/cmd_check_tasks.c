/* Before a rollout: can a task that comes from another cell take its runs along? */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"

#include "jobs_marks.cell.h"

#include <cell/internal/table/engine.h>
#include <cell/own.h>

static int description_read(struct command *command, const struct version *version,
			    struct ops_description *ret_description)
{
	struct program program;

	return program_read(command, &version->bundle, &program)
		       ?: program_list(command, &program, ret_description, &command->error);
}

/* The cell jobs moves the rows of CELL's task from the cell FORMER in one transaction. */
static int tables_compare(struct command *command, const struct planned *cell,
			  const char *former, bool *ret_can_move)
{
	const char *node = cell->order->placement->node;
	const struct deploy_deployment *old;
	struct ops_description was, is;
	struct autoscaler_status status;
	struct version version;
	int err = status_get(command, former, &status);

	if (err)
		return err;
	old = status.deployment;
	err = version_fetch(command, revision_wanted(old), &version);
	if (err)
		return err;
	err = description_read(command, &version, &was)
		      ?: description_read(command, cell->version, &is);
	if (err)
		return err;
	*ret_can_move =
		strcmp(was.own_engine, is.own_engine) == 0 &&
		!table_engine_has(table_engine_of_cell(is.own_engine), ENGINE_ONE_STORE);
	if (is.own_place == CELL_OWN_LOCAL || was.own_place == CELL_OWN_LOCAL)
		*ret_can_move &= *node && strcmp(node, old->placement->node) == 0;
	return 0;
}

/* Each cell has its own runs until the rollout has passed. */
static int overlap_check(struct command *command, const struct options *o,
			 const struct entry *entry)
{
	const struct jobs_job *job = entry->next->job;
	const char *risk = "an id that both start may run twice";

	if (job->own_tables && !*job->unique && job->parallel != 1)
		return 0;
	if (job->own_tables && !*job->unique)
		risk = "two of its runs may overlap";
	if (o->is_undo || o->force || options_accept(o, "repeats")) {
		warn_always(command, "two cells have the %s during the rollout, so %s",
			    entry->stored.item, risk);
		return 0;
	}
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "two cells would have the %s during the rollout, so %s; nothing "
			    "was changed; to take that risk, add --accept repeats",
			    entry->stored.item, risk);
}

static int task_check(struct command *command, const struct options *o,
		      const struct planned *cell, const struct entry *entry)
{
	const char *former = item_scope(&o->changes->planner, entry->former_name);
	bool can_move = true;
	int err = 0;

	if (o->is_undo)
		return overlap_check(command, o, entry);
	if (!inventory_counts_members(&o->changes->inventory, entry->former_name))
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "a node cannot move the %s, so nothing was changed; all "
				    "nodes must answer, and have this release of Cell",
				    entry->former_name);
	if (entry->next->job->own_tables)
		err = tables_compare(command, cell, former, &can_move);
	if (err)
		return err;
	if (!can_move)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the tables of %s and %s cannot share a transaction on one "
			"node, so nothing was changed; remove the line, and keep "
			"the %s until its runs have finished",
			former, entry->stored.cell, entry->former_name);
	return overlap_check(command, o, entry);
}

/* A schedule is a job, but no item. */
static int schedules_check(struct command *command, struct planner *planner,
			   const struct planned *cell)
{
	const struct registry_bundle *bundle = &cell->version->bundle;
	const struct declared_list next =
		declared_list(command, cell->order->release, bundle->hash);

	for (size_t i = 0; i < planner->n_renamed; i++) {
		const struct app_value *line = &planner->renamed[i];
		const char *to = line->value;

		if (!item_is(to, "job") || !strchr(to, '/') ||
		    items_find(&planner->next, to) ||
		    strcmp(item_scope(planner, to), bundle->cell) != 0 ||
		    !declared_find(&next, command_text(command, "job %s", item_base(to))))
			continue;
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s:%u: no line moves a schedule; remove the line, and take "
			"the old schedule away one deploy before you add %s",
			planner->file, line->line, item_path(to));
	}
	return 0;
}

int check_tasks(struct command *command, const struct options *o, const struct planned *cell)
{
	struct planner *planner = &o->changes->planner;
	int err = schedules_check(command, planner, cell);

	for (size_t i = 0; !err && i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];

		if (!entry->next || !entry->next->job || !entry_changes_cell(entry) ||
		    strcmp(entry->stored.cell, cell->version->bundle.cell) != 0)
			continue;
		if (!item_same_cell(planner, entry->former_name, entry->stored.item))
			err = task_check(command, o, cell, entry);
	}
	return err;
}
