/* cell mail server and test. */
#include "client/check.h"
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/held.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>

#define AUTHORITIES_BYTES_MAX (512 << 10)
#define TEST_MS               60000
#define POLL_MS               100

static const struct show settings = {
	.columns = { { "url", "SERVER", .none = "(mailbox)" },
		     { "sender.address", .title = "FROM" },
		     { .key = "user" },
		     { "password_secret", .title = "SECRET" } },
};

static int authorities_read(struct command *command, const char *path, const char **ret_pem)
{
	char *pem;
	size_t len;
	const int err =
		path_read_text(path, AUTHORITIES_BYTES_MAX, cell_arena(command_call(command)),
			       &pem, &len, &command->error);

	if (err)
		return err;
	if (!strstr(pem, "-----BEGIN CERTIFICATE-----") || strstr(pem, "PRIVATE KEY-----"))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s must have certificates as PEM, and no private key",
				    path);
	*ret_pem = pem;
	return 0;
}

static void next_steps_note(struct command *command, const char *url)
{
	const struct mail_query kept = { .state = MAIL_STATE_MAILBOX, .limit = 1 };
	struct mail_listing listing;

	command_note(command, "mail goes to %s; to try it: cell mail test ADDRESS", url);
	if (mail_admin_list(command_call(command), &kept, &listing) == 0 && listing.n_mails)
		command_note(command, "earlier mail stays in the mailbox; to send it: "
				      "cell mail retry --state mailbox");
}

static int server_set(struct command *command, const struct options *options, const char *url)
{
	struct cell_call *call = command_call(command);
	struct mail_server server = {
		.url = url,
		.user = options->user,
		.password_secret = options->password_secret,
		.no_tls = options->no_tls,
		.wants_mailbox = options->mailbox,
	};
	struct mail_address sender;
	int err;

	if (options->from) {
		err = cell_mail_address_parse("--from", options->from, cell_arena(call),
					      &sender, &command->error);
		if (err)
			return err;
		server.sender = &sender;
	}
	if (options->ca_file) {
		err = authorities_read(command, options->ca_file, &server.authorities);
		if (err)
			return err;
	}
	err = mail_admin_set_server(cell_within_ms(call, CHANGE_TIMEOUT_MS), &server);
	if (err)
		return err;
	if (command->is_json)
		return show_reply(command, &mail_server_type, &server, &settings);
	if (url)
		next_steps_note(command, url);
	else
		command_note(command, "mail stays in the mailbox");
	return 0;
}

int cmd_server(struct command *command, const struct options *options)
{
	const char *url = command_arg(command, 0);
	const bool is_smtp = url || options->user || options->password_secret ||
			     options->ca_file || options->no_tls;

	if (options->mailbox && is_smtp)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--mailbox takes only --from");
	if (options->mailbox || (url && *url))
		return server_set(command, options, url);
	if (is_smtp || options->from)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"give the server's URL, too: each change replaces all settings");
	return show_method(command, &mail_admin_ref, &mail_admin_service, "GetServer", NULL,
			   &settings);
}

static int attempt_wait(struct cell_call *call, const struct mail_query *query,
			struct mail_details *ret_details)
{
	for (unsigned waited_ms = 0;; waited_ms += POLL_MS) {
		const int err = cell_sleep_ms(call, POLL_MS)
					?: mail_admin_show(call, query, ret_details);

		if (err || ret_details->summary->state != MAIL_STATE_WAITING ||
		    *ret_details->summary->error || waited_ms >= TEST_MS)
			return err;
	}
}

static int hold_check(struct command *command)
{
	struct mail_hold hold;
	int err = held_check(command_call(command), "mail");

	if (err)
		return err;
	err = mail_admin_get_hold(command_call(command), &hold);
	if (err == CELL_UNIMPLEMENTED) /* a cell of an earlier release */
		return 0;
	if (err || !hold.is_held)
		return err;
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "the queue is held; first run: cell mail release");
}

int cmd_test(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct mail_address to;
	const struct mail_message message = {
		.n_to = 1,
		.to = &to,
		.subject = "A test from Cell",
		.text = "The command `cell mail test` has sent this mail.\n",
	};
	const struct mail_summary *summary;
	struct mail_query query = { 0 };
	struct mail_receipt receipt;
	struct mail_details details;
	int err = cell_mail_address_parse("to", command_arg(command, 0), cell_arena(call),
					  &to, &command->error);

	if (err)
		return err;
	err = hold_check(command) ?: mail_send(call, &message, &receipt);
	if (err)
		return err;
	query.id = receipt.id;
	err = attempt_wait(call, &query, &details);
	if (err)
		return err;
	summary = details.summary;
	if (summary->state != MAIL_STATE_SENT && summary->state != MAIL_STATE_MAILBOX) {
		/* The owner sees the failure here, so health need not keep it. */
		(void)mail_admin_drop(call, &query, &(struct mail_changed){ 0 });
		return command_fail(command, CELL_UNAVAILABLE, "the mail was not sent: %s",
				    *summary->error
					    ? summary->error
					    : "no answer in time; see: cell health mail");
	}
	if (command->is_json)
		return command_json(command, show_value(&mail_summary_type, summary, NULL));
	if (summary->state == MAIL_STATE_SENT)
		command_note(command, "the server has accepted the mail");
	else
		command_note(command, "no server is set, so the mail is in the mailbox");
	return 0;
}
