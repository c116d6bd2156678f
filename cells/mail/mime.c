/*
 * libcurl's MIME functions encode neither headers nor file names, and they write only to a
 * connection. The mailbox needs the text, too.
 */
#include "mime.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/url.h>
#include <cell/time.h>
#include <sodium.h>
#include <string.h>
#include <time.h>

#define LINE_MAX_BYTES 76
#define BASE64_BYTES   57 /* fill one line */
#define WORD_BYTES     39 /* fit into one line with "Subject: ", as an encoded word */

static void base64_put(struct strbuf *out, const void *bytes, size_t len,
		       const char *line_end)
{
	char line[LINE_MAX_BYTES + 1];

	for (size_t at = 0; at < len; at += BASE64_BYTES) {
		const size_t n = len - at < BASE64_BYTES ? len - at : BASE64_BYTES;

		strbuf_put(out, "%s%s",
			   sodium_bin2base64(line, sizeof line, (const uint8_t *)bytes + at,
					     n, sodium_base64_VARIANT_ORIGINAL),
			   line_end);
	}
}

/* ---- headers ---- */

/* Whether a reader gets TEXT back without an encoding, also from within quotes. */
static bool is_plain(const char *text)
{
	for (const uint8_t *at = (const uint8_t *)text; *at; at++)
		if (*at < ' ' || *at > '~' || *at == '"' || *at == '\\' ||
		    (*at == ' ' && !at[1]))
			return false;
	return *text != ' ' && !strstr(text, "=?");
}

/* An encoded word of RFC 2047. */
static void word_put(struct strbuf *out, const char *text, size_t len)
{
	strbuf_put(out, " =?utf-8?B?");
	base64_put(out, text, len, "");
	strbuf_put(out, "?=");
}

static void subject_put(struct strbuf *out, const char *text)
{
	if (is_plain(text)) {
		strbuf_put(out, "Subject: %s\r\n", text);
		return;
	}
	strbuf_put(out, "Subject:");
	while (*text) {
		size_t len = strnlen(text, WORD_BYTES);

		while ((text[len] & 0xc0) == 0x80) /* a word has whole characters */
			len--;
		word_put(out, text, len);
		strbuf_put(out, "\r\n");
		text += len;
	}
}

/*
 * A name is one word, even beyond the 75 bytes of RFC 2047. Readers take long words, but some
 * put a space between two words of a name.
 */
static void addresses_put(struct strbuf *out, const char *field,
			  const struct mail_address *list, size_t n)
{
	if (n)
		strbuf_put(out, "%s:", field);
	for (size_t i = 0; i < n; i++) {
		if (!is_plain(list[i].name))
			word_put(out, list[i].name, strlen(list[i].name));
		else if (*list[i].name)
			strbuf_put(out, " \"%s\"", list[i].name);
		strbuf_put(out, " <%s>%s\r\n", list[i].address, i + 1 < n ? "," : "");
	}
}

static void headers_put(struct strbuf *out, const struct mail_message *message,
			const struct mail_summary *summary)
{
	const time_t seconds = cell_time_seconds(summary->created_us);
	char date[64] = "";
	struct tm utc;

	if (gmtime_r(&seconds, &utc))
		(void)strftime(date, sizeof date, "%a, %d %b %Y %T +0000", &utc);
	strbuf_put(out, "Date: %s\r\nMessage-ID: %s\r\n", date, summary->message_id);
	addresses_put(out, "From", message->sender, 1);
	addresses_put(out, "Reply-To", message->reply_to, message->reply_to != NULL);
	addresses_put(out, "To", message->to, message->n_to);
	if (!message->n_to)
		strbuf_put(out, "To: undisclosed-recipients:;\r\n");
	addresses_put(out, "Cc", message->cc, message->n_cc);
	subject_put(out, message->subject);
	for (size_t i = 0; i < message->n_headers; i++)
		strbuf_put(out, "%s: %s\r\n", message->headers[i].name,
			   message->headers[i].value);
	strbuf_put(out, "MIME-Version: 1.0\r\n");
}

/* ---- parts ---- */

static bool needs_quoting(const uint8_t *at)
{
	if (*at == ' ')
		return !at[1] || at[1] == '\r' || at[1] == '\n';
	return *at < ' ' || *at > '~' || *at == '=';
}

