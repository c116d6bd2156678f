/* cell consensus logs and drop: the named logs. */
#include "cmd.h"

#include "logs.cell.h"

static const struct show listing = {
	.rows = "logs",
	.keys = "logs(log owner name leader first committed voters followed)",
	.columns = { { .key = "log" },
		     { "owner", .may_shrink = true },
		     { "name", .style = OUT_BOLD, .may_shrink = true },
		     { "leader", .may_shrink = true },
		     { .key = "voters" },
		     { .key = "first" },
		     { .key = "committed" },
		     { "followed", .style = OUT_BAD, .style_if_set = OUT_GOOD } },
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
	if (tries.err || !command->is_json)
		return tries_end(&tries);
	return command_json(command, json_pack("{s:I}", "dropped", (json_int_t)log.log));
}
