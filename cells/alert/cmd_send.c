/* One attempt to reach a receiver. The cells mail and egress of this node make it. */
#include "cmd.h"
#include "notice.h"

#include "egress.cell.h"
#include "mail.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>

#define MAILTO        "mailto:"
#define ASK_MS        5000
#define MAIL_MS       60000
#define WEB_MS        20000
#define URL_BYTES_MAX 2000

const char *url_text(struct command *command, const char *url)
{
	return url_shown(url, cell_arena(command_call(command))) ?: "a receiver";
}

/* ---- mail ---- */

/* The mesh's SMTP server, encoded. Empty if mail goes to the mailbox. Needs a majority. */
static int smtp_find(struct command *command, struct cell_bytes *ret_smtp)
{
	struct cell_call *call = command_call(command);
	struct mail_server server;
	struct cell_bytes smtp = { 0 };
	const int err = mail_admin_get_server(cell_within_ms(call, ASK_MS), &server);

	if (err)
		return err;
	if (*server.url) {
		smtp = message_encode(cell_arena(call), &mail_server_type, &server);
		if (!smtp.at)
			return no_memory(cell_error_slot(call), "the SMTP server");
	}
	*ret_smtp = smtp;
	return 0;
}

static int smtp_lack(struct cell_call *call)
{
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the mesh has no SMTP server; set one: cell mail server smtp://HOST:587 --from ADDRESS");
}

static int address_check(struct command *command, const char *address)
{
	const struct mail_address to = { .address = address };
	const struct mail_message message = {
		.to = &to, .n_to = 1, .subject = "Alert", .text = "Alert"
	};
	struct cell_call *call = command_call(command);
	struct cell_bytes smtp;
	int err;

	if (strpbrk(address, "?,%"))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give one plain address, such as " MAILTO
				    "ops@example.org");
	err = mail_check(cell_within_ms(call, ASK_MS), &message) ?: smtp_find(command, &smtp);
	if (err)
		return err;
	return smtp.len ? 0 : smtp_lack(call);
}

static int mail_post(struct cell_call *call, const struct sender *sender, const char *address,
		     const struct alert_notice *notice)
{
	struct mail_server server;
	const struct mail_urgent mail = {
		.server = &server,
		.id = notice->id,
		.created_us = notice->time_us,
		.to = address,
		.subject = notice_subject(notice, cell_arena(call)),
		.text = notice_text(notice, sender->node, cell_arena(call)),
	};

	if (!sender->smtp.len)
		return smtp_lack(call);
	if (!mail.subject || !mail.text)
		return no_memory(cell_error_slot(call), "an alert");
	return message_decode(cell_arena(call), &mail_server_type, sender->smtp, &server,
			      cell_error_slot(call))
		       ?: mail_admin_send_now(cell_within_ms(call, MAIL_MS), &mail);
}

/* ---- the web ---- */

static bool is_web_url(struct command *command, const char *url)
{
	const char *host = text_after(url, "https://") ?: text_after(url, "http://");

	if (!host || strlen(url) > URL_BYTES_MAX)
		return false;
	for (const char *at = url; *at; at++)
		if (*at <= ' ' || *at > '~' || *at == '*')
			return false;
	return !host_rule_parse(&(struct host_rule){ 0 },
				command_text(command, "%.*s",
					     (int)(host + strcspn(host, "/?#") - url), url));
}

/* The message does not show the URL: it may have a password. */
int web_url_check(struct command *command, const char *url)
{
	if (!is_web_url(command, url))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"write the URL as https://HOST[:PORT][/PATH], without a login");
	return egress_list_callers(cell_within_ms(command_call(command), ASK_MS),
				   &(struct egress_callers){ 0 });
}

static int status_check(struct cell_call *call, const struct egress_reply *reply)
{
	if (reply->status / 100 == 2)
		return 0;
	return cell_refuse(call, CELL_UNAVAILABLE, "it answers with HTTP status %" PRIu32,
			   reply->status);
}

