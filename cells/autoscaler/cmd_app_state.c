/* What the deployments and their histories say of an application. */
#include "cmd_app.h"

#include <cell/internal/guess.h>
#include <cell/internal/text.h>

#define ASK_MS 10000

bool app_has(const struct app *app, const struct deploy_deployment *wanted)
{
	return application_has(app->name, wanted);
}

/* The release of APP that brought PAST; NULL if something else did. */
static const struct deploy_application *release_of(const struct app *app,
						   const struct deploy_past *past)
{
	const struct deploy_application *application = application_in(past->revision);

	return application && strcmp(application->name, app->name) == 0 ? application : NULL;
}

bool app_had_last(const struct app *app, const struct deploy_deployment *wanted)
{
	if (wanted->ended)
		return release_of(app, &wanted->history[0]) != NULL;
	return app_has(app, wanted);
}

/* The number of the last release of APP that changed WANTED; 0 if none did. */
static uint64_t last_release(const struct app *app, const struct deploy_deployment *wanted)
{
	uint64_t last = 0;

	for (size_t i = 0; i < wanted->n_history; i++) {
		const struct deploy_application *release =
			release_of(app, &wanted->history[i]);

		if (release && release->release > last)
			last = release->release;
	}
	return last;
}

/* ---- asking ---- */

int deployments_get(struct command *command, struct deploy_copies *ret_copies)
{
	/* The autoscaler answers after a round, in which this node gets what it lacked. */
	int err = status_get(command, "autoscaler", &(struct autoscaler_status){ 0 });

	if (err && err != CELL_NOT_FOUND)
		return err;
	return deploy_agent_list(cell_within_ms(command_call(command), ASK_MS), ret_copies);
}

int app_names(struct command *command, const char ***ret_names, size_t *ret_n)
{
	struct deploy_copies copies;
	const char **names;
	size_t n = 0;
	int err = deployments_get(command, &copies);

	if (err)
		return err;
	names = command_alloc(command, copies.n_deployments * sizeof *names);
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_application *it = application_of(&copies.deployments[i]);

		if (it && !strings_have(names, n, it->name))
			names[n++] = it->name;
	}
	strings_sort(names, n);
	*ret_names = names;
	*ret_n = n;
	return 0;
}

int app_get(struct command *command, const char *name, struct app *ret_app)
{
	struct app app = { .name = name };
	struct deploy_copies copies;
	int err = deployments_get(command, &copies);

	if (err)
		return err;
	app.cells = command_alloc(command, copies.n_deployments * sizeof *app.cells);
	app.deployments =
		command_alloc(command, copies.n_deployments * sizeof *app.deployments);
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *wanted = &copies.deployments[i];

		if (!last_release(&app, wanted) && !app_has(&app, wanted))
			continue;
		err = status_get(command, wanted->cell, &app.cells[app.n_cells]);
		if (err)
			return err;
		wanted = app.cells[app.n_cells].deployment;
		app.deployments[app.n_cells++] = *wanted;
		if (last_release(&app, wanted) > app.last_release)
			app.last_release = last_release(&app, wanted);
	}
	app.current = application_current(name, app.deployments, app.n_cells);
	*ret_app = app;
	return 0;
}

int app_unknown(struct command *command, const char *name)
{
	struct guess guess = { .word = name };
	const char **names;
	size_t n = 0;

	(void)app_names(command, &names, &n);
	for (size_t i = 0; i < n; i++)
		guess_try(&guess, names[i]);
	if (guess.best)
		return command_fail(command, CELL_NOT_FOUND,
				    "no application '%.63s' is deployed; did you mean '%s'?",
				    name, guess.best);
	return command_fail(command, CELL_NOT_FOUND,
			    "no application '%.63s' is deployed; `cell app list` lists them",
			    name);
}

/* ---- releases ---- */

const struct deploy_deployment *app_deployment(const struct app *app, const char *cell)
{
	for (size_t i = 0; i < app->n_cells; i++)
		if (strcmp(app->cells[i].deployment->cell, cell) == 0)
			return app->cells[i].deployment;
	return NULL;
}

