/* cell app: list, show and remove applications. */
#include "cmd_app.h"
#include "cmd_owners.h"

#include <cell/internal/show.h>
#include <cell/internal/table/command_expiry.h>

#define STATE_SIZE     512
#define RELEASES_SHOWN 10

static const struct opts_argument app_argument[] = {
	{ "APP", .help = "an application (that of NAME.app, or the only one)",
	  .is_optional = true },
	{ 0 },
};

static const struct opts_command list_table = {
	.name = "list",
	.summary = "list the applications of the mesh",
};
static const struct opts_command detail_table = {
	.name = "show",
	.summary = "show an application's cells, settings and declarations",
	.arguments = app_argument,
};
static const struct opts_command owners_table = {
	.name = "owners",
	.summary = "list who owns each topic, role, secret and shared table",
};
static const struct opts_command check_table = {
	.name = "check",
	.summary = "check that a program uses no name of a private application",
	.arguments =
		(const struct opts_argument[]){
			{ "PATH", .help = "its manifest or folder" },
			{ "CELL", .help = "its name, if it is not built yet", .is_optional = true },
			{ "NAME", .help = "then each of its names, such as 'topic orders'",
			  .is_optional = true, .repeats = true },
			{ 0 } },
};
static const struct opts_command remove_table = {
	.name = "remove",
	.summary = "end all cells of an application",
	.options =
		(const struct opts_option[]){
			{ 0, "data", OPTS_FLAG, OPTION(removes_data),
			  .help = "also delete its tables, topics, groups and certificates" },
			{ 0, "accept", OPTS_LIST, OPTION(accept), .value = "RISK",
			  .help = "expiry: its tables may go on deleting rows" },
			{ 0 } },
	.arguments =
		(const struct opts_argument[]){ { "APP", .help = "an application" }, { 0 } },
};

static const struct opts_command delete_table = {
	.name = "delete",
	.summary = "delete data that an application no longer declares",
	.arguments =
		(const struct opts_argument[]){
			{ "APP", .help = "an application" },
			{ "KIND", .help = APP_KINDS_TEXT },
			{ "NAME", .help = "as `cell app show` lists it" },
			{ 0 } },
};

static const struct opts_command table = {
	.name = "cell app",
	.summary = "list, show and remove deployed applications",
	.examples =
		(const struct opts_example[]){
			{ "cell app list", "what is deployed here?" },
			{ "cell app show shop --env production",
			  "its cells and settings there" },
			{ "cell app remove shop", "end it, and keep its data" },
			{ 0 } },
	.commands = (const struct opts_command *const[]){ &list_table, &detail_table,
							  &owners_table, &check_table,
							  &remove_table, &delete_table, NULL },
	.stands_alone = true,
	.has_json = true,
};

/* ---- list and show ---- */

static bool is_as_wanted(const struct autoscaler_status *status)
{
	return status->settled && status->ready >= status->deployment->count &&
	       !status->deployment->trouble[0];
}

static const char *app_state(struct command *command, const struct app *app)
{
	const char *stray = app_stray_cell(app);
	char state[STATE_SIZE];

	for (size_t i = 0; i < app->n_cells; i++) {
		const struct autoscaler_status *status = &app->cells[i];

		if (app_has(app, status->deployment) && !is_as_wanted(status))
			return command_text(command, "%s: %s", status->deployment->cell,
					    state_text(status, state, sizeof state));
	}
	if (!stray)
		return "as wanted";
	return command_text(command, APPLICATION_STRAY_TEXT, stray, app->current->release,
			    app->name, app->name);
}

static json_t *summary_json(struct command *command, const struct app *app)
{
	json_t *summary = show_value(&deploy_application_type, app->current,
				     "app=name release env host");
	json_t *cells = json_array();

	for (size_t i = 0; i < app->n_cells; i++) {
		const struct deploy_deployment *wanted = app->cells[i].deployment;

		if (app_has(app, wanted))
			(void)json_array_append_new(cells, json_string(wanted->cell));
	}
	(void)json_object_set_new(summary, "cells", cells);
	(void)json_object_set_new(summary, "state", json_string(app_state(command, app)));
	return summary;
}

static int list(struct command *command)
{
	static const struct show listing = {
		.rows = "apps",
		.columns = { { "app", .style = OUT_BOLD },
			     { .key = "release" },
			     { .key = "env" },
			     { .key = "host" },
			     { .key = "cells" },
			     { "state", .may_shrink = true } },
		.none = "no application is deployed; see cell-app(5)",
	};
	json_auto_t *rows = json_array();
	const char **names;
	size_t n;
	int err = app_names(command, &names, &n);

	for (size_t i = 0; !err && i < n; i++) {
		struct app app;

		err = app_get(command, names[i], &app);
		if (!err && app.current)
			(void)json_array_append_new(rows, summary_json(command, &app));
	}
	if (err)
		return err;
	return show_json(command, json_pack("{s:O}", "apps", rows), &listing);
}

