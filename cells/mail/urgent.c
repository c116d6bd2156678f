/* One attempt that needs no table. Its caller repeats it. */
#include "mailer.h"
#include "mime.h"
#include "smtp.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>
#include <cell/test_node.h>
#include <string.h>

#define ID_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

static int urgent_check(struct cell_call *call, const struct mail_urgent *in)
{
	if (cell_node_need_test(call) == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a test's node sends no mail");
	if (!in->server || !*in->id || in->id[strspn(in->id, ID_CHARACTERS)])
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"the mail needs a server, and an id of letters and digits");
	return smtp_server_check(in->server, cell_error_slot(call));
}

static int attempt_make(struct cell_call *call, const struct mail_urgent *in,
			const struct mail_message *message, const char *password)
{
	const char *sender = message->sender->address;
	const struct mail_recipient recipient = { .address = in->to,
						  .state = MAIL_STATE_WAITING };
	const struct mail_summary summary = {
		.id = in->id,
		.created_us = in->created_us,
		.message_id = cell_arena_printf(cell_arena(call), "<%s%s>", in->id,
						strchr(sender, '@')),
		.recipients = &recipient,
		.n_recipients = 1,
	};
	struct outcome *outcome = cell_arena_calloc(cell_arena(call), 1, sizeof *outcome);
	const struct reply *refusal;

	if (!outcome || !summary.message_id)
		return no_memory(cell_error_slot(call), "a mail");
	smtp_send(call,
		  &(struct smtp_request){
			  .server = in->server,
			  .password = password,
			  .sender = sender,
			  .summary = &summary,
			  .text = mime_write(message, &summary, cell_arena(call)) },
		  outcome);
	if (outcome->is_accepted)
		return 0;
	refusal = outcome->recipients->code >= 400 ? outcome->recipients : &outcome->failure;
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", refusal->text);
}

int urgent_send(struct cell_call *call, void *, const struct mail_urgent *in)
{
	const struct mail_address to = { .address = in->to };
	/* RFC 3834: no vacation reply answers it. */
	const struct mail_header automatic = { .name = "Auto-Submitted",
					       .value = "auto-generated" };
	struct mail_message message;
	const char *password;
	int err = owner_check(call) ?: urgent_check(call, in);

	if (err)
		return err;
	err = message_copy(cell_arena(call), &mail_message_type,
			   &(struct mail_message){ .sender = in->server->sender,
						   .to = &to,
						   .n_to = 1,
						   .subject = in->subject,
						   .text = in->text,
						   .headers = &automatic,
						   .n_headers = 1 },
			   &message, cell_error_slot(call));
	if (err)
		return err;
	err = cell_mail_check(&message, cell_error_slot(call))
		      ?: delivery_password(call, in->server, &password);
	return err ?: attempt_make(call, in, &message, password);
}
