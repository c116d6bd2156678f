/* cell nucleus settings, share, follow, refuse and resume. */
#include "cmd.h"

#include "config.cell.h"

#include <stdio.h>

/* A cell may have to drain and start. */
#define CHANGE_MS 120000

static const struct opts_argument cell_argument[] = {
	{ "CELL", .help = "the cell whose setting it is", .words = OPTS_CELL },
	{ 0 },
};

static const struct opts_option share_options[] = {
	{ 'n', "dry-run", OPTS_FLAG, offsetof(struct settings_options, is_dry_run),
	  .help = "only show what would change" },
	{ 'f', "force", OPTS_FLAG, offsetof(struct settings_options, forces),
	  .help = "replace the edits of other servers, even if the cell is not healthy" },
	{ 0 },
};

static const struct opts_command list_verb = {
	.name = "settings",
	.summary = "list the settings that the servers share",
};

static const struct opts_command changes[] = {
	[CONFIG_ACTION_SHARE] = { .name = "share",
				  .summary = "give this node's setting to all servers",
				  .options = share_options,
				  .arguments = cell_argument },
	[CONFIG_ACTION_FOLLOW] = { .name = "follow",
				   .summary = "use the shared setting on this node",
				   .arguments = cell_argument },
	[CONFIG_ACTION_REFUSE] = { .name = "refuse",
				   .summary = "use only this node's own setting",
				   .arguments = cell_argument },
	[CONFIG_ACTION_RESUME] = { .name = "resume",
				   .summary = "use a setting that a restore has paused",
				   .arguments = cell_argument },
};

const struct opts_command *const settings_verbs[] = {
	&list_verb,
	&changes[CONFIG_ACTION_SHARE],
	&changes[CONFIG_ACTION_FOLLOW],
	&changes[CONFIG_ACTION_REFUSE],
	&changes[CONFIG_ACTION_RESUME],
	NULL,
};

static const char *state_of(const struct config_setting *setting)
{
	if (setting->is_refused)
		return "refused";
	if (setting->is_edited || *setting->trouble || !setting->serial)
		return "local";
	return setting->is_paused ? "paused" : "shared";
}

static int json_print(struct command *command, const struct config_copy *copy)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < copy->n_settings; i++) {
		const struct config_setting *it = &copy->settings[i];

		(void)json_array_append_new(rows, json_pack("{s:s, s:s, s:s, s:s}", "cell",
							    it->cell, "state", state_of(it),
							    "value", it->used, "shared",
							    it->value));
	}
	return command_json(command, json_pack("{s:o}", "settings", rows));
}

static int list(struct command *command)
{
	static const struct out_column columns[] = {
		{ .title = "CELL" },
		{ .title = "STATE" },
		{ .title = "VALUE", .may_shrink = true },
		{ 0 },
	};
	struct config_copy copy;
	struct out_table *rows;
	const int err = explain(command, config_list(command_call(command), &copy));

	if (err)
		return err;
	if (command->is_json)
		return json_print(command, &copy);
	rows = out_table_new(columns);
	for (size_t i = 0; i < copy.n_settings; i++) {
		out_cell(rows, OUT_BOLD, "%s", copy.settings[i].cell);
		out_cell(rows, OUT_PLAIN, "%s", state_of(&copy.settings[i]));
		out_cell(rows, OUT_PLAIN, "%s", copy.settings[i].used);
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
	return 0;
}

static int outcome_json(struct command *command, const struct config_outcome *outcome)
{
	json_t *misses = json_array();

	for (size_t i = 0; i < outcome->n_misses; i++)
		(void)json_array_append_new(misses,
					    json_pack("{s:s, s:s}", "node",
						      outcome->misses[i].node, "reason",
						      outcome->misses[i].reason));
	return command_json(command, json_pack("{s:s, s:o}", "changes", outcome->changes,
					       "misses", misses));
}

static int misses_fail(struct command *command, const struct config_outcome *outcome)
{
	int code = CELL_UNAVAILABLE;

	if (!outcome->n_misses)
		return 0;
	(void)fflush(stdout);
	for (size_t i = 0; i < outcome->n_misses; i++) {
		const struct config_miss *miss = &outcome->misses[i];

		/* Also with --quiet. */
		(void)fprintf(stderr, "%s %s\n", miss->node, miss->reason);
		if (!miss->is_silent)
			code = CELL_FAILED_PRECONDITION;
	}
	return command_fail(command, code,
			    "the change counts on all other servers, but not there");
}

static int outcome_show(struct command *command, const struct config_outcome *outcome)
{
	if (command->is_json)
		return outcome_json(command, outcome) ?: misses_fail(command, outcome);
	if (!*outcome->changes)
		command_note(command, "the mesh has this setting already");
	out_print(&command->out, OUT_PLAIN, "%s", outcome->changes);
	return misses_fail(command, outcome);
}

int settings_run(struct command *command, const struct settings_options *options)
{
	const struct opts_command *verb = command->opts.command;
	struct config_outcome outcome;
	struct config_order order;
	int err;

	if (verb == &list_verb)
		return list(command);
	order = (struct config_order){ .cell = command_arg(command, 0),
				       .action = (enum config_action)(verb - changes),
				       .forces = options->forces,
				       .is_dry_run = options->is_dry_run };
	err = config_change(cell_within_ms(command_call(command), CHANGE_MS), &order,
			    &outcome);
	if (err)
		return err;
	return order.action == CONFIG_ACTION_SHARE ? outcome_show(command, &outcome)
						   : list(command);
}
