/* Finds the callers of a cell, which may need what a deploy or an undo takes away. */
#include "cmd_app.h"
#include "cmd_check.h"

#include <cell/internal/text.h>

/* The oldest entry of WANTED's history in which BUNDLE passed its gates; or NULL. */
static const struct deploy_past *first_run(const struct deploy_deployment *wanted,
					   const char *bundle)
{
	for (size_t i = wanted->n_history; i-- > 0;) {
		const struct deploy_past *past = &wanted->history[i];

		if (past->outcome == DEPLOY_OUTCOME_DONE &&
		    strcmp(past->revision->bundle, bundle) == 0)
			return past;
	}
	return NULL;
}

static const struct deploy_past *stable_first_run(const struct deploy_deployment *wanted)
{
	return first_run(wanted, deployment_revision(wanted, wanted->stable)->bundle);
}

bool is_older_version(const struct deploy_deployment *wanted, const struct version *version)
{
	const struct deploy_past *old = first_run(wanted, version->bundle.hash);
	const struct deploy_past *stable = stable_first_run(wanted);

	return old && stable && old->revision->number < stable->revision->number;
}

/* Whether the version BUNDLE of CALLER may call CELL. */
static bool may_call(struct command *command, const struct deploy_deployment *caller,
		     const char *bundle, const char *cell)
{
	const char *right = command_text(command, "uses %s app", cell);

	for (size_t i = 0; i < caller->n_history; i++) {
		const struct deploy_past *past = &caller->history[i];

		if (strcmp(past->revision->bundle, bundle) == 0)
			return strings_have(past->rights, past->n_rights, right) ||
			       strings_have(past->rights, past->n_rights, "uses * app");
	}
	return false;
}

/* Whether a version of CALLER that runs, or is rolled out, may call CELL. */
static bool is_caller(struct command *command, const struct deploy_deployment *caller,
		      const char *cell)
{
	if (caller->ended || strcmp(caller->cell, cell) == 0)
		return false;
	for (size_t i = 0; i < caller->n_revisions; i++)
		if (may_call(command, caller, caller->revisions[i].bundle, cell))
			return true;
	return false;
}

int callers_list(struct command *command, const char *cell, struct deploy_copies *ret_callers)
{
	struct deploy_copies all;
	int err = deployments_get(command, &all);

	*ret_callers = (struct deploy_copies){ 0 };
	for (size_t i = 0; !err && i < all.n_deployments; i++)
		if (is_caller(command, &all.deployments[i], cell))
			err = cell_append(command_call(command), ret_callers->n_deployments,
					  ret_callers->deployments, all.deployments[i]);
	return err;
}

int caller_find(struct command *command, const char *cell, const char **ret_caller)
{
	struct deploy_copies callers;
	int err = callers_list(command, cell, &callers);

	if (err)
		return err;
	*ret_caller = callers.n_deployments ? callers.deployments[0].cell : NULL;
	return 0;
}

/* Whether the version that CALLER wants may call CELL, and has not run before SINCE_MS. */
static bool is_newer_caller(struct command *command, const struct deploy_deployment *caller,
			    const char *cell, uint64_t since_ms)
{
	const char *bundle = revision_wanted(caller)->bundle;
	const struct deploy_past *first = first_run(caller, bundle);

	if (first && first->at_ms < since_ms)
		return false;
	return may_call(command, caller, bundle, cell);
}

int check_newer_callers(struct command *command, const struct options *o,
			const struct deploy_deployment *wanted, struct strbuf *harms)
{
	const struct deploy_application *application = application_of(wanted);
	const uint64_t since_ms = stable_first_run(wanted)->at_ms;
	struct deploy_copies callers;
	int err = callers_list(command, wanted->cell, &callers);

	if (err)
		return err;
	for (size_t i = 0; i < callers.n_deployments; i++) {
		const struct deploy_deployment *other = &callers.deployments[i];

		if (o->is_of_application && application &&
		    application_has(application->name, other))
			continue;
		if (is_newer_caller(command, other, wanted->cell, since_ms))
			strbuf_put(
				harms,
				"%s calls %s and was deployed later, so it may need that\n",
				other->cell, wanted->cell);
	}
	return 0;
}
