/*
 * mail.proto has no marks of personal data, because most mail names no subject. These plans
 * stand in for them.
 */
#include "privacy.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/personal_message.h>
#include <cell/personal.h>

#define TEXT(field, at)        { .name = field, .number = at, .type = FIELD_STRING }
#define INNER(field, at, plan) { .name = field, .number = at, .inner = &(plan) }
#define FIELDS(list)           .fields = (list), .n_fields = sizeof(list) / sizeof *(list)

static const struct personal_field address_fields[] = { TEXT("address", 1), TEXT("name", 2) };
static const struct cell_personal_plan address = { .name = "Address",
						   FIELDS(address_fields) };

static const struct personal_field attachment_fields[] = {
	TEXT("name", 1),
	{ .name = "data", .number = 3, .type = FIELD_BYTES },
};
static const struct cell_personal_plan attachment = { .name = "Attachment",
						      FIELDS(attachment_fields) };

static const struct personal_field header_fields[] = { TEXT("value", 2) };
static const struct cell_personal_plan header = { .name = "Header", FIELDS(header_fields) };

static const struct personal_field message_fields[] = {
	INNER("sender", 1, address),
	INNER("to", 2, address),
	INNER("cc", 3, address),
	INNER("bcc", 4, address),
	INNER("reply_to", 5, address),
	TEXT("subject", 6),
	TEXT("text", 7),
	TEXT("html", 8),
	INNER("attachments", 9, attachment),
	INNER("headers", 10, header),
};
static const struct cell_personal_plan message_plan = { .name = "Message",
							FIELDS(message_fields),
							.id = TEXT("about", 11) };

static const struct personal_field recipient_fields[] = { TEXT("address", 1),
							  TEXT("reply", 3) };
static const struct cell_personal_plan recipient = { .name = "Recipient",
						     FIELDS(recipient_fields) };

static const struct personal_field summary_fields[] = {
	TEXT("to", 5),
	TEXT("subject", 6),
	INNER("recipients", 7, recipient),
	TEXT("preview", 12),
};
static const struct cell_personal_plan summary_plan = { .name = "Summary",
							FIELDS(summary_fields),
							.id = TEXT("about", 13) };

static int seal(struct cell_call *call, const struct cell_personal_plan *plan,
		const char *about, struct cell_bytes *bytes)
{
	if (!bytes->at)
		return no_memory(cell_error_slot(call), "a mail");
	if (!*about)
		return 0;
	return cell_personal_seal_message(call, plan, CELL_PERSONAL_SEAL, bytes);
}

int privacy_seal_message(struct cell_call *call, const struct mail_message *message,
			 struct cell_bytes *ret_bytes)
{
	*ret_bytes = message_encode(cell_arena(call), &mail_message_type, message);
	return seal(call, &message_plan, message->about, ret_bytes);
}

int privacy_seal_summary(struct cell_call *call, const struct mail_summary *summary,
			 struct cell_bytes *ret_bytes)
{
	*ret_bytes = message_encode(cell_arena(call), &mail_summary_type, summary);
	return seal(call, &summary_plan, summary->about, ret_bytes);
}

int privacy_receive(struct cell_call *call, struct mail_message *message,
		    bool *ret_is_forgotten)
{
	const struct cell_bytes sealed = { .at = message->sealed, .len = message->n_sealed };
	struct cell_bytes bytes = { .at = (const uint8_t *)"" };
	int err;

	*ret_is_forgotten = false;
	if (!*message->about)
		return 0;
	/* Only an attempt to seal tells whether the subject is forgotten. */
	err = cell_personal_seal(call, message->about, 0, bytes, &bytes);
	*ret_is_forgotten = err == CELL_FAILED_PRECONDITION;
	if (*ret_is_forgotten)
		return 0;
	if (err || !sealed.len)
		return err;
	err = cell_personal_open(call, sealed, &bytes);
	*ret_is_forgotten = !err && !bytes.at;
	if (err || !bytes.at)
		return err;
	return message_decode(cell_arena(call), &mail_message_type, bytes, message,
			      cell_error_slot(call));
}
