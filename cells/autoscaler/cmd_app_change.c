/* Changes the cells of an application one after another, and all of them or none. */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"
#include "cmd_exec.h"

#include <cell/internal/text.h>
#include <signal.h>

struct change change_new(struct command *command, const struct app *app, size_t n)
{
	return (struct change){
		.name = app->name,
		.steps = command_alloc(command, (n + app->n_cells) * sizeof(struct step)),
	};
}

static void end_add(struct change *change, const struct app *app, const char *cell)
{
	const struct deploy_deployment *wanted = app_deployment(app, cell);

	for (size_t i = 0; i < change->n_steps; i++)
		if (strcmp(change->steps[i].cell, cell) == 0)
			return;
	if (wanted && app_has(app, wanted))
		change->steps[change->n_steps++] =
			(struct step){ .cell = cell, .ends = true };
}

void change_add_ends(struct change *change, const struct app *app)
{
	for (size_t i = app->current ? app->current->n_members : 0; i-- > 0;)
		end_add(change, app, app->current->members[i].cell);
	for (size_t i = 0; i < app->n_cells; i++)
		end_add(change, app, app->cells[i].deployment->cell);
}

/* ---- checks ---- */

/* *ret_wanted is NULL if CELL is not deployed. */
static int deployment_get(struct command *command, const char *cell,
			  const struct deploy_deployment **ret_wanted)
{
	struct autoscaler_status status;
	int err = status_get(command, cell, &status);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_wanted = err || status.deployment->ended ? NULL : status.deployment;
	return 0;
}

/* Whether CELL goes on under another name. */
static bool is_renamed(const struct change *change, const char *cell)
{
	const struct entry *entry = entry_named(&change->changes->planner, "cell", cell);

	return entry && entry->next;
}

static int step_prepare(struct command *command, const struct change *change, struct step *step)
{
	const struct deploy_application *now, *next = step->version.policy.application;
	bool moves;
	int err = deployment_get(command, step->cell, &step->before);

	if (err)
		return err;
	if (step->ends) {
		if (!step->before || is_renamed(change, step->cell))
			return 0;
		check_stored(command, &(struct planned){ .wanted = step->before });
		/* The ends come last, so all other steps are prepared. */
		replacement_warn(command, change, step->before);
		return 0;
	}
	err = predecessor_find(command, change, step) ?: moves_tie(command, change, step);
	if (err)
		return err;
	now = step->before ? application_of(step->before) : NULL;
	if (now && next && strcmp(now->name, next->name) != 0 && !step->o.force &&
	    !options_accept(&step->o, "other-app"))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the cell %s belongs to the application %s, so nothing was "
			"changed; --accept other-app moves it to %s",
			step->cell, now->name, next->name);
	/* The bundle does not name the environment. */
	moves = next && (!now || strcmp(now->env, next->env) != 0);
	err = release_prepare(command, &step->o, &step->version, moves, &step->order);
	if (!err && step->o.predecessor)
		err = rename_check(command, change, step);
	if (err)
		return err;
	return keys_check(command, change, step) ?: moved_buckets_check(command, change, step);
}

/* All steps have the options of one command. */
static int data_check(struct command *command, struct change *change)
{
	struct changed_cell *cells = command_alloc(command, change->n_steps * sizeof *cells);

	for (size_t i = 0; i < change->n_steps; i++) {
		const struct step *step = &change->steps[i];

		cells[i].name = step->cell;
		cells[i].version = step->ends ? NULL : &step->version;
	}
	return changes_prepare(command, &change->steps[0].o, cells, change->n_steps,
			       change->file, &change->changes);
}

int change_prepare(struct command *command, struct change *change)
{
	struct planned *cells = command_alloc(command, change->n_steps * sizeof *cells);
	struct step *const end = change->steps + change->n_steps;
	bool has_replicated = false;
	size_t n = 0;
	int err = data_check(command, change);

	if (err)
		return err;
	moved_buckets_order(change);
	for (const struct step *step = change->steps; step < end; step++)
		has_replicated |=
			!step->ends && has_replicated_table(command, &step->version);
	for (struct step *step = change->steps; step < end; step++) {
		step->o.changes = change->changes;
		step->o.is_of_application = true;
		step->o.has_replicated_table = has_replicated;
		err = step_prepare(command, change, step);
		if (err)
			return err;
		if (step->ends)
			continue;
		cells[n] = (struct planned){ .wanted = step->before,
					     .version = &step->version,
					     .order = &step->order };
		if (step->order.release && !step->o.force)
			err = check_secrets(command, &cells[n]);
		if (!err && step->o.checks)
			err = check_order(command, &step->order);
		if (err)
			return err;
		n++;
	}
	err = change_check_routes(command, change)
		      ?: check_messages(command, change->changes, cells, n);
	if (err)
		return err;
	return check_topics_between(command, change->changes, cells, n, has_replicated);
}

