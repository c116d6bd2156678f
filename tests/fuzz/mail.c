/* The input as a template, as a server's replies, and as the texts of a message. */
#include "mail/mime.h"
#include "mail/outcome.h"
#include "mail/template.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void template_read(const char *text)
{
	struct template_reader reader = { .text = text, .line = 1 };
	struct template_token token;

	while (template_next(&reader, &token, NULL) == 0 && token.kind != TEMPLATE_END)
		cell_assert(token.len && token.text + token.len <= text + reader.offset);
}

static void replies_read(const char *bytes, size_t size)
{
	struct outcome outcome = { 0 };

	for (size_t at = 0; at < size; at++) {
		outcome_note_command(&outcome, bytes + at, size - at);
		outcome_note_reply(&outcome, bytes + at, size - at);
	}
	cell_assert(outcome.n_recipients <= MAIL_RECIPIENTS_MAX);
	cell_assert(!strpbrk(outcome.failure.text, "\r\n\033"));
}

/* A message that passes the check becomes short lines of ASCII. */
static void message_write(const char *text, struct cell_arena *arena)
{
	struct mail_address to = { .address = "a@example.org", .name = text };
	const struct mail_attachment file = { .name = text, .type = "", .content_id = "" };
	const struct mail_message message = { .sender = &to,
					      .n_to = 1,
					      .to = &to,
					      .subject = text,
					      .text = text,
					      .html = text,
					      .n_attachments = 1,
					      .attachments = &file };
	struct cell_error err;
	const char *at;

	(void)cell_mail_address_parse("to", text, arena, &to, &err);
	if (cell_mail_check(&message, &err) < 0)
		return;
	at = mime_write(&message, &(struct mail_summary){ .message_id = "<a@b>" }, arena);
	for (const char *end; *at; at = end + 2) {
		end = strstr(at, "\r\n");
		cell_assert(end && end - at <= 998);
		for (; at < end; at++)
			cell_assert(*at >= ' ' && *at <= '~');
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	const char *text;

	cell_arena_init(&arena, 0);
	text = cell_arena_strndup(&arena, size ? (const char *)data : "", size);
	cell_assert(text);
	template_read(text);
	replies_read((const char *)data, size);
	message_write(text, &arena);
	return 0;
}
