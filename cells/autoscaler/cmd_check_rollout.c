/* Before a rollout: would the cell jobs, blob or autoscaler stop it? */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"

#include <cell/internal/release.h>

#define ASK_MS (DEPLOYMENT_HANDOVER_MS + 8000)

/* The rows of a bucket keep its first name, and the program writes them itself. */
static int buckets_check(struct command *command, const struct version *version,
			 const struct ops_declarations *declared)
{
	struct program program;

	for (size_t i = 0; i < declared->n_renamed; i++) {
		const struct ops_renamed *renamed = &declared->renamed[i];
		const char *name = item_base(renamed->item);
		const char *first = item_base(renamed->names[0]);
		int err;

		if (!item_is(renamed->item, "bucket") || strcmp(name, first) == 0)
			continue;
		err = program_read(command, &version->bundle, &program);
		if (err || !program.has_old_buckets)
			return err;
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"an earlier release of Cell has built %s, so its bucket %s "
			"would not find the objects of %s; build it again",
			version->bundle.cell, name, first);
	}
	return 0;
}

static int dropped_judge(struct command *command, const struct options *o,
			 const struct trial *trial)
{
	const char *job = NULL;

	for (size_t i = 0; i < trial->n_dropped; i++) {
		const char *path = item_path(trial->dropped[i].item);
		const uint64_t n = trial->dropped[i].amount.waiting;
		const char *member = strrchr(path, '.');

		if (!member)
			continue;
		job = command_text(command, "%.*s", (int)(member - path), path);
		out_print(&command->err, OUT_WARN,
			  "  %s has %" PRIu64 " %s with a value for %s, which this version "
			  "lacks\n",
			  job, n, n == 1 ? "run" : "runs", member + 1);
	}
	if (!job || o->force || options_accept(o, "runs"))
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"those runs would lose that value, and pause if they have passed it "
		"to a step, so nothing was changed; let them end or cancel them (see "
		"`cell jobs list %s`), or add --accept runs",
		job);
}

/* Only the runs tell which steps they have passed, so the cell jobs must try the release. */
static int runs_check(struct command *command, const struct options *o,
		      const struct planned *cell, const struct ops_declarations *next,
		      bool goes_back)
{
	struct ops_declarations versions[RELEASE_VERSIONS_MAX] = { *next };
	struct ops_release release = { .program = cell->version->bundle.cell,
				       .state = OPS_RELEASE_STATE_ROLLING_OUT,
				       .versions = versions,
				       .n_versions = 1,
				       .is_new = true };
	const struct deploy_deployment *wanted = cell->wanted;
	const struct deploy_revision *revision = NULL;
	const struct ops_declarations *stable = NULL;
	struct trial trial;
	int err;

	if (wanted)
		revision = deployment_revision(wanted, wanted->stable);
	if (revision)
		stable = declarations_in(command, cell->order->release, revision->bundle);
	if (stable)
		versions[release.n_versions++] = *stable;
	if (!release_needs(&release, JOBS_CELL))
		return 0;
	err = inventory_try_release(&o->changes->inventory, JOBS_CELL, &release, &trial);
	if (err)
		return err;
	/* A way back is never refused for its steps. */
	if (trial.refusal && goes_back)
		warn_always(command, "runs may pause in this earlier version: %s",
			    trial.refusal);
	if (!trial.refusal || goes_back)
		return dropped_judge(command, o, &trial);
	out_print(&command->err, OUT_WARN, "  %s\n", trial.refusal);
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "the cell jobs would refuse this version of %s, so nothing was "
			    "changed; see New versions in jobs-macros(7)",
			    release.program);
}

/* Whether CELL gets a signal of a new name while it has unfinished runs. */
static bool has_new_signal(struct planner *planner, const char *cell)
{
	bool is_new = false, has_runs = false;

	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];

		is_new |= entry->is_new && item_is(entry->stored.item, "signal") &&
			  strcmp(entry->stored.cell, cell) == 0;
	}
	for (size_t i = 0; is_new && !has_runs && i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (item_is(entry->stored.item, "job") &&
		    strcmp(entry->stored.cell, cell) == 0)
			has_runs = entry_count(planner, entry).waiting > 0;
	}
	return has_runs;
}

/* A program of an earlier release does not notice that a run misses a sleep or a signal. */
static int waits_warn(struct command *command, struct changes *changes,
		      const struct planned *cell)
{
	const struct registry_bundle *bundle = &cell->version->bundle;
	const char *name = cell->wanted ? cell->wanted->cell : bundle->cell;
	const char *sleeps = command_text(command, "sleep %s/*", name);
	struct program program;
	struct amount begun;
	int err;

	if (!declared_list(command, cell->order->release, bundle->hash).has_workflow)
		return 0;
	err = program_read(command, bundle, &program);
	if (err)
		return err;
	if (program.signals &&
	    strings_have(program.signals, strings_count(program.signals), NOTE_CHECKS_WAITS))
		return 0;
	begun = inventory_count(&changes->inventory, JOBS_CELL, sleeps);
	if (begun.waiting || begun.doubt || has_new_signal(&changes->planner, bundle->cell))
		warn_always(
			command,
			"an earlier release of Cell has built this version of %s; if a "
			"sleep or a signal has another name there, unfinished runs wait again",
			name);
	return 0;
}

int check_rollout(struct command *command, const struct options *o,
		  const struct planned *cell)
{
	const char *bundle = cell->version->bundle.hash;
	const struct ops_declarations *next =
		declarations_in(command, cell->order->release, bundle);
	const bool goes_back =
		o->is_undo || (cell->wanted && deployment_has_passed(cell->wanted, bundle));
	int err = 0;

	if (next && !goes_back)
		err = buckets_check(command, cell->version, next);
	if (!err && next)
		err = runs_check(command, o, cell, next, goes_back)
			      ?: check_tasks(command, o, cell);
	if (!err && !o->is_of_application && !o->is_undo)
		err = check_messages(command, o->changes, cell, 1);
	if (err)
		return err;
	return waits_warn(command, o->changes, cell);
}

int check_order(struct command *command, const struct deploy_order *order)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	struct deploy_order trial = *order;
	int err;

	trial.verb = DEPLOY_VERB_CHECK;
	err = deploy_agent_submit(call, &trial, &(struct deploy_deployment){ 0 });
	/* An autoscaler of an earlier release knows neither the verb nor a new cell. */
	if (err == CELL_UNIMPLEMENTED || err == CELL_NOT_FOUND)
		return 0;
	return err;
}