static void text_put(struct strbuf *out, const char *subtype, const char *text)
{
	size_t line_start;

	strbuf_put(out,
		   "Content-Type: text/%s; charset=utf-8\r\n"
		   "Content-Transfer-Encoding: quoted-printable\r\n\r\n",
		   subtype);
	line_start = out->len;
	for (const uint8_t *at = (const uint8_t *)text; *at; at++) {
		if (at[0] == '\r' && at[1] == '\n')
			continue;
		if (*at == '\n') {
			strbuf_put(out, "\r\n");
			line_start = out->len;
			continue;
		}
		if (out->len - line_start + strlen("=XX=") > LINE_MAX_BYTES) {
			strbuf_put(out, "=\r\n");
			line_start = out->len;
		}
		if (needs_quoting(at))
			strbuf_put(out, "=%02X", *at);
		else
			strbuf_add(out, (const char *)at, 1);
	}
	if (out->len > line_start)
		strbuf_put(out, "=\r\n");
}

/* RFC 2231 */
static void file_name_put(struct strbuf *out, const char *name)
{
	if (is_plain(name)) {
		strbuf_put(out, "filename=\"%s\"", name);
		return;
	}
	strbuf_put(out, "filename*=utf-8''");
	url_escape(out, name, "");
}

static bool is_inline(const struct mail_message *message, const struct mail_attachment *file)
{
	return *message->html && *file->content_id;
}

/* Neither encoding writes "=_", so no content has one of these boundaries. */
static void multipart_begin(struct strbuf *out, const char *subtype, const char *parameters)
{
	strbuf_put(out, "Content-Type: multipart/%s;%s boundary=\"=_%s\"\r\n\r\n--=_%s\r\n",
		   subtype, parameters, subtype, subtype);
}

static void multipart_next(struct strbuf *out, const char *subtype)
{
	strbuf_put(out, "\r\n--=_%s\r\n", subtype);
}

static void multipart_end(struct strbuf *out, const char *subtype)
{
	strbuf_put(out, "\r\n--=_%s--\r\n", subtype);
}

/* RFC 2045 forbids base64 for composite types, so such a file goes as plain bytes. */
static const char *type_of(const struct mail_attachment *file)
{
	if (!*file->type ||
	    strncasecmp(file->type, "multipart/", strlen("multipart/")) == 0 ||
	    strncasecmp(file->type, "message/", strlen("message/")) == 0)
		return "application/octet-stream";
	return file->type;
}

/* The rest of a multipart: the pictures of the HTML, or all other files. */
static void files_put(struct strbuf *out, const struct mail_message *message,
		      bool wants_inline)
{
	const char *subtype = wants_inline ? "related" : "mixed";

	for (size_t i = 0; i < message->n_attachments; i++) {
		const struct mail_attachment *file = &message->attachments[i];

		if (is_inline(message, file) != wants_inline)
			continue;
		multipart_next(out, subtype);
		strbuf_put(out, "Content-Type: %s\r\n", type_of(file));
		if (wants_inline)
			strbuf_put(out, "Content-ID: <%s>\r\n", file->content_id);
		strbuf_put(out, "Content-Disposition: %s;\r\n ",
			   wants_inline ? "inline" : "attachment");
		file_name_put(out, file->name);
		strbuf_put(out, "\r\nContent-Transfer-Encoding: base64\r\n\r\n");
		base64_put(out, file->data, file->n_data, "\r\n");
	}
	multipart_end(out, subtype);
}

static bool has_files(const struct mail_message *message, bool wants_inline)
{
	for (size_t i = 0; i < message->n_attachments; i++)
		if (is_inline(message, &message->attachments[i]) == wants_inline)
			return true;
	return false;
}

static void html_put(struct strbuf *out, const struct mail_message *message)
{
	if (!has_files(message, true)) {
		text_put(out, "html", message->html);
		return;
	}
	multipart_begin(out, "related", " type=\"text/html\";");
	text_put(out, "html", message->html);
	files_put(out, message, true);
}

static void body_put(struct strbuf *out, const struct mail_message *message)
{
	if (!*message->html) {
		text_put(out, "plain", message->text);
	} else if (!*message->text) {
		html_put(out, message);
	} else {
		multipart_begin(out, "alternative", "");
		text_put(out, "plain", message->text);
		multipart_next(out, "alternative");
		html_put(out, message);
		multipart_end(out, "alternative");
	}
}

const char *mime_write(const struct mail_message *message, const struct mail_summary *summary,
		       struct cell_arena *arena)
{
	struct strbuf out = strbuf_new(arena);

	headers_put(&out, message, summary);
	if (has_files(message, false)) {
		multipart_begin(&out, "mixed", "");
		body_put(&out, message);
		files_put(&out, message, false);
	} else {
		body_put(&out, message);
	}
	return strbuf_text(&out);
}
