/* cell graphql: the schema that the front door serves. See cell-graphql(1). */
#include "http.cell.h"

#include <cell/cell.h>
#include <cell/internal/show.h>

static const struct opts_argument any_host[] = {
	{ "HOST", .help = "that of this site", .is_optional = true },
	{ 0 },
};

static const struct opts_command schema_table = {
	.name = "schema",
	.summary = "print the schema, in GraphQL's own language",
	.arguments = any_host,
};

static const struct opts_example examples[] = {
	{ "cell graphql schema >schema.graphql", "save it for a generator of clients" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell graphql",
	.summary = "show the GraphQL schema of the node's front door",
	.examples = examples,
	.commands = (const struct opts_command *const[]){ &schema_table, NULL },
	.has_json = true,
};

static int schema_print(struct command *command)
{
	const struct http_host_name name = { .host = command_arg(command, 0) };
	struct http_graph_schema schema;
	int err = http_describe_graph(command_call(command), &name, &schema);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    show_value(&http_graph_schema_type, &schema, NULL));
	out_print(&command->out, OUT_PLAIN, "%s", schema.sdl);
	return 0;
}

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	return command_end(&command, schema_print(&command));
}
