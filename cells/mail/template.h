/* The parts of a template: text, {{value}}, {{#section}}, {{^section}} and {{/section}}.
 * Pure. */
#pragma once

#include <cell/error.h>
#include <stddef.h>

enum template_kind {
	TEMPLATE_END,
	TEMPLATE_TEXT, /* at most one line */
	TEMPLATE_VALUE,
	TEMPLATE_SECTION,
	TEMPLATE_INVERTED,
	TEMPLATE_CLOSE
};

struct template_token {
	enum template_kind kind;
	const char *text; /* of a tag: its name */
	size_t len;
	unsigned line;
};

struct template_reader {
	const char *text;
	size_t offset;
	unsigned line; /* at OFFSET */
};

/*
 * Read the next token. A line with only the tag of a section gives no text. Returns 0, or
 * CELL_INVALID_ARGUMENT for the reader's line.
 */
int template_next(struct template_reader *reader, struct template_token *ret_token,
		  struct cell_error *err);