const struct deploy_revision *app_revision(const struct app *app,
					   const struct deploy_member *member)
{
	const struct deploy_deployment *wanted = app_deployment(app, member->cell);
	const struct deploy_revision *stable;

	if (!wanted)
		return NULL;
	stable = deployment_revision(wanted, wanted->stable);
	if (application_in(stable) && strcmp(stable->bundle, member->bundle) == 0)
		return stable;
	for (size_t i = 0; i < wanted->n_history; i++) {
		const struct deploy_past *past = &wanted->history[i];

		if (past->outcome == DEPLOY_OUTCOME_DONE && release_of(app, past) &&
		    strcmp(past->revision->bundle, member->bundle) == 0)
			return past->revision;
	}
	return NULL;
}

const char *app_stray_cell(const struct app *app)
{
	return application_stray(app->current, app->deployments, app->n_cells);
}

const struct deploy_past *app_first_past(const struct app *app,
					 const struct deploy_deployment *wanted,
					 uint64_t number)
{
	const struct deploy_past *first = NULL;

	/* Later entries of the same release are restarts, or took a failed release back. */
	for (size_t i = wanted->n_history; i-- > 0;) {
		const struct deploy_application *release =
			release_of(app, &wanted->history[i]);

		if (!release || release->release != number)
			continue;
		/* A restart during the rollout carries it on. */
		if (!first || first->outcome == DEPLOY_OUTCOME_REPLACED)
			first = &wanted->history[i];
	}
	return first;
}

/*
 * Whether the release NUMBER failed in WANTED, or was taken back there. That brings a
 * revision of an older release, while an undo is a new release.
 */
static bool was_taken_back(const struct app *app, const struct deploy_deployment *wanted,
			   uint64_t number)
{
	const struct deploy_past *past = app_first_past(app, wanted, number);
	const struct deploy_application *next;

	if (!past)
		return false;
	next = past > wanted->history ? release_of(app, past - 1) : NULL;
	return past->outcome != DEPLOY_OUTCOME_DONE || (next && next->release < number);
}

bool app_was_rolled_back(const struct app *app, uint64_t number)
{
	bool is_taken_back = false;

	for (size_t i = 0; i < app->n_cells; i++) {
		const struct deploy_deployment *wanted = app->cells[i].deployment;

		if (app_has(app, wanted) && application_of(wanted)->release == number)
			return false;
		is_taken_back |= was_taken_back(app, wanted, number);
	}
	return is_taken_back;
}

/* A killed deploy leaves no entry in the cells that the release NUMBER has not reached. */
static bool has_reached(const struct app *app, uint64_t number,
			const struct deploy_member *member)
{
	const struct deploy_deployment *wanted = app_deployment(app, member->cell);
	/* The entry that tells may have left the history. */
	bool has_bundle = wanted->history[wanted->n_history - 1].revision->number > 1;
	uint64_t newest = 0;

	for (size_t i = wanted->n_history; i-- > 0;) {
		const struct deploy_past *past = &wanted->history[i];
		const struct deploy_application *it = release_of(app, past);

		if (!it || it->release > number || past->outcome != DEPLOY_OUTCOME_DONE)
			continue;
		if (it->release > newest) {
			newest = it->release;
			has_bundle = false;
		}
		has_bundle |= strcmp(past->revision->bundle, member->bundle) == 0;
	}
	return has_bundle;
}

static bool ran_whole(const struct app *app, const struct deploy_application *release)
{
	for (size_t i = 0; i < app->n_cells; i++)
		if (was_taken_back(app, app->cells[i].deployment, release->release))
			return false;
	for (size_t i = 0; i < release->n_members; i++)
		if (!app_revision(app, &release->members[i]) ||
		    !has_reached(app, release->release, &release->members[i]))
			return false;
	return true;
}

const struct deploy_application *app_earlier(const struct app *app, uint64_t number)
{
	const struct deploy_application *best = NULL;

	for (size_t c = 0; c < app->n_cells; c++) {
		const struct deploy_deployment *wanted = app->cells[c].deployment;

		for (size_t i = 0; i < wanted->n_history; i++) {
			const struct deploy_application *it =
				release_of(app, &wanted->history[i]);

			if (!it || !ran_whole(app, it))
				continue;
			if (it->release == number)
				return it;
			if (!number && it->release < app->current->release &&
			    application_stray(it, app->deployments, app->n_cells) &&
			    (!best || it->release > best->release))
				best = it;
		}
	}
	return best;
}
