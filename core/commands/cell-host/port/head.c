#include "head.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include <http_port.cell.h>

/* Names that end in '-' stand for all that begin so. */
static const char *const reserved[] = {
	/* These are about one connection. */
	"connection", "content-length", "expect", "host", "http2-settings", "keep-alive",
	"proxy-connection", "transfer-encoding", "upgrade",
	/* We set these. */
	"cell-user", "cell-user-", "forwarded", "x-forwarded-", "x-real-ip",
	/* Some servers take these from a proxy, as the path, the user or their own proxy. */
	"path-info", "proxy", "remote-user", "script-name", "x-original-url", "x-rewrite-url",
	NULL
};

/* CGI and its heirs give "cell_user" and "cell.user" the variable of "cell-user". */
static bool is_spelling_of(const char *name, const char *word)
{
	for (; *word; word++, name++) {
		if (*word == '-' ? !*name || isalnum((uint8_t)*name) : *name != *word)
			return false;
	}
	return !*name || word[-1] == '-';
}

static bool is_reserved(const struct exchange_header *header)
{
	if (strcmp(header->name, "te") == 0)
		return strcmp(header->value, "trailers") != 0;
	for (const char *const *word = reserved; *word; word++)
		if (**word == *header->name && is_spelling_of(header->name, *word))
			return true;
	return false;
}

static bool is_token(const char *text)
{
	return *text && !text[token_len(text)];
}

static bool field_is_valid(const struct exchange_header *field)
{
	for (const char *at = field->name; *at; at++)
		if (isupper((uint8_t)*at))
			return false;
	return is_token(field->name) && !strpbrk(field->value, "\r\n");
}

int head_copy_fields(struct buffer *out, struct cell_bytes fields, struct cell_error *err)
{
	struct exchange_header field;

	while (port_header_next(&fields, &field)) {
		if (!field_is_valid(&field))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "a header has an invalid name, or a line break");
		if (!is_reserved(&field))
			port_header_add(out, field.name, field.value);
	}
	if (fields.len)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the last header is cut short");
	return out->failed ? cell_fail(err, -ENOMEM, "no memory for headers") : 0;
}

/* Whether the LEN BYTES have neither a blank nor a control character. */
static bool is_word(const void *bytes, size_t len)
{
	for (const uint8_t *at = bytes; len; at++, len--)
		if (*at <= ' ' || *at == 0x7f)
			return false;
	return true;
}

int head_read(struct codec_head *ret_head, struct buffer *headers,
	      const struct http_port_piece *first, struct cell_arena *arena,
	      struct cell_error *err)
{
	struct codec_head head = { .method = first->method,
				   .host = "localhost",
				   .has_length = first->has_length,
				   .length = first->length,
				   .has_body = !first->is_last || first->n_body ||
					       first->n_trailers,
				   .wants_websocket = first->wants_websocket };
	int r;

	if (!is_token(first->method) || strcasecmp(first->method, "CONNECT") == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the method is invalid");
	if (!first->n_target || *first->target != '/' ||
	    !is_word(first->target, first->n_target))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the target is invalid");
	if (!is_word(first->host, first->n_host) ||
	    !is_word(first->client, strlen(first->client)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the host or the client is invalid");
	head.target = cell_arena_strndup(arena, (const char *)first->target, first->n_target);
	if (first->n_host)
		head.host =
			cell_arena_strndup(arena, (const char *)first->host, first->n_host);
	if (!head.target || !head.host)
		return cell_fail(err, -ENOMEM, "no memory for a request");
	r = head_copy_fields(headers,
			     (struct cell_bytes){ .at = first->headers,
						  .len = first->n_headers },
			     err);
	if (r < 0)
		return r;
	port_header_add(headers, "x-forwarded-for", first->client);
	port_header_add(headers, "x-forwarded-host", head.host);
	port_header_add(headers, "x-forwarded-proto", first->is_https ? "https" : "http");
	port_header_add(headers, "x-real-ip", first->client);
	*ret_head = head;
	return 0;
}

void head_add_escaped(struct buffer *headers, const char *name, const char *value)
{
	char escape[4];

	buffer_add(headers, name, strlen(name) + 1);
	for (const uint8_t *at = (const uint8_t *)value; *at; at++) {
		if (*at > ' ' && *at < 0x7f && *at != '%') {
			buffer_add(headers, at, 1);
			continue;
		}
		(void)snprintf(escape, sizeof escape, "%%%02X", *at);
		buffer_add(headers, escape, 3);
	}
	buffer_add(headers, "", 1);
}
