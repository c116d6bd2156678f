#include "check.h"

#include <cell/codec.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

#define ALNUM "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

/* With these limits, no line of a header has more than the 998 bytes of RFC 5322. */
#define NAME_BYTES_MAX  255
#define FIELD_BYTES_MAX 76
#define VALUE_BYTES_MAX 900

#define LOCAL_BYTES_MAX 64
#define ITEMS_MAX       100 /* attachments, and headers */

#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static bool is_ascii(const char *text)
{
	for (; *text; text++)
		if (*text & 0x80)
			return false;
	return true;
}

static int text_check(const char *field, const char *text, size_t max, struct cell_error *err)
{
	const size_t len = text ? strlen(text) : 0;

	if (len > max)
		return invalid(err, "%s has %zu bytes, limit %zu", field, len, max);
	if (len && !cell_text_is_valid((const uint8_t *)text, len))
		return invalid(err, "%s is not UTF-8", field);
	return 0;
}

static int line_check(const char *field, const char *text, size_t max, struct cell_error *err)
{
	if (!text)
		return 0;
	if (strpbrk(text, "\r\n") || strstr(text, "\xc2\x85") || strstr(text, "\u2028") ||
	    strstr(text, "\u2029"))
		return invalid(err, "%s has a line break", field);
	for (const uint8_t *at = (const uint8_t *)text; *at; at++)
		if ((*at < ' ' && *at != '\t') || *at == 0x7f)
			return invalid(err, "%s has a control character", field);
	return text_check(field, text, max, err);
}

/* ---- addresses ---- */

/* The end of words of LETTERS, with one dot between each two. NULL if a word is empty. */
static const char *dotted_skip(const char *at, const char *letters)
{
	for (;;) {
		const size_t len = strspn(at, letters);

		if (!len)
			return NULL;
		if (at[len] != '.')
			return at + len;
		at += len + 1;
	}
}

bool mail_address_is_valid(const char *address)
{
	const char *at;

	if (!address || strlen(address) > MAIL_ADDRESS_MAX)
		return false;
	/* Some servers decode an encoded word, and then deliver to another address. */
	if (strstr(address, "=?"))
		return false;
	at = dotted_skip(address, ALNUM "!#$%&'*+-/=?^_`{|}~");
	if (!at || *at != '@' || at - address > LOCAL_BYTES_MAX)
		return false;
	at = dotted_skip(at + 1, ALNUM "-");
	return at && !*at;
}

int cell_mail_address_check(const char *field, const struct mail_address *address,
			    struct cell_error *err)
{
	const char *text = address->address ?: "";

	if (line_check("the address", text, MAIL_ADDRESS_MAX, err) < 0 ||
	    line_check("the name", address->name, NAME_BYTES_MAX, err) < 0)
		return cell_wrap(err, CELL_INVALID_ARGUMENT, "%s", field);
	if (!is_ascii(text))
		return invalid(err,
			       "%s: an address must be ASCII; give a domain in its xn-- form",
			       field);
	if (!mail_address_is_valid(text))
		return invalid(err, "%s: '%.80s' is not one address such as ada@example.org",
			       field, text);
	return 0;
}

/* NAME without its blanks and quotes. NULL if it looks like a further address. */
static const char *name_trim(char *name)
{
	size_t len;

	name += strspn(name, " ");
	len = strlen(name);
	while (len && name[len - 1] == ' ')
		name[--len] = '\0';
	if (len >= 2 && name[0] == '"' && strchr(name + 1, '"') == name + len - 1) {
		name[len - 1] = '\0';
		return name + 1;
	}
	return strchr(name, '@') ? NULL : name;
}

int cell_mail_address_parse(const char *field, const char *text, struct cell_arena *arena,
			    struct mail_address *ret_address, struct cell_error *err)
{
	char *copy = cell_arena_strdup(arena, text ?: ""), *open, *close;
	struct mail_address address = { .address = copy, .name = "" };

	if (!copy)
		return cell_fail(err, -ENOMEM, "no memory for an address");
	open = strrchr(copy, '<');
	close = open ? strchr(open, '>') : NULL;
	if (close && !close[1]) {
		*open = *close = '\0';
		address.address = open + 1;
		address.name = name_trim(copy);
		if (!address.name)
			return invalid(err, "%s has several addresses", field);
	}
	if (cell_mail_address_check(field, &address, err) < 0)
		return CELL_INVALID_ARGUMENT;
	*ret_address = address;
	return 0;
}

