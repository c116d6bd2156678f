/* The common end of install, update and remove. Nothing changes until all is fetched and
 * built. */
#include "cmd_workspace.h"

#include "build/build.h"
#include "package/version.h"
#include "store/installed.h"
#include "store/rollout.h"
#include "store/source.h"
#include "store/uses.h"

#include <cell/internal/optional.h>
#include <string.h>

static int apply_to_project(struct workspace *workspace, const struct options *options,
			    json_t *changes)
{
	int r = options->is_lock_only ? 0 : workspace_fetch(workspace);

	if (r == 0)
		r = target_report(workspace, NULL, changes);
	if (r < 0 || options->is_dry_run)
		return r;
	r = workspace_save(workspace);
	if (r < 0 || options->is_lock_only || !vendor_exists(workspace->project))
		return r;
	return vendor_sync(workspace->project, &workspace->lock, workspace->is_offline,
			   &workspace->command->error);
}

/* The next generation, while it is put together. */
struct plan {
	struct workspace *workspace;
	const char *generation;
	struct map stale;     /* by label: the pins that need a build */
	struct map owners;    /* for workspace_claim() */
	struct strings cells; /* each behind those that it depends on */
};

static bool is_stale(const struct plan *plan, const struct pin *pin)
{
	for (size_t i = 0; i < pin->release.n_needs; i++)
		if (map_get(&plan->stale, pin_label(pin->needs[i])))
			return true;
	return !lock_find_same(&plan->workspace->before, pin);
}

/* A package of another index would inherit the state of this one's cells. */
static int check_origin(const struct workspace *workspace, const struct pin *pin)
{
	const struct pin *old = lock_find(&workspace->before, pin->release.name, NULL);

	if (!old || strcmp(old->index, pin->index) == 0)
		return 0;
	return command_fail(workspace->command, CELL_ALREADY_EXISTS,
			    "%s is installed from the index %s, not %s; remove it first",
			    pin->release.name, old->index, pin->index);
}

static int plan_fetch(struct plan *plan, struct pin *pin)
{
	const struct lock program = pin_closure(pin);
	int r = check_origin(plan->workspace, pin);

	map_put(&plan->stale, pin_label(pin), pin);
	return r < 0 ? r : workspace_fetch_program(plan->workspace, &program);
}

static int cells_of(const struct plan *plan, const struct pin *pin, struct strings *cells)
{
	if (!pin->folder)
		return generation_cells(INSTALLED_CURRENT, pin, cells,
					&plan->workspace->command->error);
	for (size_t i = 0; i < pin->package.cells.n; i++)
		strings_add(cells, package_cell_name(pin->package.cells.items[i]));
	return 0;
}

static int plan_claim(struct plan *plan, const struct pin *pin)
{
	struct strings cells = { 0 };
	int r = cells_of(plan, pin, &cells);

	for (size_t i = 0; r == 0 && i < cells.n; i++) {
		const char *cell = cells.items[i];

		strings_add(&plan->cells, cell);
		r = workspace_claim(plan->workspace, &plan->owners,
				    string_format("cell %s", cell), pin);
		if (r == 0 && !generation_manifest(INSTALLED_CURRENT, cell))
			r = rollout_check_name(plan->workspace->command, pin, cell);
	}
	return r;
}

static int plan_build(struct plan *plan, struct pin *pin)
{
	struct command *command = plan->workspace->command;
	const char *products;
	int r;

	if (!map_get(&plan->stale, pin_label(pin)))
		return generation_keep(plan->generation, pin, &command->error);
	if (!pin->package.cells.n)
		return 0;
	r = build_pin(command, pin, &products);
	if (r < 0)
		return r;
	return generation_add(plan->generation, pin, string_format("%s/cells", products),
			      &command->error);
}

static int plan_make(struct plan *plan, bool rebuilds_all)
{
	struct workspace *workspace = plan->workspace;
	const struct lock *lock = &workspace->lock;
	int r = 0;

	for (size_t i = 0; r == 0 && i < lock->n; i++)
		if (rebuilds_all || is_stale(plan, lock->pins[i]))
			r = plan_fetch(plan, lock->pins[i]);
	for (size_t i = 0; r == 0 && i < lock->n; i++)
		r = plan_claim(plan, lock->pins[i]);
	if (r == 0)
		r = generation_create(&workspace->package, lock, &plan->generation,
				      &workspace->command->error);
	for (size_t i = 0; r == 0 && i < lock->n; i++)
		r = plan_build(plan, lock->pins[i]);
	return r;
}

