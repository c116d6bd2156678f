/* cell enable: what `cell disable` did is taken back. */

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_node.h>

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "a cell that was disabled", .words = OPTS_CELL },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell enable greeter", "the next call starts it" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell enable",
	.summary = "let a disabled cell run again",
	.text = "A cell that starts with the node starts now. Any other starts when it is "
		"called.",
	.examples = examples,
	.arguments = arguments,
	.has_json = true,
};

/* Nodes try again what they have refused only after an order. This one changes nothing else.
 */
static void deployment_retry(struct command *command, const char *cell)
{
	struct cell_call *call = cell_within_ms(command_call(command), DEPLOYED_ORDER_MS);
	const struct deploy_order order = { .verb = DEPLOY_VERB_DEPLOY, .cell = cell };

	if (deployed_has(call, cell) &&
	    deploy_agent_submit(call, &order, &(struct deploy_deployment){ 0 }) < 0)
		command_note(
			command,
			"warning: %s returns here only after the next `cell scale %s N`: %s",
			cell, cell, cell_error(call)->text);
}

static int enable(struct command *command, const char *cell)
{
	const struct core_disable_request in = { .cell = cell, .enable = true };
	struct core_cell_info info;
	int err = core_disable(command_call(command), &in, &info);

	if (err)
		return err;
	deployment_retry(command, cell);
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:s, s:b}", "cell", cell, "disabled", 0));
	command_note(command, "%s may run here%s", cell, info.boot ? ", and starts" : "");
	return 0;
}

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	return command_end(&command, enable(&command, command_arg(&command, 0)));
}