/* ---- applying ---- */

static const struct options waiting = { .instances = UNSET };

static int order_follow(struct command *command, const struct deploy_order *order)
{
	struct deploy_deployment result;
	int err = order_submit(command, order, &result);

	if (err)
		return err;
	return follow(command, &waiting, &result, 0);
}

/* It waits for the instances to end. */
static int deployment_end(struct command *command, const char *cell)
{
	int err = order_follow(command, &(struct deploy_order){ .verb = DEPLOY_VERB_FORGET,
								.cell = cell });

	if (!err)
		command_note(command, "%s has ended", cell);
	return err;
}

static bool changes_count(const struct step *step)
{
	return step->order.has_count &&
	       (step->before->scaling || step->order.count != step->before->count);
}

static bool is_unchanged(const struct step *step)
{
	return !step->ends && !step->order.release && !step->before->rollout &&
	       !changes_count(step);
}

static int step_apply(struct command *command, const struct step *step)
{
	int err;

	if (step->ends)
		return deployment_end(command, step->cell);
	if (!is_unchanged(step))
		return release_submit(command, &step->o, &step->version, &step->order);
	/* Do not wait for it yet: it may be unhealthy until a later step. */
	err = order_submit(command, &step->order, &(struct deploy_deployment){ 0 });
	if (!err)
		command_note(command, "%s is unchanged", step->cell);
	return err;
}

/* ---- reverting ---- */

/* Force it: the checks would refuse a version that lacks what the new one has added. */
static int version_restore(struct command *command, const struct step *step)
{
	const struct deploy_deployment *before = step->before;
	const struct deploy_revision *old = deployment_revision(before, before->stable);
	const struct options o = { .instances = UNSET,
				   .separate_tables = before->placement->separate_tables,
				   .strategy = "rolling",
				   .wait_ns = step->o.wait_ns,
				   .is_undo = true,
				   .grant = true,
				   .force = true };
	struct version version;
	int err = version_fetch(command, old, &version);

	if (err)
		return err;
	return release(command, &o, &version, false);
}

static bool is_same_placement(struct command *command, const struct deploy_placement *a,
			      const struct deploy_placement *b)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	const struct cell_bytes x = message_encode(arena, &deploy_placement_type, a);
	const struct cell_bytes y = message_encode(arena, &deploy_placement_type, b);

	return x.at && y.at && x.len == y.len && memcmp(x.at, y.at, x.len) == 0;
}

/* It sends no needless order: if the deploy's order was refused, so would this one be. */
static int count_restore(struct command *command, const struct deploy_deployment *before,
			 const struct deploy_deployment *now)
{
	const bool is_same_count = before->scaling
					   ? now->scaling != NULL
					   : !now->scaling && now->count == before->count;

	if (is_same_count && is_same_placement(command, before->placement, now->placement))
		return 0;
	return order_submit(command,
			    &(struct deploy_order){ .cell = before->cell,
						    .has_count = !before->scaling,
						    .count = before->count,
						    .base_count = before->base_count,
						    .scaling = before->scaling,
						    .placement = before->placement },
			    &(struct deploy_deployment){ 0 });
}

static int step_revert(struct command *command, const struct step *step)
{
	const struct deploy_deployment *before = step->before, *now;
	bool is_ours;
	int err = deployment_get(command, step->cell, &now);

	if (err || !now)
		return err;
	/* Another bundle means that the gate has rolled back, or somebody else has deployed.
	 */
	is_ours = strcmp(revision_wanted(now)->bundle, step->version.bundle.hash) == 0;
	if (!before || !before->stable)
		return is_ours ? deployment_end(command, step->cell) : 0;
	err = count_restore(command, before, now);
	if (err || !is_ours)
		return err;
	if (now->rollout && now->rollout->phase <= DEPLOY_PHASE_WATCHING) {
		err = order_follow(command, &(struct deploy_order){ .verb = DEPLOY_VERB_ABORT,
								    .cell = step->cell });
		if (err != CELL_FAILED_PRECONDITION)
			return err;
		/* The rollout has just passed its last gate, so it cannot be aborted. */
	} else if (now->stable == before->stable) {
		return 0;
	}
	return version_restore(command, step);
}

static void error_print(struct command *command, int err)
{
	const struct cell_error *error = &command->error;

	if (error->code != err)
		error = cell_error(command_call(command));
	out_print(&command->err, OUT_PLAIN, "%s: %s\n", command->name, error->text);
	command->error = (struct cell_error){ .code = 0 };
}

