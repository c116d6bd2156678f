/* cell registry: the table of verbs. */
#include "cmd.h"

#include <cell/internal/command_audit.h>

static const struct opts_command *const verbs[] = {
	/* Find */
	&search_verb.table,
	&show_verb.table,

	/* Use */
	&install_verb.table,
	&update_verb.table,
	&remove_verb.table,
	&list_verb.table,
	&why_verb.table,
	&prepare_verb.table,
	&vendor_verb.table,
	&verify_verb.table,

	/* Publish */
	&init_verb.table,
	&publish_verb.table,
	&yank_verb.table,
	&key_verb.table,

	/* Deploy */
	&bundle_verb.table,
	&bundles_verb.table,
	&share_verb.table,

	/* Configure */
	&index_verb.table,
	&trust_verb.table,

	NULL,
};

static const struct opts_command table = {
	.name = "cell registry",
	.summary = "find, install and publish signed packages",
	.examples =
		(const struct opts_example[]){
			{ "cell registry search weather", "find packages" },
			{ "cell registry install weather", "make its cells callable" },
			{ "cell registry update", "move to the newest compatible versions" },
			{ 0 },
		},
	.commands = verbs,
	.offer = trust_offer,
};

int main(int argc, char **argv)
{
	struct options options = { 0 };
	const struct registry_verb *verb;
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command, "registry.install registry.update registry.remove", argv);
	/* With fewer arguments it only lists. */
	if (command.opts.n_args > 1)
		command_audit(&command, "registry.trust", argv);
	/* The table is a verb's first member. */
	verb = (const struct registry_verb *)command.opts.command;
	return command_end(&command, verb->run(&command, &options));
}
