/* cell rollout: watch a rollout, steer it, and go back. */
#include "cmd_app.h"
#include "cmd_check.h"

#include <cell/internal/show.h>

static const struct opts_argument cell_or_app[] = {
	{ "CELL|APP", .help = "a deployed cell, or an application", .words = OPTS_CELL },
	{ 0 },
};

static const struct opts_command status_table = {
	.name = "status",
	.summary = "show the rollout, and each node's part",
	.options = (const struct opts_option[]){ { 'w', "wait", OPTS_FLAG, OPTION(follows),
						   .help = "follow it to its end" },
						 { 0 } },
	.arguments = cell_or_app,
};
static const struct opts_command pause_table = {
	.name = "pause",
	.summary = "stay at this step; a failed gate still rolls back",
	.arguments = deployed_cell,
};
static const struct opts_command resume_table = {
	.name = "resume",
	.summary = "go on after a pause, or pass a step that has too few calls",
	.options = (const struct opts_option[]){ OPTION_DETACH, { 0 } },
	.arguments = deployed_cell,
};
static const struct opts_command undo_table = {
	.name = "undo",
	.summary = "roll back the rollout that runs, or else return to the version before",
	.options =
		(const struct opts_option[]){
			{ 't', "to", OPTS_NUMBER, OPTION(to), .value = "REVISION",
			  .help = "return to this one of the history; of an APP, to this release",
			  .min = 1 },
			OPTIONS_PACE,
			OPTIONS_CONSENT,
			{ 0 } },
	.arguments = cell_or_app,
};
static const struct opts_command history_table = {
	.name = "history",
	.summary = "list the last ten revisions, and how their rollouts ended",
	.arguments = cell_or_app,
};

static const struct opts_command table = {
	.name = "cell rollout",
	.summary = "watch, pause or undo the replacement of a deployed cell",
	.examples =
		(const struct opts_example[]){
			{ "cell rollout status shop", "how far is it?" },
			{ "cell rollout undo shop", "back to the version before" },
			{ 0 } },
	.commands = (const struct opts_command *const[]){ &status_table, &pause_table,
							  &resume_table, &undo_table,
							  &history_table, NULL },
	.has_json = true,
};

static int status_show(struct command *command, const struct options *o,
		       const struct autoscaler_status *status)
{
	static const struct show seats = {
		.rows = "seats",
		.columns = { { "node", .style = OUT_BOLD },
			     { .key = "revision" },
			     { .key = "ready" },
			     { .key = "count" },
			     { "note", .none = "" } },
	};
	const struct deploy_deployment *wanted = status->deployment;
	const struct deploy_past *last = &wanted->history[0];
	char state[512];

	if (o->follows)
		return follow(command, o, wanted, last->revision->number);
	if (!command->is_json)
		out_print(&command->out, OUT_PLAIN, "%s: %s\n", wanted->cell,
			  state_text(status, state, sizeof state));
	if (!command->is_json && last->outcome == DEPLOY_OUTCOME_ROLLED_BACK)
		out_print(&command->out, OUT_WARN,
			  "revision %" PRIu64 " was rolled back: %s\n",
			  last->revision->number, last->reason);
	return show_json(command, status_json(status), &seats);
}

static void put_bundle(struct out_table *rows, const json_t *row)
{
	const char *hash = show_text(row, "bundle"), *digits = strchr(hash, ':');

	out_cell(rows, OUT_DIM, "%.*s", HASH_SHOWN, digits ? digits + 1 : hash);
}

static int history(struct command *command, const struct deploy_deployment *wanted)
{
	static const struct show listing = {
		.rows = "history",
		.columns = { { .key = "revision" },
			     { "at_ms", "WHEN", .as = SHOW_DAY },
			     { "bundle", .put = put_bundle },
			     { .key = "deployer" },
			     { .key = "outcome" },
			     { "reason", .none = "" } },
	};
	json_t *rows = json_array();

	for (const struct deploy_past *past = wanted->history;
	     past < wanted->history + wanted->n_history; past++) {
		json_t *row = show_value(&deploy_revision_type, past->revision,
					 "revision=number bundle deployer source");

		(void)json_object_update_new(row, show_value(&deploy_past_type, past,
							     "at_ms outcome reason rights"));
		(void)json_array_append_new(rows, row);
	}
	return show_json(command, json_pack("{s:o}", "history", rows), &listing);
}

