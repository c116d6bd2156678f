#include "template.h"

#include <cell/internal/text.h>

#define BLANKS  " \t"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

/* Returns the end of the tag at AT, or NULL if there is none. */
static const char *tag_read(const char *at, struct template_token *token)
{
	at = text_after(at, "{{");
	if (!at)
		return NULL;
	at += strspn(at, BLANKS);
	if (*at == '#')
		token->kind = TEMPLATE_SECTION;
	else if (*at == '^')
		token->kind = TEMPLATE_INVERTED;
	else if (*at == '/')
		token->kind = TEMPLATE_CLOSE;
	else
		token->kind = TEMPLATE_VALUE;
	if (token->kind != TEMPLATE_VALUE)
		at += 1 + strspn(at + 1, BLANKS);
	token->text = at;
	token->len = strspn(at, LETTERS);
	if (!token->len)
		return NULL;
	at += token->len;
	return text_after(at + strspn(at, BLANKS), "}}");
}

/* The same for a LINE that has only the tag of a section. */
static const char *lone_tag_read(const char *line, struct template_token *token)
{
	const char *end = tag_read(line + strspn(line, BLANKS), token);

	if (!end || token->kind == TEMPLATE_VALUE)
		return NULL;
	return text_after(end + strspn(end, BLANKS), "\n");
}

static const char *text_read(const char *at, struct template_token *token)
{
	token->kind = *at ? TEMPLATE_TEXT : TEMPLATE_END;
	token->text = at;
	if (starts_with(at, "\\{{")) {
		token->text++;
		at += 3;
	}
	while (*at && !starts_with(at, "{{") && !starts_with(at, "\\{{"))
		if (*at++ == '\n')
			break;
	token->len = (size_t)(at - token->text);
	return at;
}

int template_next(struct template_reader *reader, struct template_token *ret_token,
		  struct cell_error *err)
{
	const char *at = reader->text + reader->offset, *end = NULL;
	struct template_token token = { .line = reader->line };

	if (!reader->offset || at[-1] == '\n')
		end = lone_tag_read(at, &token);
	if (!end)
		end = starts_with(at, "{{") ? tag_read(at, &token) : text_read(at, &token);
	if (!end)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"write a placeholder as {{name}}, and two plain braces as \\{{");
	if (end > at && end[-1] == '\n')
		reader->line++;
	reader->offset = (size_t)(end - reader->text);
	*ret_token = token;
	return 0;
}
