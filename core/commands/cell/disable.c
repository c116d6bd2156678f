/* cell disable: a cell does not run here until it is enabled again. */

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_known.h>
#include <cell/internal/command_node.h>

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "the cell to disable; without it: list the disabled cells",
	  .words = OPTS_CELL, .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell disable greeter", "calls to it are refused, or go to other nodes" },
	{ "cell disable", "what is disabled here" },
	{ "cell enable greeter", "take it back" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell disable",
	.summary = "keep a cell from running here until it is enabled",
	.text = "Its instances finish their calls and end. It stays disabled when the node starts "
		"again.",
	.examples = examples,
	.arguments = arguments,
	.has_json = true,
};

static const struct out_column columns[] = {
	{ .title = "CELL" },
	{ .title = "SUMMARY", .may_shrink = true },
	{ 0 },
};

static int list(struct command *command)
{
	const struct core_cell_info *cells;
	struct out_table *rows;
	json_t *names;
	size_t n;
	int err = node_cells(command_call(command), &cells, &n);

	if (err)
		return err;
	rows = out_table_new(columns);
	names = json_array();
	for (size_t i = 0; i < n; i++) {
		if (!cells[i].disabled)
			continue;
		out_cell(rows, OUT_BOLD, "%s", cells[i].name);
		out_cell(rows, OUT_PLAIN, "%s", cells[i].summary);
		(void)json_array_append_new(names, json_string(cells[i].name));
	}
	if (command->is_json)
		err = command_json(command, json_pack("{s:O}", "disabled", names));
	else if (out_table_rows(rows))
		out_table_print(rows, &command->out);
	else
		command_note(command, "no cell is disabled");
	json_decref(names);
	out_table_free(rows);
	return err;
}

static void deployment_note(struct command *command, const char *cell)
{
	struct core_node_status own;

	if (deployed_has(command_call(command), cell) &&
	    core_status(command_call(command), &own) == 0)
		command_note(
			command,
			"%s is deployed, and its count stays; `cell scale %s 0` stops it "
			"on all nodes, and `cell drain %s` moves deployed cells away",
			cell, cell, own.node);
}

static int disable(struct command *command, const char *cell)
{
	const struct core_disable_request in = { .cell = cell };
	struct core_cell_info info;
	int err = core_disable(command_call(command), &in, &info);

	if (!err)
		err = known_stop(command, cell);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:s, s:b}", "cell", cell, "disabled", 1));
	command_note(command, "%s does not run here any more (to undo: cell enable %s)", cell,
		     cell);
	deployment_note(command, cell);
	return 0;
}

int main(int argc, char **argv)
{
	struct command command;
	const char *cell;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	cell = command_arg(&command, 0);
	return command_end(&command, cell ? disable(&command, cell) : list(&command));
}
