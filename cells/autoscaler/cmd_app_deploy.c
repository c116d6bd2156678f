/* cell deploy and cell rollout undo, for an application. */
#include "cmd_app.h"

#include "http.cell.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/held.h>
#include <cell/internal/remote.h>
#include <cell/internal/text.h>

static int refuse_detach(struct command *command)
{
	return command_usage(command,
			     "an application has no --detach: the command must stay, to take "
			     "all cells back if one fails");
}

static bool has_host(const struct change *change, const char *host)
{
	for (size_t i = 0; i < change->n_steps; i++) {
		const struct ops_site *site = &change->steps[i].version.site;

		if (strings_have(site->hosts, site->n_hosts, host))
			return true;
	}
	return false;
}

/* A certificate takes a while, and may wait for a change in the DNS. So it is not awaited. */
static void sites_announce(struct command *command, const struct change *change)
{
	struct http_site_list list;

	if (http_sites(command_call(command), &list)) {
		command_note(command, "warning: this node's front door does not answer: %s",
			     cell_error(command_call(command))->text);
		return;
	}
	for (size_t i = 0; i < list.n_sites; i++) {
		const struct http_site_info *site = &list.sites[i];

		if (!has_host(change, site->host))
			continue;
		if (!site->directory[0])
			command_note(command, "%s has the host %s", change->name, site->host);
		else if (site->expires_ms)
			command_note(command, "%s is at https://%s", change->name,
				     site->host);
		else
			command_note(command,
				     "%s will be at https://%s when that has a certificate; "
				     "see `cell http sites`",
				     change->name, site->host);
	}
}

static bool is_site(const struct change *change)
{
	for (size_t i = 0; i < change->n_steps; i++)
		if (change->steps[i].version.site.n_hosts)
			return true;
	return false;
}

static int result_show(struct command *command, const struct change *change)
{
	const char *name = change->name;
	struct app app;
	int err = app_get(command, name, &app);

	if (err)
		return err;
	if (!app.current || app_stray_cell(&app))
		return command_fail(
			command, CELL_ABORTED,
			"the cells run, but the mesh does not list them as one release of %s. "
			"Another deploy came between, or the autoscaler's node needs an upgrade; "
			"then deploy again",
			name);
	if (command->is_json)
		return app_show(command, &app);
	command_note(command, "%s runs release %" PRIu64, name, app.current->release);
	if (is_site(change))
		sites_announce(command, change);
	return 0;
}

static int change_run(struct command *command, const struct options *o, struct change *change)
{
	int err = change_prepare(command, change);

	if (err)
		return err;
	if (o->plans)
		return change_check_door(command, change) ?: plan_show(command, change);
	err = change_apply(command, change);
	if (err)
		return err;
	return result_show(command, change);
}

static bool is_copy(struct command *command)
{
	bool is_held = false;

	return held_ask(command_call(command), HELD_COPY, &is_held) == 0 && is_held;
}

/* A deploy without its --env would take the host and the settings away. */
static int env_check(struct command *command, const struct options *o, const struct app *app,
		     const struct app_env *env)
{
	if (!app->current || !app->current->env[0] || o->force ||
	    options_accept(o, "other-env") || strcmp(app->current->env, env->name) == 0)
		return 0;
	/* A copy has got that name from its original. */
	if (*env->name && is_copy(command)) {
		command_note(command, "in this copy, %s goes from the environment %s to %s",
			     app->name, app->current->env, env->name);
		return 0;
	}
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"this mesh is the environment %s of %s, so nothing was changed; use "
		"--env %s, or --accept other-env to change that",
		app->current->env, app->name, app->current->env);
}