/* The release of a cell's old name does not know the tables that the new name has added. */
static void new_tables_warn(struct command *command, const struct step *step)
{
	const struct planner *planner = &step->o.changes->planner;

	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];

		if (!entry->running && entry->next && entry->next->table &&
		    strcmp(entry->next->cell, step->cell) == 0)
			warn_always(command,
				    "the new table %s may block deletes, and its rows may "
				    "expire; to end that, run:   cell restart %s%s",
				    item_base(entry->stored.item),
				    step->o.predecessor->deployment->cell, planner->env);
	}
}

/* Warn of what the first N steps have left in their tables. */
static void tables_report(struct command *command, const struct change *change, size_t n)
{
	for (const struct step *step = change->steps; step < change->steps + n; step++) {
		struct planned cell = { .wanted = step->before,
					.version = &step->version,
					.order = &step->order };

		if (step->o.predecessor)
			cell.wanted = step->o.predecessor->deployment;
		if (step->o.predecessor && !cell.wanted->ended)
			new_tables_warn(command, step);
		if (!step->ends)
			table_changes_report_kept(command, &cell);
	}
}

/* Take back the first N steps, the last of which has failed with CAUSE. */
static int change_revert(struct command *command, const struct change *change, size_t n,
			 int cause)
{
	const int exit_code = cause == CELL_CANCELLED ? 128 + SIGINT : command->exit_on_error;
	const char *stuck = NULL;

	error_print(command, cause);
	command_note(command, "%s goes back to what ran before", change->name);
	for (size_t i = n; i-- > 0;) {
		int err = step_revert(command, &change->steps[i]);

		if (!err)
			continue;
		error_print(command, err);
		stuck = change->steps[i].cell;
	}
	tables_report(command, change, n);
	command->exit_on_error = exit_code;
	if (stuck)
		return command_fail(command, cause,
				    "%s may be half new, because %s did not go back cleanly; "
				    "see `cell app show %s`",
				    change->name, stuck, change->name);
	return command_fail(command, cause,
			    "%s runs what ran before; if the new version has made tables or "
			    "changed data, that stays",
			    change->name);
}

static int step_before_run(struct command *command, const struct step *step)
{
	const struct before before = { .o = &step->o,
				       .version = &step->version,
				       .order = &step->order };

	return before_run(command, &before);
}

/* Whether the `before` of step I may call a cell that only an earlier step brings. */
static bool awaits_new_cell(const struct change *change, size_t i)
{
	const struct version *version = &change->steps[i].version;

	if (!version->before)
		return false;
	for (const struct step *step = change->steps; step < change->steps + i; step++)
		if (!step->before && strings_have(version->uses, version->n_uses, step->cell))
			return true;
	return false;
}

/*
 * They run first as far as they can, so that a failure leaves no cell to take back. *RET_N
 * steps have then had theirs.
 */
static int befores_run(struct command *command, const struct change *change, size_t *ret_n)
{
	size_t i;

	for (i = 0; i < change->n_steps && !awaits_new_cell(change, i); i++) {
		const int err = step_before_run(command, &change->steps[i]);

		if (err)
			return err;
	}
	*ret_n = i;
	return 0;
}

int change_apply(struct command *command, const struct change *change)
{
	const bool is_json = command->is_json;
	size_t n_early = 0;
	int err = befores_run(command, change, &n_early);

	if (err)
		return err;
	if (change->changes)
		changes_announce(change->changes);
	command->is_json = false;
	follow_defer_signals();
	for (size_t i = 0; !err && i < change->n_steps; i++) {
		command->exit_on_error = 0;
		/* Only ends are left, so the new release runs whole, and stays. */
		if (change->steps[i].ends)
			follow_ignore_signals();
		if (change->steps[i].ends && change->changes &&
		    is_renamed(change, change->steps[i].cell))
			err = renamed_drain(command, change, change->steps[i].cell);
		if (!err && i >= n_early)
			err = step_before_run(command, &change->steps[i]);
		if (!err)
			err = step_apply(command, &change->steps[i]);
		if (!err || change->steps[i].ends)
			continue;
		follow_ignore_signals();
		err = change_revert(command, change, i + 1, err);
	}
	for (size_t i = 0; !err && i < change->n_steps; i++)
		if (is_unchanged(&change->steps[i]))
			err = follow(command, &waiting, change->steps[i].before, 0);
	command->is_json = is_json;
	if (err)
		return err;
	if (change->changes)
		changes_recheck(change->changes);
	command->exit_on_error = 0;
	return 0;
}