static int steer(struct command *command, const struct options *o, const char *cell,
		 enum deploy_verb verb)
{
	struct deploy_deployment wanted;
	struct autoscaler_status status;
	int err = order_submit(command, &(struct deploy_order){ .verb = verb, .cell = cell },
			       &wanted);

	if (!err && verb == DEPLOY_VERB_PAUSE)
		return status_get(command, cell, &status) ?: status_show(command, o, &status);
	return err ? err
		   : follow(command, o, &wanted,
			    verb == DEPLOY_VERB_RESUME ? wanted.history[0].revision->number
						       : 0);
}

/* The revision NUMBER, or (0) the last one that was done and differs from the stable one. */
static const struct deploy_revision *earlier(const struct deploy_deployment *wanted,
					     uint64_t number)
{
	const char *bundle = revision_wanted(wanted)->bundle;

	for (const struct deploy_past *past = wanted->history;
	     past < wanted->history + wanted->n_history; past++)
		if (number ? past->revision->number == number
			   : past->outcome == DEPLOY_OUTCOME_DONE &&
				     strcmp(past->revision->bundle, bundle) != 0)
			return past->revision;
	return NULL;
}

static int undo(struct command *command, const struct options *o,
		const struct deploy_deployment *wanted)
{
	const struct deploy_revision *revision, *before;
	struct options back = *o;
	struct version version;
	int err;

	if (wanted->ended)
		return deployment_unknown(wanted->cell, &command->error);
	if (!o->to && wanted->rollout && wanted->rollout->phase <= DEPLOY_PHASE_WATCHING) {
		back.is_undo = true;
		return check_abort(command, o, wanted) ?: steer(command, &back, wanted->cell, DEPLOY_VERB_ABORT);
	}
	revision = earlier(wanted, o->to);
	if (!revision)
		return command_fail(
			command, CELL_NOT_FOUND,
			"%s has no %s; `cell rollout history %s` lists what it has",
			wanted->cell, o->to ? "such revision" : "earlier version",
			wanted->cell);
	before = earlier(wanted, 0);
	/* --to may also name a version that the gate has refused. */
	back.is_undo = deployment_has_passed(wanted, revision->bundle);
	back.goes_back = before && strcmp(before->bundle, revision->bundle) == 0;
	err = version_fetch(command, revision, &version) ?: goals_read(command, &version);
	return err ? err : release(command, &back, &version, false);
}

/*
 * Whether VERB is for the application NAME. The name may also be a cell's, whose STATUS (or
 * NULL) that is. Then the cell is meant, but for `undo` and `history` if it is a part of
 * NAME.
 */
static bool is_for_app(const struct opts_command *verb, const char *name,
		       const struct autoscaler_status *status)
{
	const struct deploy_application *application;

	if (!status || status->deployment->ended)
		return true;
	application = application_of(status->deployment);
	return verb != &status_table && application && strcmp(application->name, name) == 0;
}

static int run_for_app(struct command *command, const struct options *o,
		       const struct app *app)
{
	const struct opts_command *verb = command->opts.command;

	if (verb == &undo_table)
		return app_undo(command, o, app->name);
	if (o->follows)
		return command_usage(command, "--wait needs a cell, and %s is an application",
				     app->name);
	return verb == &history_table ? app_history(command, app) : app_show(command, app);
}

static int run(struct command *command, const struct options *o)
{
	const struct opts_command *verb = command->opts.command;
	const char *cell = command_arg(command, 0);
	struct autoscaler_status status;
	struct app app;
	int err;

	if (verb == &pause_table || verb == &resume_table)
		return steer(command, o, cell,
			     verb == &pause_table ? DEPLOY_VERB_PAUSE : DEPLOY_VERB_RESUME);
	err = status_get(command, cell, &status);
	if (err && err != CELL_NOT_FOUND)
		return err;
	if (is_for_app(verb, cell, err ? NULL : &status) &&
	    app_get(command, cell, &app) == 0 && app.current)
		return run_for_app(command, o, &app);
	if (err)
		return deployment_unknown(cell, &command->error);
	if (verb == &undo_table)
		return undo(command, o, status.deployment);
	return verb == &history_table ? history(command, status.deployment)
				      : status_show(command, o, &status);
}

const struct verb rollout_verb = { &table, run };