static void settings_add(json_t *rows, const struct deploy_deployment *wanted)
{
	const struct deploy_application *application = application_of(wanted);

	for (size_t i = 0; i < application->n_settings; i++) {
		const char *line = application->settings[i];
		size_t len = strcspn(line, "=");

		(void)json_array_append_new(rows,
					    json_pack("{s:s, s:s%, s:s}", "cell",
						      wanted->cell, "setting", line, len,
						      "value", line + len + !!line[len]));
	}
}

static void declarations_add(struct command *command, json_t *rows,
			     const struct deploy_deployment *wanted)
{
	const struct declared_list all =
		declared_list(command, wanted->release, revision_wanted(wanted)->bundle);

	if (!all.is_known)
		command_note(command, "%s does not tell what it declares", wanted->cell);
	for (const struct declared *it = all.items; it < all.items + all.n; it++) {
		size_t len = strcspn(it->name, " ");

		(void)json_array_append_new(rows, json_pack("{s:s, s:s%, s:s, s:s}", "cell",
							    wanted->cell, "kind", it->name,
							    len, "name",
							    it->name + len + !!it->name[len],
							    "detail", it->detail));
	}
}

static void rows_print(struct command *command, const json_t *rows,
		       const struct show_column *columns)
{
	if (json_array_size(rows) == 0)
		return;
	out_print(&command->out, OUT_PLAIN, "\n");
	show_table(&command->out, rows, columns);
}

int app_show(struct command *command, const struct app *app)
{
	static const struct show_column cell_columns[] = {
		{ "cell", .style = OUT_BOLD },
		{ .key = "revision" },
		{ .key = "ready" },
		{ .key = "count" },
		{ "state", .may_shrink = true },
		{ 0 },
	};
	static const struct show_column setting_columns[] = {
		{ "cell", .style = OUT_BOLD }, { .key = "setting" }, { .key = "value" }, { 0 }
	};
	static const struct show_column declaration_columns[] = {
		{ "cell", .style = OUT_BOLD },
		{ .key = "kind" },
		{ .key = "name" },
		{ "detail", .none = "", .may_shrink = true },
		{ 0 }
	};
	static const struct show_column unused_columns[] = {
		{ "cell", .style = OUT_BOLD },
		{ .key = "kind", .title = "UNUSED" },
		{ .key = "name" },
		{ "detail", .may_shrink = true },
		{ 0 }
	};
	const struct deploy_application *current = app->current;
	json_auto_t *all = summary_json(command, app), *unused = json_array();
	json_t *cells = json_array(), *settings = json_array(), *declarations = json_array();
	int err;

	for (size_t i = 0; i < app->n_cells; i++) {
		const struct deploy_deployment *wanted = app->cells[i].deployment;

		if (!app_has(app, wanted))
			continue;
		(void)json_array_append_new(cells, status_json(&app->cells[i]));
		settings_add(settings, wanted);
		declarations_add(command, declarations, wanted);
	}
	(void)json_object_set_new(all, "deployments", cells);
	(void)json_object_set_new(all, "settings", settings);
	(void)json_object_set_new(all, "declarations", declarations);
	(void)json_object_set(all, "unused", unused);
	err = unused_list(command, app, unused);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_incref(all));
	out_print(&command->out, OUT_PLAIN, "%s, release %" PRIu64 "%s%s%s%s: %s\n",
		  app->name, current->release, current->env[0] ? ", in " : "", current->env,
		  current->host[0] ? ", at " : "", current->host, show_text(all, "state"));
	rows_print(command, json_object_get(all, "deployments"), cell_columns);
	rows_print(command, json_object_get(all, "settings"), setting_columns);
	rows_print(command, json_object_get(all, "declarations"), declaration_columns);
	rows_print(command, unused, unused_columns);
	return 0;
}

static const char *outcome_text(const struct app *app, uint64_t number)
{
	if (app_earlier(app, number))
		return "done";
	for (size_t c = 0; c < app->n_cells; c++) {
		const struct deploy_past *past =
			app_first_past(app, app->cells[c].deployment, number);

		if (past && past->outcome == DEPLOY_OUTCOME_RUNNING)
			return "running";
		if (past && past->outcome == DEPLOY_OUTCOME_REPLACED)
			return "not whole";
	}
	return app_was_rolled_back(app, number) ? "rolled back" : "not whole";
}

/* The row of the release NUMBER; NULL if no history has it. */
static json_t *release_json(struct command *command, const struct app *app, uint64_t number)
{
	json_auto_t *cells = json_array();
	uint64_t at_ms = UINT64_MAX;
	const char *reason = "";

	for (size_t c = 0; c < app->n_cells; c++) {
		const struct deploy_deployment *wanted = app->cells[c].deployment;
		const struct deploy_past *past = app_first_past(app, wanted, number);

		if (!past)
			continue;
		(void)json_array_append_new(cells, json_string(wanted->cell));
		if (past->at_ms < at_ms)
			at_ms = past->at_ms;
		if (past->reason[0])
			reason = command_text(command, "%s: %s", wanted->cell, past->reason);
	}
	if (json_array_size(cells) == 0)
		return NULL;
	return json_pack("{s:I, s:I, s:O, s:s, s:s}", "release", (json_int_t)number, "at_ms",
			 (json_int_t)at_ms, "changed", cells, "outcome",
			 outcome_text(app, number), "reason", reason);
}

