/* cell consensus logs and drop: the named logs. */
#include "cmd.h"

#include "logs.cell.h"

static json_t *logs_json(const struct logs_log_list *list)
{
	json_t *logs = json_array();

	for (const struct logs_log_status *it = list->logs; it != list->logs + list->n_logs;
	     it++)
		(void)json_array_append_new(
			logs,
			json_pack("{s:I, s:s, s:s, s:s, s:I, s:I, s:I, s:b}", "log",
				  (json_int_t)it->log, "owner", it->owner, "name", it->name,
				  "leader", it->leader, "first", (json_int_t)it->first,
				  "committed", (json_int_t)it->committed, "voters",
				  (json_int_t)it->voters, "followed", it->followed));
	return json_pack("{s:o}", "logs", logs);
}

static void logs_print(struct command *command, const struct logs_log_list *list)
{
	static const struct out_column columns[] = {
		{ "LOG", .is_right = true },
		{ "OWNER", .may_shrink = true },
		{ "NAME", .may_shrink = true },
		{ "LEADER", .may_shrink = true },
		{ "VOTERS", .is_right = true },
		{ "FIRST", .is_right = true },
		{ "COMMITTED", .is_right = true },
		{ .title = "FOLLOWED" },
		{ 0 },
	};
	struct out_table *rows = out_table_new(columns);

	for (size_t i = 0; i < list->n_logs; i++) {
		const struct logs_log_status *it = &list->logs[i];

		out_cell(rows, OUT_PLAIN, "%" PRIu64, it->log);
		out_cell(rows, OUT_PLAIN, "%s", *it->owner ? it->owner : "-");
		out_cell(rows, OUT_BOLD, "%s", it->name);
		out_cell(rows, OUT_PLAIN, "%s", *it->leader ? it->leader : "-");
		out_cell(rows, OUT_PLAIN, "%" PRIu32, it->voters);
		out_cell(rows, OUT_PLAIN, "%" PRIu64, it->first);
		out_cell(rows, OUT_PLAIN, "%" PRIu64, it->committed);
		out_cell(rows, it->followed ? OUT_GOOD : OUT_BAD, "%s",
			 it->followed ? "yes" : "no");
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

int cmd_logs(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_read(command, options);
	const struct logs_list_request request = { 0 };
	struct logs_log_list list = { 0 };

	while (tries_next(&tries))
		tries.err = logs_list(tries.call, &request, &list);
	if (tries.err)
		return tries_end(&tries);
	if (command->is_json)
		return command_json(command, logs_json(&list));
	if (list.n_logs)
		logs_print(command, &list);
	else
		command_note(command, "there is no named log");
	return 0;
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
