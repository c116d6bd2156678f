/* The user's text and bytes, as Rust comments and literals. */
#include "rust.h"

#include <string.h>

#define BLOB_WIDTH 88

/* rustc refuses the characters that change the direction of text, also in comments. */
static const char *escape_direction(const char *text)
{
	static const unsigned marks[] = { 0x202a, 0x202b, 0x202c, 0x202d, 0x202e,
					  0x2066, 0x2067, 0x2068, 0x2069 };

	for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
		const char utf8[] = { '\xe2', (char)(0x80 | (marks[i] >> 6 & 0x3f)),
				      (char)(0x80 | (marks[i] & 0x3f)), '\0' };

		if (strstr(text, utf8))
			text = code_replace(text, utf8, gen_printf("\\u{%x}", marks[i]));
	}
	return text;
}

/* Whether Markdown could take LINE for a part of a list, heading, table or code block. */
static bool line_has_layout(const char *line)
{
	size_t digits = strspn(line, "0123456789");

	if (digits > 0)
		return line[digits] == '.' || line[digits] == ')';
	return strspn(line, " -+*#>=|:!") > 0;
}

static bool has_layout(const char *paragraph)
{
	for (const char *at = paragraph; *at; at++)
		if ((at == paragraph || at[-1] == '\n') && line_has_layout(at))
			return true;
	return strstr(paragraph, "``") != NULL;
}

static const char *fenced(const char *paragraph)
{
	size_t len = 3;
	char *fence;

	for (size_t i = 0, run = 0; paragraph[i]; i++) {
		run = paragraph[i] == '`' ? run + 1 : 0;
		if (run == len)
			len++;
	}
	fence = memset(gen_take(len + 1), '`', len);
	return gen_printf("%stext\n%s\n%s", fence, paragraph, fence);
}

/* Escape Markdown's marks. A `code span` stays one. */
static const char *escaped_prose(const char *paragraph)
{
	char *text = gen_take(2 * strlen(paragraph) + 1), *out = text;
	bool is_code = false;

	for (const char *at = paragraph; *at; at++) {
		bool starts_word = at == paragraph || strchr(" \n_(", at[-1]);

		if (*at == '`' && (is_code || strchr(at + 1, '`')))
			is_code = !is_code;
		else if (!is_code &&
			 (strchr("\\`*[]<&~", *at) || (*at == '_' && starts_word)))
			*out++ = '\\';
		*out++ = *at;
	}
	return text;
}

void rust_comment(struct code *code, const char *mark, const char *doc)
{
	for (doc = escape_direction(doc); *doc;) {
		const char *end = strstr(doc, "\n\n");
		size_t len = end ? (size_t)(end - doc) : strlen(doc);
		const char *text = gen_printf("%.*s", (int)len, doc);

		code_comment(code, mark,
			     has_layout(text) ? fenced(text) : escaped_prose(text));
		doc += len + strspn(doc + len, "\n");
		if (*doc)
			code_line(code, "%s", mark);
	}
}

void rust_doc(struct code *code, const char *doc, bool is_deprecated)
{
	rust_comment(code, "///", doc);
	if (is_deprecated)
		code_line(code, "#[deprecated]");
}

const char *rust_quote(const char *text)
{
	return escape_direction(code_quote(text));
}

/* Write BYTE for a byte string, in at most four characters. Returns the new end. */
static char *put_byte(char *out, uint8_t byte)
{
	static const char hex[] = "0123456789abcdef";

	if (byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\') {
		*out++ = (char)byte;
		return out;
	}
	out = stpcpy(out, "\\x");
	*out++ = hex[byte >> 4];
	*out++ = hex[byte & 15];
	return out;
}

const char *rust_quote_bytes(const char *escaped)
{
	char *text = gen_take(4 * strlen(escaped) + 1), *out = text;

	while (*escaped) {
		unsigned byte;

		escaped = gen_byte_read(escaped, &byte);
		out = put_byte(out, (uint8_t)byte);
	}
	return gen_printf("b\"%s\"", text);
}

void rust_blob(struct code *code, const char *name, struct blob blob)
{
	code_open(code, "const %s: &[u8] = b\"\\", name);
	for (size_t i = 0; i < blob.len;) {
		char line[BLOB_WIDTH + 4] = "", *out = line;

		/* Rust skips the blanks at the start of a continued line. */
		if (blob.bytes[i] == ' ') {
			out = stpcpy(out, "\\x20");
			i++;
		}
		while (i < blob.len && out < line + BLOB_WIDTH)
			out = put_byte(out, blob.bytes[i++]);
		code_line(code, "%s\\", line);
	}
	code_close(code, "\";");
}
