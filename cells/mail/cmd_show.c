/* cell mail list and show. */
#include "cmd.h"
#include "state.h"

#include <cell/cell.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/show.h>

static const struct show rows = {
	.rows = "mails",
	.columns = { { .key = "id" },
		     { "created_us", "AGE", SHOW_AGE, .leaves = 2 },
		     { "program", .none = "(owner)", .leaves = 1 },
		     { .key = "state" },
		     { "to", .may_shrink = true },
		     { "subject", .may_shrink = true },
		     { "error", .style_if_set = OUT_BAD, .may_shrink = true } },
	.none = "there is no such mail",
};

static const char *date_print(char out[static TEXT_TIME_SIZE],
			      const struct mail_summary *summary)
{
	return time_print(out, cell_time_seconds(summary->created_us) * CELL_TIME_SECOND);
}

int cmd_list(struct command *command, const struct mail_query *query)
{
	struct mail_listing listing;
	char date[TEXT_TIME_SIZE];
	json_t *json;
	int err = mail_admin_list(command_call(command), query, &listing);

	if (err)
		return err;
	json = show_value(&mail_listing_type, &listing, NULL);
	for (size_t i = 0; i < listing.n_mails; i++)
		(void)json_object_set_new(json_array_get(json_object_get(json, "mails"), i),
					  "date",
					  json_string(date_print(date, &listing.mails[i])));
	err = show_json(command, json, &rows);
	if (listing.more && listing.n_mails && !command->is_json)
		command_note(command,
			     "there is older mail; `cell mail list` goes on with --after %s",
			     listing.mails[listing.n_mails - 1].id);
	return err;
}

static void addresses_print(const struct out *out, const char *field,
			    const struct mail_address *list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (*list[i].name)
			out_print(out, OUT_PLAIN, "%s: %s <%s>\n", field, list[i].name,
				  list[i].address);
		else
			out_print(out, OUT_PLAIN, "%s: %s\n", field, list[i].address);
}

static void summary_print(const struct out *out, const struct mail_summary *summary)
{
	char date[TEXT_TIME_SIZE];

	out_print(out, OUT_PLAIN, "Id: %s\nDate: %s\nState: %s\n", summary->id,
		  date_print(date, summary), state_name(summary->state));
	if (summary->attempts) {
		out_print(out, OUT_PLAIN, "Message-ID: %s\nAttempts: %u\n",
			  summary->message_id, summary->attempts);
		for (size_t i = 0; i < summary->n_recipients; i++) {
			const struct mail_recipient *it = &summary->recipients[i];

			out_print(out, OUT_PLAIN, "Recipient: %s: %s%s%s\n", it->address,
				  state_name(it->state), *it->reply ? ": " : "", it->reply);
		}
	}
	out_print(out, OUT_BOLD, "Subject: %s\n", summary->subject);
}

static void message_print(const struct out *out, const struct mail_message *message)
{
	const char *body = *message->text ? message->text : message->html;
	char size[OUT_NUMBER_SIZE];

	addresses_print(out, "From", message->sender, message->sender != NULL);
	addresses_print(out, "Reply-To", message->reply_to, message->reply_to != NULL);
	addresses_print(out, "To", message->to, message->n_to);
	addresses_print(out, "Cc", message->cc, message->n_cc);
	addresses_print(out, "Bcc", message->bcc, message->n_bcc);
	for (size_t i = 0; i < message->n_headers; i++)
		out_print(out, OUT_PLAIN, "%s: %s\n", message->headers[i].name,
			  message->headers[i].value);
	for (size_t i = 0; i < message->n_attachments; i++)
		out_print(out, OUT_PLAIN, "Attachment: %s (%s)\n",
			  message->attachments[i].name,
			  out_bytes(size, message->attachments[i].n_data));
	out_print(out, OUT_PLAIN, "\n%s", body);
	if (*body && body[strlen(body) - 1] != '\n')
		out_print(out, OUT_PLAIN, "\n");
}

static int content_print(struct command *command, const struct mail_details *details)
{
	if (details->n_raw) { /* it has no control characters */
		(void)fwrite(details->raw, 1, details->n_raw, command->out.file);
		return 0;
	}
	if (!details->message)
		return command_fail(command, CELL_NOT_FOUND,
				    "mail %s was sent, so its content is deleted",
				    details->summary->id);
	if (!*details->message->html)
		return command_fail(command, CELL_NOT_FOUND, "mail %s has no HTML",
				    details->summary->id);
	out_print(&command->out, OUT_PLAIN, "%s", details->message->html);
	return 0;
}

int cmd_show(struct command *command, const struct options *options,
	     const struct mail_query *query)
{
	struct mail_details details;
	int err;

	if (options->raw + options->html + command->is_json > 1)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give only one of --raw, --html and --json");
	err = mail_admin_show(command_call(command), query, &details);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&mail_details_type, &details,
							"summary message"));
	if (options->raw || options->html)
		return content_print(command, &details);
	summary_print(&command->out, details.summary);
	if (details.message)
		message_print(&command->out, details.message);
	return 0;
}