static int addresses_check(const struct mail_message *message, struct cell_error *err)
{
	const struct {
		const char *field;
		const struct mail_address *items;
		size_t n;
	} lists[] = {
		{ "to", message->to, message->n_to },
		{ "cc", message->cc, message->n_cc },
		{ "bcc", message->bcc, message->n_bcc },
		{ "sender", message->sender, message->sender != NULL },
		{ "reply_to", message->reply_to, message->reply_to != NULL },
	};
	const size_t n = message->n_to + message->n_cc + message->n_bcc;

	if (!n || n > MAIL_RECIPIENTS_MAX)
		return invalid(err, "a mail needs 1 to %d recipients, not %zu",
			       MAIL_RECIPIENTS_MAX, n);
	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
		for (size_t k = 0; k < lists[i].n; k++)
			if (cell_mail_address_check(lists[i].field, &lists[i].items[k], err) <
			    0)
				return CELL_INVALID_ARGUMENT;
	return 0;
}

/* ---- the rest ---- */

static bool type_is_valid(const char *type)
{
	const char *at = dotted_skip(type, ALNUM "-");

	if (!at || *at != '/' || !is_ascii(type))
		return false;
	at = dotted_skip(at + 1, ALNUM "-+_");
	return at && (!*at || *at == ';');
}

static int attachment_check(const struct mail_attachment *file, struct cell_error *err)
{
	const char *type = file->type ?: "", *id = file->content_id ?: "";

	if (!file->name || !*file->name)
		return invalid(err, "it has no name");
	if (line_check("the name", file->name, NAME_BYTES_MAX, err) < 0 ||
	    line_check("the type", type, NAME_BYTES_MAX, err) < 0)
		return CELL_INVALID_ARGUMENT;
	if (*type && !type_is_valid(type))
		return invalid(err, "the type must look like image/png");
	if (id[strspn(id, ALNUM "-_.@")] || strlen(id) > NAME_BYTES_MAX)
		return invalid(err, "content_id may have up to %d letters, digits and -_.@",
			       NAME_BYTES_MAX);
	return 0;
}

static int header_check(const struct mail_header *header, struct cell_error *err)
{
	static const char *const ours[] = { "From",
					    "To",
					    "Cc",
					    "Bcc",
					    "Reply-To",
					    "Subject",
					    "Date",
					    "Message-ID",
					    "MIME-Version",
					    "Content-Type",
					    "Content-Transfer-Encoding" };
	const char *name = header->name ?: "";
	const size_t len = strspn(name, ALNUM "-_");

	if (!len || name[len] || len > FIELD_BYTES_MAX)
		return invalid(err, "the name must look like List-Unsubscribe");
	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
		if (strcasecmp(name, ours[i]) == 0)
			return invalid(err, "the cell mail writes %s itself", ours[i]);
	if (!is_ascii(header->value ?: ""))
		return invalid(err, "%s must be ASCII", name);
	return line_check(name, header->value, VALUE_BYTES_MAX, err);
}

int cell_mail_check(const struct mail_message *message, struct cell_error *err)
{
	size_t size = strlen(message->text ?: "") + strlen(message->html ?: "");

	if (addresses_check(message, err) < 0 ||
	    line_check("the subject", message->subject, VALUE_BYTES_MAX, err) < 0 ||
	    text_check("the text", message->text, MAIL_BYTES_MAX, err) < 0 ||
	    text_check("the HTML", message->html, MAIL_BYTES_MAX, err) < 0)
		return CELL_INVALID_ARGUMENT;
	if (message->n_attachments > ITEMS_MAX || message->n_headers > ITEMS_MAX)
		return invalid(err, "a mail may have %d attachments, and as many headers",
			       ITEMS_MAX);
	for (size_t i = 0; i < message->n_headers; i++)
		if (header_check(&message->headers[i], err) < 0)
			return cell_wrap(err, CELL_INVALID_ARGUMENT, "header %zu", i + 1);
	for (size_t i = 0; i < message->n_attachments; i++) {
		if (attachment_check(&message->attachments[i], err) < 0)
			return cell_wrap(err, CELL_INVALID_ARGUMENT, "attachment %zu", i + 1);
		size += message->attachments[i].n_data;
	}
	if (size > MAIL_BYTES_MAX)
		return invalid(
			err, "the mail has %zu bytes, limit %d; send a link to a large file",
			size, MAIL_BYTES_MAX);
	return 0;
}
