#include "draft.h"

#include "check.h"

#include <cell/origin.h>
#include <cell/personal.h>
#include <cell/time.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

struct cell_mail_draft {
	struct cell_call *call;
	struct {
		size_t len;
		const char *text;
	} parts[DRAFT_PARTS];
	const char *of; /* NULL: it names no subject */
	char id[CELL_PERSONAL_SUBJECT_MAX + 1];
	int err;
};

struct cell_mail_draft *cell_mail_begin(struct cell_call *call)
{
	struct cell_mail_draft *draft = cell_arena_calloc(cell_arena(call), 1, sizeof *draft);

	if (draft)
		draft->call = call;
	return draft;
}

static void byte_put(struct cell_mail_draft *draft, int part, char byte)
{
	if (draft && !draft->err)
		draft->err = cell_append(draft->call, draft->parts[part].len,
					 draft->parts[part].text, byte);
}

void cell_mail_put(struct cell_mail_draft *draft, int part, const char *text)
{
	for (; *text; text++)
		byte_put(draft, part, *text);
}

void cell_mail_put_text(struct cell_mail_draft *draft, int part, const char *text, size_t max)
{
	static const char special[] = "&<>\"'";
	static const char *const entities[] = { "&amp;", "&lt;", "&gt;", "&quot;", "&#39;" };

	for (size_t i = 0; text && i < max && text[i]; i++) {
		const char *found = strchr(special, text[i]);

		if (found && part == DRAFT_HTML)
			cell_mail_put(draft, part, entities[found - special]);
		else
			byte_put(draft, part, text[i]);
	}
}

void cell_mail_put_number(struct cell_mail_draft *draft, int part, const char *format, ...)
{
	char text[32];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	cell_mail_put(draft, part, text);
}

void cell_mail_put_time(struct cell_mail_draft *draft, int part, int64_t at)
{
	const time_t seconds = cell_time_seconds(at);
	char text[32];
	struct tm utc;

	if (gmtime_r(&seconds, &utc) && strftime(text, sizeof text, "%F %R UTC", &utc))
		cell_mail_put(draft, part, text);
}

void cell_mail_about(struct cell_mail_draft *draft, const char *of, const char *format, ...)
{
	va_list args;

	if (!draft)
		return;
	draft->of = of;
	va_start(args, format);
	(void)vsnprintf(draft->id, sizeof draft->id, format, args);
	va_end(args);
}

void cell_mail_about_uuid(struct cell_mail_draft *draft, const char *of, const uint8_t *id)
{
	char text[37] = "", *at = text;

	for (size_t i = 0; i < 16 && !cell_bytes_are_zero(id, 16); i++)
		at += sprintf(at, "%s%02x", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "",
			      id[i]);
	cell_mail_about(draft, of, "%s", text);
}

static int about_set(struct cell_call *call, const struct cell_mail_draft *draft,
		     struct mail_message *message)
{
	if (!*draft->id)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "the mail is personal, but lacks the id of its %s",
				      draft->of);
	message->about = cell_arena_printf(cell_arena(call), "%s:%s", draft->of, draft->id);
	return message->about ? 0 : cell_refuse(call, -ENOMEM, "no memory for a mail");
}

static int recipient_prepend(struct cell_call *call, struct mail_message *message,
			     const char *to)
{
	struct mail_address *all =
		cell_arena_calloc(cell_arena(call), message->n_to + 1, sizeof *all);
	struct cell_error why;

	if (!all)
		return cell_refuse(call, -ENOMEM, "no memory for a mail");
	if (cell_mail_address_parse("to", to, cell_arena(call), all, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	for (size_t i = 0; i < message->n_to; i++)
		all[i + 1] = message->to[i];
	message->to = all;
	message->n_to++;
	return 0;
}

int cell_mail_end(struct cell_call *call, struct cell_mail_draft *draft, const char *to,
		  const struct mail_message *more)
{
	struct mail_message message = { 0 };

	for (int part = 0; part < DRAFT_PARTS; part++)
		byte_put(draft, part, '\0');
	if (!draft || draft->err)
		return cell_refuse(call, -ENOMEM, "no memory for a mail");
	if (more)
		message = *more;
	if (!message.subject || !*message.subject)
		message.subject = draft->parts[DRAFT_SUBJECT].text;
	if (!message.text || !*message.text)
		message.text = draft->parts[DRAFT_TEXT].text;
	if (!message.html || !*message.html)
		message.html = draft->parts[DRAFT_HTML].text;
	if (draft->of && about_set(call, draft, &message) < 0)
		return cell_error(call)->code;
	/* The address of a forgotten subject is empty. */
	if (message.about && to && !*to)
		to = NULL;
	if (to && recipient_prepend(call, &message, to) < 0)
		return cell_error(call)->code;
	return mail_submit(call, &message);
}