int app_history(struct command *command, const struct app *app)
{
	static const struct show listing = {
		.rows = "history",
		.columns = { { .key = "release" },
			     { "at_ms", "WHEN", .as = SHOW_DAY },
			     { .key = "changed" },
			     { .key = "outcome" },
			     { "reason", .none = "" } },
	};
	json_t *rows = json_array();

	for (uint64_t i = 0; i < app->last_release && i < RELEASES_SHOWN; i++)
		(void)json_array_append_new(rows, release_json(command, app,
							       app->last_release - i));
	return show_json(command, json_pack("{s:o}", "history", rows), &listing);
}

/* ---- remove ---- */

static void removal_print(struct command *command, const struct erasing *erasing)
{
	const char *item;
	json_t *value;

	json_object_foreach(erasing->deleted, item, value)
		command_note(command, "deleted the %s", item);
	json_object_foreach(erasing->kept, item, value)
		command_note(command, "warning: kept %s: %s", item, json_string_value(value));
}

static json_t *removal_json(const struct change *change, const struct erasing *erasing)
{
	json_t *cells = json_array(), *deleted = json_array(), *kept = json_array(), *value;
	const char *item;

	for (size_t i = 0; i < change->n_steps; i++)
		(void)json_array_append_new(cells, json_string(change->steps[i].cell));
	json_object_foreach(erasing->deleted, item, value) {
		(void)json_array_append_new(deleted, json_string(item));
	}
	json_object_foreach(erasing->kept, item, value) {
		json_t *row = json_pack("{s:s, s:O}", "item", item, "reason", value);

		(void)json_array_append_new(kept, row);
	}
	return json_pack("{s:s, s:o, s:o, s:o}", "app", change->name, "cells", cells,
			 "deleted", deleted, "kept", kept);
}

static int remove_app(struct command *command, const struct options *o, const struct app *app)
{
	cell_cleanup(erasing_deinit) struct erasing erasing = { 0 };
	struct change change = change_new(command, app, 0);
	int err = o->removes_data ? erasing_begin(command, app, &erasing) : 0;

	change_add_ends(&change, app);
	for (size_t i = 0; !err && !o->removes_data && i < change.n_steps; i++)
		err = command_expiry_check(command, app_deployment(app, change.steps[i].cell),
					   options_accept(o, "expiry"));
	if (!err)
		err = change_apply(command, &change);
	if (!err && o->removes_data)
		err = erasing_run(command, app, &erasing);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, removal_json(&change, &erasing));
	removal_print(command, &erasing);
	if (o->removes_data)
		command_note(
			command,
			"%s is removed; its state folders, logs and secrets stay, and so do "
			"any keys of personal data: `cell security forget` destroys a subject's",
			app->name);
	else
		command_note(command,
			     "%s is removed; `cell app remove %s --data` deletes its data",
			     app->name, app->name);
	return 0;
}

/* ---- choosing the application ---- */

/* The nearest NAME.app names the application. Without one, the mesh must have just one. */
static int name_choose(struct command *command, const char **ret_name)
{
	struct app_file file;
	const char **names;
	size_t n;
	int err = app_names(command, &names, &n);

	if (err)
		return err;
	if (app_file_read(NULL, cell_arena(command_call(command)), &file, NULL) == 0)
		*ret_name = file.name;
	else if (n == 1)
		*ret_name = names[0];
	else
		return command_usage(command,
				     "which application? `cell app list` lists them");
	return 0;
}

static int run(struct command *command, const struct options *o)
{
	const struct opts_command *verb = command->opts.command;
	cell_cleanup(app_lock_release) struct app_lock lock = { .fd = -1 };
	const char *name = command_arg(command, 0);
	struct app app;
	int err = 0;

	if (verb == &table || verb == &list_table)
		return list(command);
	if (verb == &owners_table)
		return owners_list(command);
	if (verb == &check_table)
		return owners_check_local(command);
	if (!name)
		err = name_choose(command, &name);
	if (!err && verb != &detail_table && cell_name_is_valid(name))
		err = app_lock_take(command, name, &lock);
	if (!err)
		err = app_get(command, name, &app);
	if (err)
		return err;
	if (verb == &delete_table && app.n_cells)
		return unused_delete(command, &app, command_arg(command, 1),
				     command_arg(command, 2));
	if (!app.current && !o->removes_data)
		return app_unknown(command, name);
	return verb == &remove_table ? remove_app(command, o, &app) : app_show(command, &app);
}

const struct verb app_verb = { &table, run };
