/* cell alert: tells people of faults that last. See cell-alert(1). */
#include "cmd.h"

#include <cell/internal/command_audit.h>

struct options {
	bool is_round, measures, is_off;
};

static const struct opts_command list_verb = {
	.name = "list",
	.summary = "show the receivers and the faults",
};
static const struct opts_command add_verb = {
	.name = "add",
	.summary = "send alerts to a mail address, or to a webhook",
	.arguments =
		(const struct opts_argument[]){
			{ "URL", .help = "mailto:ADDRESS, or https://HOST/PATH" },
			{ 0 },
		},
};
static const struct opts_command remove_verb = {
	.name = "remove",
	.summary = "send no more alerts to a receiver",
	.arguments =
		(const struct opts_argument[]){
			{ "RECEIVER", .help = "its URL, or its id" },
			{ 0 },
		},
};
static const struct opts_command test_verb = {
	.name = "test",
	.summary = "send a test alert to each receiver, and a heartbeat",
};
static const struct opts_command heartbeat_verb = {
	.name = "heartbeat",
	.summary =
		"fetch a URL in each round, so that its owner notices the loss of all servers",
	.options =
		(const struct opts_option[]){
			{ 0, "off", OPTS_FLAG, offsetof(struct options, is_off),
			  .help = "end the heartbeat" },
			{ 0 },
		},
	.arguments =
		(const struct opts_argument[]){
			{ "URL", .help = "https://HOST/PATH", .is_optional = true },
			{ 0 },
		},
};
static const struct opts_command after_verb = {
	.name = "after",
	.summary = "set how long a fault must last",
	.arguments =
		(const struct opts_argument[]){
			{ "DURATION", .help = "from 1s to 1h; at first it is 2m" },
			{ 0 },
		},
};

static const struct opts_command table = {
	.name = "cell alert",
	.summary = "send mail or a webhook when a fault lasts",
	.text = "The servers send one alert for a fault of `cell health --mesh` or its "
		"--redundancy, and one all-clear when it ends.",
	.examples =
		(const struct opts_example[]){
			{ "cell alert add mailto:ops@example.org", "tell these people" },
			{ "cell alert test", "does it arrive?" },
			{ "cell alert", "who is told, and what is wrong" },
			{ 0 },
		},
	.options =
		(const struct opts_option[]){
			{ 0, "round", OPTS_FLAG, offsetof(struct options, is_round),
			  .help = "for the cell backup: check once, and send what is due" },
			{ 0, "measure", OPTS_FLAG, offsetof(struct options, measures),
			  .help = "for the cell backup: turn the checks into metrics" },
			{ 0 },
		},
	.commands = (const struct opts_command *const[]){ &list_verb, &add_verb, &remove_verb,
							  &test_verb, &heartbeat_verb,
							  &after_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static int change(struct command *command)
{
	const struct opts_command *verb = command->opts.command;
	const char *argument = command_arg(command, 0);

	if (verb == &add_verb)
		return cmd_add(command, argument);
	if (verb == &remove_verb)
		return cmd_remove(command, argument);
	if (verb == &after_verb)
		return cmd_after(command, argument);
	return cmd_heartbeat(command, argument ?: "");
}

static int act(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;
	int err;

	if (options->is_round)
		return cmd_round(command);
	if (options->measures)
		return cmd_measure(command);
	if (verb == &table || verb == &list_verb)
		return cmd_list(command);
	if (verb == &test_verb)
		return cmd_test(command);
	/* The path of a URL may be its password. */
	command_audit_about(command, url_text(command, command_arg(command, 0) ?: ""));
	err = change(command);
	if (err || !command->is_json)
		return err;
	return cmd_list(command);
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;
	const char *url;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	url = command_arg(&command, 0);
	if (command.opts.command == &heartbeat_verb && options.is_off == (url && *url))
		return command_usage(&command, "give either a URL or --off");
	return command_end(&command, act(&command, &options));
}
