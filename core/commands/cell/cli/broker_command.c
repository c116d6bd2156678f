/* cell kafka and cell nats: which node reads which group. See cell-broker(7). */
#include <cell/internal/broker.h>
#include <cell/internal/show.h>
#include <stdio.h>

static const struct show groups = {
	.rows = "groups",
	.columns = { { .key = "topic" },
		     { .key = "group" },
		     { .key = "reader" },
		     { .key = "is_here", .title = "HERE" } },
	.none = "no node reads a group on this server",
};

static const struct opts_argument arguments[] = {
	{ "ACTION", .choices = "release", .is_optional = true,
	  .help = "release: let other nodes take the groups of a reader" },
	{ "READER", .is_optional = true, .help = "a node that has stopped for good" },
	{ 0 },
};

static int run(struct command *command, const char *cell)
{
	struct cell_call *call = cell_to(command_call(command), cell, 0);
	const char *action = command_arg(command, 0), *reader = command_arg(command, 1);
	struct broker_groups all;

	if (action && !reader)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "release needs a reader; `cell %s` lists them", cell);
	return (reader ? broker_release(call, &(struct broker_reader){ reader }) : 0)
		       ?: broker_list_groups(call, &all)
		       ?: show_reply(command, &broker_groups_type, &all, &groups);
}

int broker_command(const char *cell, int argc, char **argv)
{
	char name[32], release[64];
	const struct opts_command table = {
		.name = name,
		.summary = "show which node reads which group on the server",
		.arguments = arguments,
		.examples =
			(const struct opts_example[]){
				{ name, "list the groups" },
				{ release, "let other nodes take the groups of node2" },
				{ 0 } },
		.has_json = true,
	};
	struct command command;

	(void)snprintf(name, sizeof name, "cell %s", cell);
	(void)snprintf(release, sizeof release, "%s release node2-5f3a9c01", name);
	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	return command_end(&command, run(&command, cell));
}