/* An upload follows no redirect. That could drop the body, and still end with 200. */
static int webhook_post(struct cell_call *call, const struct sender *sender, const char *url,
			const struct alert_notice *notice)
{
	const struct egress_header type = { "Content-Type", "application/json" };
	const char *body = notice_json(notice, sender->node, cell_arena(call));
	struct egress_upload_stream stream;
	struct egress_reply reply;

	if (!body)
		return no_memory(cell_error_slot(call), "an alert");
	stream = egress_upload_open(cell_within_ms(call, WEB_MS));
	/* The stream keeps an error for its end. */
	(void)egress_upload_send(&stream,
				 &(struct egress_request){ .method = "POST",
							   .url = url,
							   .headers = &type,
							   .n_headers = 1,
							   .upload_bytes = strlen(body) });
	(void)egress_upload_send(&stream,
				 &(struct egress_request){ .body = (const uint8_t *)body,
							   .n_body = strlen(body) });
	return egress_upload_close(&stream, &reply) ?: status_check(call, &reply);
}

int heartbeat_send(struct command *command, const char *url)
{
	struct cell_call *call = command_call(command);
	struct egress_reply reply;

	return egress_fetch(cell_within_ms(call, WEB_MS),
			    &(struct egress_request){ .url = url }, &reply)
		       ?: status_check(call, &reply);
}

/* ---- both ---- */

int receiver_check(struct command *command, const char *url)
{
	if (starts_with(url, MAILTO))
		return address_check(command, url + strlen(MAILTO));
	if (starts_with(url, "http"))
		return web_url_check(command, url);
	return command_fail(command, CELL_INVALID_ARGUMENT,
			    "write the receiver as " MAILTO
			    "ADDRESS, or as https://HOST/PATH");
}

struct sender sender_make(struct command *command, const struct alert_settings *settings,
			  const struct keepers *keepers)
{
	struct sender sender = {
		.node = keepers->own->node,
		.smtp = { .at = keepers->latest.smtp, .len = keepers->latest.n_smtp },
	};
	bool has_address = false;

	for (size_t i = 0; i < settings->n_receivers; i++)
		has_address |= starts_with(settings->receivers[i].url, MAILTO);
	/* If the tables fail, the last known server stays. */
	if (has_address && keepers_are_majority(keepers))
		(void)smtp_find(command, &sender.smtp);
	return sender;
}

int notice_send(struct command *command, const struct sender *sender, const char *url,
		const struct alert_notice *notice)
{
	if (starts_with(url, MAILTO))
		return mail_post(command_call(command), sender, url + strlen(MAILTO), notice);
	return webhook_post(command_call(command), sender, url, notice);
}

/* Note the RESULT of the attempt that has just ended. Returns whether it has failed. */
static bool result_add(struct command *command, json_t *results, const char *url, int result)
{
	struct cell_call *call = command_call(command);
	const char *failure =
		result ? line_make(cell_error(call)->text, cell_arena(call)) : "";

	(void)json_array_append_new(results,
				    json_pack("{s:s, s:b, s:s}", "url",
					      url_text(command, url), "sent", !result,
					      "failure", failure ?: "no memory"));
	return result;
}

static int test_send(struct command *command, const struct sender *sender,
		     const struct alert_settings *settings)
{
	static const struct show how = {
		.rows = "results",
		.columns = { { .key = "url" },
			     { .key = "sent" },
			     { "failure", .style_if_set = OUT_BAD } },
	};
	const struct alert_fault fault = { .name = "test",
					   .node = "",
					   .reason = "somebody has run `cell alert test`",
					   .remedy = "" };
	const struct alert_notice notice = { .id = id_make(command),
					     .time_us = cell_time_now(),
					     .faults = &fault,
					     .n_faults = 1 };
	json_t *results = json_array();
	size_t n_failed = 0;
	int err;

	for (size_t i = 0; i < settings->n_receivers; i++) {
		const char *url = settings->receivers[i].url;

		n_failed += result_add(command, results, url,
				       notice_send(command, sender, url, &notice));
	}
	if (*settings->heartbeat)
		n_failed += result_add(command, results, settings->heartbeat,
				       heartbeat_send(command, settings->heartbeat));
	err = show_json(command, json_pack("{s:o}", "results", results), &how);
	if (err || !n_failed)
		return err;
	return command_fail(command, CELL_UNAVAILABLE, "%zu did not get the test", n_failed);
}

int cmd_test(struct command *command)
{
	struct stored_settings stored;
	struct keepers keepers;
	struct sender sender;
	const int err = keepers_ask(command, &keepers) ?: settings_read(command, &stored);

	if (err)
		return err;
	if (stored.is_paused || (!stored.settings.n_receivers && !*stored.settings.heartbeat))
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "nobody gets alerts; run: cell alert add mailto:ADDRESS");
	sender = sender_make(command, &stored.settings, &keepers);
	return test_send(command, &sender, &stored.settings);
}
