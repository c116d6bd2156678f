#include "multipart.h"

#include <stdio.h>
#include <strings.h>

/*
 * Copy the parameter NAME of a header's VALUE to OUT. Returns 1, 0 if there is none, or -1 if
 * the header is broken or the value too long.
 */
static int parameter_get(const char *value, const char *name, char *out, size_t size)
{
	for (const char *at = strchr(value, ';'); at; at = strchr(at, ';')) {
		size_t n, len = 0;
		bool is_wanted, is_quoted;

		at += 1 + strspn(at + 1, " \t");
		n = strcspn(at, "=;");
		is_wanted = n == strlen(name) && strncasecmp(at, name, n) == 0;
		at += n + (at[n] == '=');
		is_quoted = *at == '"';
		for (at += is_quoted; *at && !strchr(is_quoted ? "\"" : "; \t", *at); at++) {
			/* Browsers leave a backslash as it is; other clients escape with it.
			 */
			at += is_quoted && at[0] == '\\' &&
			      (at[1] == '\\' || (at[1] == '"' && at[2] && at[2] != ';'));
			if (is_wanted && len + 1 == size)
				return -1;
			if (is_wanted)
				out[len++] = *at;
		}
		if (is_quoted && !*at)
			return -1;
		out[len] = '\0';
		if (is_wanted)
			return 1;
	}
	return 0;
}

bool multipart_init(struct multipart *m, const char *type)
{
	*m = (struct multipart){ .delimiter = "\r\n--" };
	if (parameter_get(type, "boundary", m->delimiter + 4, sizeof m->delimiter - 4) < 1)
		return false;
	m->delimiter_len = strlen(m->delimiter);
	return m->delimiter_len > 4;
}

static void skip(struct cell_bytes *bytes, size_t n)
{
	bytes->at += n;
	bytes->len -= n;
}

/* The headers in LINES, which it cuts up. */
static bool headers_read(struct multipart *m, char *lines)
{
	char *line, *rest;

	m->name[0] = m->filename[0] = m->type[0] = '\0';
	for (line = strtok_r(lines, "\r\n", &rest); line;
	     line = strtok_r(NULL, "\r\n", &rest)) {
		int r;

		if (strncasecmp(line, "content-type:", 13) == 0)
			(void)snprintf(m->type, sizeof m->type, "%s",
				       line + 13 + strspn(line + 13, " \t"));
		if (strncasecmp(line, "content-disposition:", 20) != 0)
			continue;
		r = parameter_get(line, "filename", m->filename, sizeof m->filename);
		if (r < 0 || parameter_get(line, "name", m->name, sizeof m->name) < 1)
			return false;
		m->is_file = r;
		/* So browsers and curl write a quote. */
		for (char *at = m->filename; (at = strstr(at, "%22")); *at = '"')
			memmove(at + 1, at + 3, strlen(at + 3) + 1);
	}
	return m->name[0];
}

/* A delimiter is followed by "--", or by the headers of a part. */
static enum multipart_event head_read(struct multipart *m, struct cell_bytes *bytes)
{
	char head[MULTIPART_HEAD_MAX];
	size_t len = bytes->len < sizeof head ? bytes->len : sizeof head;
	const uint8_t *end = memmem(bytes->at, len, "\r\n\r\n", 4);

	if (len >= 2 && memcmp(bytes->at, "--", 2) == 0)
		return MULTIPART_END;
	if (!end)
		return len < sizeof head ? MULTIPART_MORE : MULTIPART_BROKEN;
	len = (size_t)(end - bytes->at);
	memcpy(head, bytes->at, len);
	head[len] = '\0';
	if (strlen(head) != len || head[strspn(head, " \t")] != '\r' ||
	    !headers_read(m, head))
		return MULTIPART_BROKEN;
	skip(bytes, len + 4);
	m->state = AT_CONTENT;
	m->wants_whole = false;
	return MULTIPART_PART;
}

/* Take what is before the next delimiter, or what cannot be the start of one. */
static enum multipart_event content_read(struct multipart *m, struct cell_bytes *bytes,
					 struct cell_bytes *ret_piece)
{
	const uint8_t *end = memmem(bytes->at, bytes->len, m->delimiter, m->delimiter_len);
	size_t len = end ? (size_t)(end - bytes->at) : bytes->len - m->delimiter_len;

	if (!end && (m->wants_whole || bytes->len <= m->delimiter_len))
		return MULTIPART_MORE;
	*ret_piece = (struct cell_bytes){ .at = bytes->at, .len = len };
	skip(bytes, end ? len + m->delimiter_len : len);
	m->is_first = m->state == AT_CONTENT;
	m->state = end ? AT_HEAD : m->state == IN_PREAMBLE ? IN_PREAMBLE : IN_CONTENT;
	return MULTIPART_PIECE;
}

enum multipart_event multipart_next(struct multipart *m, struct cell_bytes *bytes,
				    struct cell_bytes *ret_piece)
{
	/* The first delimiter needs no line end before it. */
	if (m->state == AT_START) {
		size_t len = m->delimiter_len - 2;

		if (bytes->len < len)
			return MULTIPART_MORE;
		m->state =
			memcmp(bytes->at, m->delimiter + 2, len) == 0 ? AT_HEAD : IN_PREAMBLE;
		skip(bytes, m->state == AT_HEAD ? len : 0);
	}
	while (m->state == IN_PREAMBLE)
		if (content_read(m, bytes, ret_piece) == MULTIPART_MORE)
			return MULTIPART_MORE;
	return m->state == AT_HEAD ? head_read(m, bytes) : content_read(m, bytes, ret_piece);
}
