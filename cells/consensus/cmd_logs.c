/* cell consensus logs, place and drop: the named logs. */
#include "cmd.h"

#include "logs.cell.h"

#include <string.h>

static const struct show listing = {
	.rows = "logs",
	.keys = "logs(log owner name leader first committed voters followed nodes is_here copies "
		"regions is_moving)",
	.columns = { { .key = "log" },
		     { "owner", .may_shrink = true },
		     { "name", .style = OUT_BOLD, .may_shrink = true },
		     { "leader", .may_shrink = true },
		     { .key = "voters" },
		     { .key = "first" },
		     { .key = "committed" },
		     { "followed", .style = OUT_BAD, .style_if_set = OUT_GOOD },
		     { "is_moving", .title = "MOVING" },
		     { "nodes", .may_shrink = true } },
	.none = "there is no named log",
};

int cmd_logs(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_read(command, options);
	const struct logs_list_request request = { 0 };
	struct logs_log_list list = { 0 };

	while (tries_next(&tries))
		tries.err = logs_list(tries.call, &request, &list);
	if (tries.err)
		return tries_end(&tries);
	return show_reply(command, &logs_log_list_type, &list, &listing);
}

static int regions_split(struct command *command, const char *text,
			 struct logs_placing *placing)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	char *rest = cell_arena_strdup(arena, text);
	const char **regions = cell_arena_calloc(arena, strlen(text) + 1, sizeof *regions);

	if (!rest || !regions)
		return command_fail(command, -ENOMEM, "no memory for the regions");
	while (rest)
		regions[placing->n_regions++] = strsep(&rest, ",");
	placing->regions = regions;
	return 0;
}

int cmd_place(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_change(command, options);
	struct logs_placing placing = { .copies = (uint32_t)options->copies };
	struct logs_done done;
	int err = number_parse(command, command_arg(command, 0), "log", &placing.log);

	if (err)
		return err;
	if (!!options->copies + !!options->regions + options->all != 1)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give one of --copies N, --regions A,B and --all");
	err = options->regions ? regions_split(command, options->regions, &placing) : 0;
	if (err)
		return err;
	while (tries_next(&tries))
		tries.err = logs_place(tries.call, &placing, &done);
	if (tries.err || !command->is_json)
		return tries_end(&tries);
	return command_json(command, json_pack("{s:I}", "placed", (json_int_t)placing.log));
}

int cmd_drop(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_change(command, options);
	struct logs_log log;
	struct logs_done done;
	int err = number_parse(command, command_arg(command, 0), "log", &log.log);

	if (err)
		return err;
	tries.may_repeat = false;
	while (tries_next(&tries))
		tries.err = logs_drop(tries.call, &log, &done);
	if (tries.err)
		return tries_end(&tries);
	command_note(command,
		     "the log is gone, with all that its owner has not stored itself; "
		     "a cell that was killed lacks its last seconds");
	if (!command->is_json)
		return 0;
	return command_json(command, json_pack("{s:I}", "dropped", (json_int_t)log.log));
}
