/* cell mail: the mail of programs, and its server. See cell-mail(1). */
#include "cmd.h"
#include "state.h"

#include <cell/cell.h>
#include <cell/internal/hold_command.h>
#include <cell/internal/show.h>

#define AT(member) offsetof(struct options, member)
#define STATE                                                                                \
	's', "state", OPTS_TEXT, AT(state), .value = "STATE",                                \
		.choices = "waiting|stuck|sent|mailbox|refused|failed|forgotten",            \
		.help = "mail in this state"
#define TO 0, "to", OPTS_TEXT, AT(to), .value = "ADDRESS", .help = "mail for this recipient"

static const struct opts_argument id_argument[] = {
	{ "ID", .help = "of a mail, as `cell mail list` shows it", .is_optional = true },
	{ 0 },
};
static const struct opts_option change_options[] = { { STATE }, { TO }, { 0 } };
static const struct opts_option list_options[] = {
	{ STATE },
	{ TO },
	{ 'n', "limit", OPTS_NUMBER, AT(limit), .value = "N", .min = 1, .max = 5000,
	  .help = "at most so many mails (100)" },
	{ 0, "after", OPTS_TEXT, AT(after), .value = "ID",
	  .help = "go on behind this mail, with older ones" },
	{ 0 },
};
static const struct opts_option show_options[] = {
	{ STATE },
	{ TO },
	{ 0, "html", OPTS_FLAG, AT(html), .help = "print only its HTML" },
	{ 0, "raw", OPTS_FLAG, AT(raw), .help = "print it as a server gets it" },
	{ 0 },
};
static const struct opts_option server_options[] = {
	{ 0, "from", OPTS_TEXT, AT(from), .value = "ADDRESS",
	  .help = "the sender of mail that names none" },
	{ 0, "user", OPTS_TEXT, AT(user), .value = "NAME", .help = "log in as this user" },
	{ 0, "password-secret", OPTS_TEXT, AT(password_secret), .value = "NAME",
	  .help = "the secret that has the password" },
	{ 0, "ca-file", OPTS_TEXT, AT(ca_file), .value = "FILE", .words = OPTS_FILE,
	  .help = "trust only these authorities" },
	{ 0, "no-tls", OPTS_FLAG, AT(no_tls), .help = "send without encryption" },
	{ 0, "mailbox", OPTS_FLAG, AT(mailbox),
	  .help = "send nothing; keep mail in the mailbox" },
	{ 0 },
};

static const struct opts_command list_verb = {
	.name = "list",
	.summary = "list mail, the newest first",
	.options = list_options,
};
static const struct opts_command show_verb = {
	.name = "show",
	.summary = "print a mail; without an id, the newest",
	.options = show_options,
	.arguments = id_argument,
};
static const struct opts_command retry_verb = {
	.name = "retry",
	.summary = "send mail now, to the recipients that lack it",
	.options = change_options,
	.arguments = id_argument,
};
static const struct opts_command drop_verb = {
	.name = "drop",
	.summary = "delete mail",
	.options = change_options,
	.arguments = id_argument,
};
static const struct opts_command server_verb = {
	.name = "server",
	.summary = "show or set the SMTP server of the mesh",
	.options = server_options,
	.arguments =
		(const struct opts_argument[]){
			{ "URL", .help = "smtp://HOST:587 for STARTTLS, or smtps://HOST:465",
			  .is_optional = true },
			{ 0 },
		},
};
static const struct opts_command test_verb = {
	.name = "test",
	.summary = "send a short mail, and wait for the server's answer",
	.arguments = (const struct opts_argument[]){ { "ADDRESS", .help = "its recipient" },
						     { 0 } },
};

static const struct opts_command table = {
	.name = "cell mail",
	.summary = "read the mail of programs, and set its server",
	.text = "Programs send it with mail-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell mail", "list the mail" },
			{ "cell mail show --to ada@example.org", "read her newest mail" },
			{ "cell mail server", "see where mail goes" },
			{ 0 },
		},
	.commands =
		(const struct opts_command *const[]){ &list_verb, &show_verb, &retry_verb,
						      &drop_verb, &hold_verb, &release_verb,
						      &server_verb, &test_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static enum mail_state state_named(const char *name)
{
	for (enum mail_state state = MAIL_STATE_WAITING; state <= MAIL_STATE_FORGOTTEN;
	     state++)
		if (name && strcmp(name, state_name(state)) == 0)
			return state;
	return MAIL_STATE_ANY;
}

static int change(struct command *command, const struct mail_query *query)
{
	struct cell_call *call = cell_within_ms(command_call(command), CHANGE_TIMEOUT_MS);
	const bool drops = command->opts.command == &drop_verb;
	struct mail_changed changed;
	const int err = (drops ? mail_admin_drop : mail_admin_retry)(call, query, &changed);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&mail_changed_type, &changed, NULL));
	command_note(command, "%s %" PRIu64 " %s", drops ? "dropped" : "queued",
		     changed.mails, changed.mails == 1 ? "mail" : "mails");
	return 0;
}

static int act(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;
	const struct mail_query query = {
		.id = command_arg(command, 0),
		.state = state_named(options->state),
		.to = options->to,
		.limit = (uint32_t)options->limit,
		.wants_raw = options->raw,
		.after = options->after,
	};

	/* To the cell it means any recipient, so `drop` would delete the mail of all. */
	if (options->to && !*options->to)
		return command_fail(command, CELL_INVALID_ARGUMENT, "--to needs an address");
	if (verb == &show_verb)
		return cmd_show(command, options, &query);
	if (verb == &retry_verb || verb == &drop_verb)
		return change(command, &query);
	if (verb == &hold_verb || verb == &release_verb)
		return hold_command_run(command, "mail", "", verb == &hold_verb);
	if (verb == &server_verb)
		return cmd_server(command, options);
	if (verb == &test_verb)
		return cmd_test(command);
	return cmd_list(command, &query);
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	return command_end(&command, act(&command, &options));
}
