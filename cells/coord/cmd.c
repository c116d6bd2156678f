/* cell coord: locks, leaders, rate limits and once marks. See cell-coord(1). */
#include "coord.cell.h"

#include <cell/cell.h>
#include <cell/internal/show.h>

#define TIMEOUT_MS 30000

static const struct opts_argument filter[] = {
	{ "NAME", .help = "only this one", .is_optional = true },
	{ 0 },
};
static const struct opts_argument mark_name[] = {
	{ "NAME", .help = "of the mark" },
	{ 0 },
};

static const struct opts_command listings[] = {
	[COORD_KIND_MUTEX] = { .name = "locks",
			       .summary = "show who holds each mutex, and how many wait",
			       .arguments = filter },
	[COORD_KIND_LEADER] = { .name = "leaders",
				.summary = "show the instance that leads each cell",
				.arguments = filter },
	[COORD_KIND_ONCE] = { .name = "running",
			      .summary = "show coord::once functions that run now",
			      .arguments = filter },
	[COORD_KIND_MARK] = { .name = "marks",
			      .summary = "show coord::once functions that are done",
			      .arguments = filter },
	[COORD_KIND_LIMIT] = { .name = "limits",
			       .summary = "show the rate limits in use",
			       .arguments = filter },
};
static const struct opts_command reset_table = {
	.name = "reset",
	.summary = "delete a once mark, so that its function runs again",
	.arguments = mark_name,
};
static const struct opts_command *const commands[] = {
	&listings[COORD_KIND_MUTEX],
	&listings[COORD_KIND_LEADER],
	&listings[COORD_KIND_LIMIT],
	&listings[COORD_KIND_ONCE],
	&listings[COORD_KIND_MARK],
	&reset_table,
	NULL,
};

static const struct opts_example examples[] = {
	{ "cell coord locks", "list the locks and their holders" },
	{ "cell coord leaders jobs", "which instance of jobs leads?" },
	{ "cell coord reset jobs.migrate", "let it run again" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell coord",
	.summary = "show locks, leaders, rate limits and once marks",
	.text = "The attributes of coord-macros(7) make them. Every node shows those of the whole mesh.",
	.examples = examples,
	.commands = commands,
	.stands_alone = true,
	.has_json = true,
};

static void by_put(struct out_table *rows, const json_t *row)
{
	out_cell(rows, OUT_PLAIN, "%s@%s", show_text(row, "program"), show_text(row, "node"));
}

static void process_put(struct out_table *rows, const json_t *row)
{
	const char *key = show_number(row, "instance") ? "instance" : "pid";

	out_cell(rows, OUT_PLAIN, "%s %" PRIu64, key, show_number(row, key));
}

static const struct show holders = {
	.columns = { { "name", .may_shrink = true },
		     { "by", .may_shrink = true, .put = by_put },
		     { "process", .put = process_put },
		     { "since_ms", "AGE", .as = SHOW_AGE },
		     { .key = "waiting" } },
	.none = "none",
};
static const struct show limits = {
	.columns = { { "name", .may_shrink = true },
		     { .key = "taken" },
		     { .key = "limit" },
		     { "period_ms", .title = "PER" } },
	.none = "none",
};

static json_t *to_json(const struct coord_entry *entry)
{
	const struct coord_window *window = entry->window;
	const struct coord_holder *by = entry->holder;

	if (window)
		return json_pack("{s:s, s:I, s:I, s:I}", "name", entry->name, "taken",
				 (json_int_t)window->taken, "limit",
				 (json_int_t)window->limit, "period_ms",
				 (json_int_t)window->period_ms);
	return json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:I}", "name", entry->name,
			 "program", by->program, "node", by->node, "instance",
			 (json_int_t)by->instance, "pid", (json_int_t)by->pid, "since_ms",
			 (json_int_t)by->since_ms, "waiting", (json_int_t)entry->waiting);
}

static int list(struct command *command, enum coord_kind kind)
{
	const struct coord_list_request request = { .kind = kind,
						    .name = command_arg(command, 0) };
	struct coord_list_cursor cursor =
		coord_list(cell_within_ms(command_call(command), TIMEOUT_MS), &request);
	struct show how = kind == COORD_KIND_LIMIT ? limits : holders;
	json_t *all = json_array();
	int err;

	for (const struct coord_entry *entry; (entry = coord_list_next(&cursor));)
		(void)json_array_append_new(all, to_json(entry));
	err = coord_list_end(&cursor);
	how.rows = listings[kind].name;
	if (!err && !json_array_size(all) && request.name)
		err = command_fail(command, CELL_NOT_FOUND, "'%s' is not among the %s",
				   request.name, how.rows);
	else if (!err)
		err = show_json(command, json_pack("{s:O}", how.rows, all), &how);
	json_decref(all);
	return err;
}

static int reset(struct command *command)
{
	const struct coord_mark_name mark = { .name = command_arg(command, 0) };
	int err = coord_reset_mark(command_call(command), &mark, &(struct coord_done){ 0 });

	if (!err && command->is_json)
		return command_json(command, json_pack("{s:s}", "reset", mark.name));
	if (!err)
		command_note(command, "'%s' will run at its next call", mark.name);
	return err;
}

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	if (command.opts.command == &reset_table)
		return command_end(&command, reset(&command));
	if (command.opts.command == &table)
		return command_end(&command, list(&command, COORD_KIND_MUTEX));
	return command_end(&command, list(&command, (enum coord_kind)(command.opts.command -
								      listings)));
}
