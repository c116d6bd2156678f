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

/* Only the runs tell which steps they have passed, so the cell jobs must try the release. */
static int runs_check(struct command *command, struct changes *changes,
		      const struct planned *cell, const struct ops_declarations *next)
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
	const char *refusal;

	if (wanted)
		revision = deployment_revision(wanted, wanted->stable);
	if (revision)
		stable = declarations_in(command, cell->order->release, revision->bundle);
	if (stable)
		versions[release.n_versions++] = *stable;
	if (!release_needs(&release, JOBS_CELL))
		return 0;
	refusal = inventory_try_release(&changes->inventory, JOBS_CELL, &release);
	if (!refusal)
		return 0;
	out_print(&command->err, OUT_WARN, "  %s\n", refusal);
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "the cell jobs would refuse this version of %s, so nothing was "
			    "changed; see New versions in jobs-macros(7)",
			    release.program);
}

/* jobs cannot refuse a sleep whose new name is computed, or is not listed at all. */
static void sleeps_warn(struct command *command, struct changes *changes,
			const struct planned *cell)
{
	const struct registry_bundle *bundle = &cell->version->bundle;
	const struct declared_list next =
		declared_list(command, cell->order->release, bundle->hash);
	const char *name = cell->wanted ? cell->wanted->cell : bundle->cell;
	struct items begun = { .arena = cell_arena(command_call(command)) };

	if (!next.has_workflow)
		return;
	inventory_list_sleeps(&changes->inventory, name, &begun);
	for (size_t i = 0; i < begun.n; i++) {
		const char *sleep = item_base(begun.at[i].name);

		if (declared_find(&next, command_text(command, "sleep %s", sleep)))
			continue;
		warn_always(
			command,
			"unfinished runs of %s have begun the sleep '%s', which this version "
			"does not list; if it has another name now, they sleep again",
			name, sleep);
		return;
	}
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

	/* A way back is never refused for its runs. */
	if (next && !goes_back)
		err = buckets_check(command, cell->version, next)
			      ?: runs_check(command, o->changes, cell, next);
	if (!err)
		sleeps_warn(command, o->changes, cell);
	return err;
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