/* Installing a cell grants its rights. More rights later need --grant. */
static int plan_check_rights(const struct plan *plan, const struct options *options)
{
	struct command *command = plan->workspace->command;
	bool is_install = command->opts.command == &install_verb.table, widens = false;

	for (size_t i = 0; i < plan->cells.n; i++) {
		const char *cell = plan->cells.items[i];
		struct strings gained = { 0 };
		int r;

		if (!generation_changes(INSTALLED_CURRENT, plan->generation, cell) ||
		    (is_install && !generation_manifest(INSTALLED_CURRENT, cell)))
			continue;
		r = rights_gained(plan->generation, cell, &gained, &command->error);
		if (r < 0)
			return r;
		if (gained.n)
			out_print(&command->err, OUT_WARN, "  %s asks for more: %s\n", cell,
				  strings_join(&gained, "; "));
		widens |= gained.n > 0;
	}
	if (!widens || options->grants || options->is_dry_run)
		return 0;
	return command_fail(command, CELL_PERMISSION_DENIED,
			    "nothing was changed; to allow the new rights, add --grant");
}

/* Warn if CELL calls a cell that the node will lack, and this change is the cause. */
static void plan_check_uses(const struct plan *plan, const char *cell)
{
	struct command *command = plan->workspace->command;
	const struct strings uses = uses_foreign(generation_manifest(plan->generation, cell));
	bool is_new = generation_changes(INSTALLED_CURRENT, plan->generation, cell);

	for (size_t i = 0; i < uses.n; i++) {
		const char *used = uses.items[i], *advice = optional_advice_for_cell(used);

		if (strings_has(&plan->cells, used) ||
		    (!is_new && !generation_manifest(INSTALLED_CURRENT, used)) ||
		    rollout_has_own(command, used))
			continue;
		if (!advice)
			advice = string_concat("look for it with: cell registry search ",
					       used);
		command_note(
			command,
			"warning: %s uses the cell %s, which no installed package provides; %s",
			cell, used, advice);
	}
}

/* The reason why CELL did not start speaks to its author. Say what its user can do. */
static void plan_advise(const struct plan *plan, const char *cell)
{
	struct command *command = plan->workspace->command;
	const struct pin *pin = map_get(&plan->owners, string_format("cell %s", cell));
	const struct pin *old =
		pin ? lock_find(&plan->workspace->before, pin->release.name, NULL) : NULL;

	if (old && version_compare(pin->release.version, old->release.version) < 0)
		command_note(command,
			     "%s may not fit the data that %s has stored; keep %s, or ask "
			     "the publisher for a new release with the old behaviour",
			     pin_label(pin), old->release.version, old->release.version);
}

static bool was_interrupted(void)
{
	const char *current = installed_generation(INSTALLED_CURRENT);
	const char *running = installed_generation(INSTALLED_RUNNING);

	return current && (!running || strcmp(current, running) != 0);
}

static int apply_to_node(struct workspace *workspace, const struct options *options,
			 bool rebuilds_all, json_t *changes)
{
	const char *previous = installed_generation(INSTALLED_CURRENT);
	struct plan plan = { .workspace = workspace };
	const char *failed = NULL;
	struct cell_error error;
	int r;

	if (!rebuilds_all && !workspace->is_edited && !workspace->is_relocked &&
	    !was_interrupted())
		return 0;
	r = plan_make(&plan, rebuilds_all);
	if (r == 0)
		r = target_report(workspace, plan.generation, changes);
	if (r == 0)
		r = plan_check_rights(&plan, options);
	for (size_t i = 0; r == 0 && i < plan.cells.n; i++)
		plan_check_uses(&plan, plan.cells.items[i]);
	if (r < 0 || options->is_dry_run)
		return r;
	r = rollout(workspace->command, plan.generation, &plan.cells, &failed);
	if (failed)
		plan_advise(&plan, failed);
	/* Other nodes of this user may still run the previous generation. */
	if (r == 0 && installed_collect(previous, &error) < 0)
		command_note(workspace->command, "warning: %s", error.text);
	return r;
}

int target_apply(struct workspace *workspace, const struct options *options,
		 bool rebuilds_all)
{
	json_auto_t *changes = json_array();
	int r = workspace->project ? apply_to_project(workspace, options, changes)
				   : apply_to_node(workspace, options, rebuilds_all, changes);

	if (r < 0)
		return r;
	if (workspace->command->is_json)
		return target_json(workspace, "changes", json_incref(changes));
	if (options->is_dry_run)
		command_note(workspace->command, "a dry run: nothing was changed");
	else if (!workspace->is_relocked)
		command_note(workspace->command, "no version changes");
	return 0;
}