int app_deploy(struct command *command, const struct options *o, const char *path)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	cell_cleanup(app_lock_release) struct app_lock lock = { .fd = -1 };
	struct app_file file;
	struct app_env env;
	struct change change;
	struct app app;
	int err;

	if (o->detach)
		return refuse_detach(command);
	err = app_file_read(path, arena, &file, &command->error);
	if (err == CELL_NOT_FOUND && !path)
		return command_usage(command,
				     "missing PATH or CELL; there is no file NAME.app here");
	if (err)
		return err;
	if (remote_is_wanted(command))
		return app_ship(command, o, &file);
	command_audit_set_subject(file.name);
	command_warn(command, &file.warning);
	err = app_file_env(&file, command->opts.common.env, arena, &env, &command->error);
	if (!err && !o->plans)
		err = app_lock_take(command, file.name, &lock);
	if (!err)
		err = app_get(command, file.name, &app);
	if (!err)
		err = env_check(command, o, &app, &env);
	if (!err)
		err = app_pack(command, o, &file, &env, &app, &change);
	if (err)
		return err;
	/* A node that has lost its state looks like a new one. */
	if (command->opts.common.env && !app.current)
		command_note(
			command,
			"this mesh has no application %s, so this is the first deploy of %s to %s, "
			"and it starts empty; if it should run there already, see Replacing a "
			"server in cell-servers(7)",
			file.name, file.name, env.name);
	return change_run(command, o, &change);
}

int app_check_alone(struct command *command, const struct options *o, const char *cell)
{
	const struct deploy_application *application = NULL;
	struct autoscaler_status status;

	if (!o->force && !options_accept(o, "no-app") &&
	    status_get(command, cell, &status) == 0)
		application = application_of(status.deployment);
	if (!application)
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"%s belongs to the application %s, so deploy %s.app; --accept no-app "
		"takes it out, without its settings",
		cell, application->name, application->name);
}

/* ---- undo ---- */

/* Make the step that brings MEMBER of TARGET back, as a part of a new release. */
static int step_make(struct command *command, const struct app *app,
		     const struct deploy_application *target,
		     const struct deploy_member *member, struct step *step)
{
	struct deploy_application *application = command_alloc(command, sizeof *application);
	int err = version_fetch(command, app_revision(app, member), &step->version)
			  ?: goals_read(command, &step->version);

	if (err)
		return err;
	*application = *step->version.policy.application;
	application->release = app->last_release + 1;
	application->n_members = target->n_members;
	application->members = target->members;
	step->version.policy.application = application;
	step->cell = member->cell;
	return 0;
}

static int undo(struct command *command, const struct options *o, const struct app *app)
{
	const struct deploy_application *target = app_earlier(app, o->to);
	const struct deploy_application *before = app_earlier(app, 0);
	struct change change;
	size_t n, back, front = 0;

	if (!target)
		return command_fail(
			command, CELL_NOT_FOUND,
			"%s has no %s release that ran whole; `cell rollout history "
			"%s` lists what it has",
			app->name, o->to ? "such" : "earlier", app->name);
	n = back = target->n_members;
	change = change_new(command, app, n);
	/* Cells that had ended come first. Then callers go back before their callees. */
	for (size_t i = 0; i < n; i++) {
		const struct deploy_member *member = &target->members[i];
		size_t place = app_deployment(app, member->cell)->ended ? front++ : --back;
		int err = step_make(command, app, target, member, &change.steps[place]);

		if (err)
			return err;
		change.steps[place].o = *o;
		change.steps[place].o.resumes = true;
		change.steps[place].o.is_undo = true;
		change.steps[place].o.goes_back =
			before && before->release == target->release;
	}
	change.n_steps = n;
	change_add_ends(&change, app);
	command_note(command, "%s returns to what release %" PRIu64 " had", app->name,
		     target->release);
	return change_run(command, o, &change);
}

int app_undo(struct command *command, const struct options *o, const char *name)
{
	cell_cleanup(app_lock_release) struct app_lock lock = { .fd = -1 };
	struct app app;
	int err;

	if (o->detach)
		return refuse_detach(command);
	err = app_lock_take(command, name, &lock);
	if (!err)
		err = app_get(command, name, &app);
	if (err)
		return err;
	if (!app.current)
		return app_unknown(command, name);
	if (!o->to && app_was_single_cells(&app))
		return app_leave(command, o, &app);
	return undo(command, o, &app);
}
