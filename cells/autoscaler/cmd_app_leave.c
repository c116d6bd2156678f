/* cell rollout undo, for an application whose cells were deployed one by one before. */
#include "cmd_app.h"

/* The last version of WANTED that ran outside an application; NULL if its history has none.
 */
static const struct deploy_revision *last_alone(const struct deploy_deployment *wanted)
{
	for (size_t i = 0; i < wanted->n_history; i++) {
		const struct deploy_past *past = &wanted->history[i];
		const struct deploy_policy *policy = past->revision->policy;

		if (past->outcome == DEPLOY_OUTCOME_DONE && !(policy && policy->application))
			return past->revision;
	}
	return NULL;
}

static const struct deploy_revision *former_revision(const struct app *app, const char *cell)
{
	const struct deploy_deployment *wanted = app_deployment(app, cell);

	return wanted ? last_alone(wanted) : NULL;
}

bool app_was_single_cells(const struct app *app)
{
	for (size_t i = 0; i < app->current->n_members; i++)
		if (!former_revision(app, app->current->members[i].cell))
			return false;
	return !app_earlier(app, 0);
}

int app_leave(struct command *command, const struct options *o, const struct app *app)
{
	struct change change = change_new(command, app, app->current->n_members);
	int err;

	/* Callers go back before their callees. */
	for (size_t i = app->current->n_members; i-- > 0;) {
		struct step *step = &change.steps[change.n_steps++];

		*step = (struct step){ .cell = app->current->members[i].cell, .o = *o };
		step->o.resumes = true;
		step->o.is_undo = true;
		step->o.goes_back = true;
		err = version_fetch(command, former_revision(app, step->cell),
				    &step->version);
		if (err)
			return err;
	}
	command_note(command, "%s returns to the cells that ran before it", app->name);
	err = change_prepare(command, &change);
	if (err)
		return err;
	err = change_apply(command, &change);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:s, s:n}", "app", app->name, "release"));
	command_note(command, "%s is no application now; `cell deploy` makes it one again",
		     app->name);
	return 0;
}
