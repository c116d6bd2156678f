#include "text.h"

#include "../../runtime/provider/macro_work.h"

#include <cell/cell.h>
#include <stdarg.h>
#include <string.h>

static struct strbuf *buf_of(struct text *text)
{
	text->buf.arena = cell_arena(cell_macro_call(text->work));
	return &text->buf;
}

void text_add(struct text *text, const char *bytes)
{
	strbuf_add(buf_of(text), bytes, strlen(bytes));
	text->work->is_out_of_memory |= text->buf.failed;
}

void text_put(struct text *text, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	strbuf_vput(buf_of(text), format, args);
	va_end(args);
	text->work->is_out_of_memory |= text->buf.failed;
}

static const char *word_value(const char *const *words, const char *name, size_t len)
{
	for (; words[0]; words += 2)
		if (strlen(words[0]) == len && memcmp(words[0], name, len) == 0)
			return words[1];
	return NULL;
}

void text_template(struct text *text, const char *format, const char *const *words)
{
	while (*format) {
		size_t plain = strcspn(format, "$");
		const char *name = format + plain + 1, *value;
		size_t len;

		text_put(text, "%.*s", (int)plain, format);
		if (!format[plain])
			return;
		len = strcspn(name, "$");
		value = word_value(words, name, len);
		cell_assert(name[len] == '$' && value);
		text_add(text, value);
		format = name + len + 1;
	}
}

void text_literal(struct text *text, const char *value)
{
	text_add(text, "\"");
	for (; *value; value++) {
		unsigned char c = (unsigned char)*value;

		/* "??" would begin a trigraph, and '$' is for the names of wrappers. */
		if (c == '"' || c == '\\')
			text_put(text, "\\%c", c);
		else if (c == '?' || c == '$' || c < ' ' || c == 0x7f)
			text_put(text, "\\%03o", c);
		else
			text_put(text, "%c", c);
	}
	text_add(text, "\"");
}

void text_piece(const struct text *text, const struct macro_attribute *mine,
		enum macro_anchor anchor, enum macro_piece_kind kind)
{
	if (text->buf.len)
		cell_piece_put(cell_piece(text->work, mine, anchor, kind), "%s",
			       text->buf.text);
}
