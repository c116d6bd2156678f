#include "cxx_handlers.h"

#include "../util/vector.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Reads the tokens of a declaration, without the directives between them. */
struct cursor {
	struct lexer lexer;
	struct token token;
	int depth; /* of parentheses and brackets, behind the token */
};

static bool cursor_next(struct cursor *cursor)
{
	struct token *token = &cursor->token;

	while (lex_next(&cursor->lexer, token) != TOKEN_END) {
		if (token->is_first && token_is(token, '#')) {
			cursor->lexer.in_directive = true;
			lex_skip_line(&cursor->lexer);
			continue;
		}
		cursor->depth += token_is(token, '(') || token_is(token, '[');
		cursor->depth -= token_is(token, ')') || token_is(token, ']');
		return true;
	}
	return false;
}

/* The semicolon of the declaration that has ATTRIBUTE; 0 if that has braces. */
static size_t semicolon_find(const char *text, size_t len, const struct attribute *attribute)
{
	struct cursor cursor = { 0 };

	if (attribute->is_bare || attribute->is_in_macro)
		return 0;
	lex_init(&cursor.lexer, text, len, attribute->after_start);
	while (cursor_next(&cursor)) {
		if (cursor.depth <= 0 && token_is(&cursor.token, '{'))
			return 0;
		if (token_is(&cursor.token, ';'))
			return cursor.token.start;
	}
	return 0;
}

static bool is_handler(const struct attribute *attribute)
{
	return strcmp(attribute->ns, "cell") == 0 && strcmp(attribute->name, "handler") == 0;
}

bool cxx_handler_has(const struct scan *scan, const char *text, size_t len,
		     const struct attribute *attribute)
{
	const size_t semicolon = semicolon_find(text, len, attribute);

	for (size_t i = 0; semicolon && i < scan->n_attributes; i++)
		if (is_handler(&scan->attributes[i]) &&
		    semicolon_find(text, len, &scan->attributes[i]) == semicolon)
			return true;
	return false;
}

bool cxx_headers_have(const char *list, const char *file)
{
	struct stat wanted, listed;

	if (!list || !file || stat(file, &wanted) < 0)
		return false;
	while (*list) {
		const size_t len = strcspn(list, ",");
		char path[PATH_MAX];

		(void)snprintf(path, sizeof path, "%.*s", (int)len, list);
		if (stat(path, &listed) == 0 && listed.st_dev == wanted.st_dev &&
		    listed.st_ino == wanted.st_ino)
			return true;
		list += len + (list[len] == ',');
	}
	return false;
}

/* ---- rewriting ---- */

struct rewriter {
	const struct unit *unit;
	char *blanked; /* a copy of its text */
	struct strbuf out;
	size_t n_copied;
	struct cell_arena *arena;
	struct diag *diag;
};

static void copy_until(struct rewriter *rewriter, size_t end)
{
	strbuf_add(&rewriter->out, rewriter->blanked + rewriter->n_copied,
		   end - rewriter->n_copied);
	rewriter->n_copied = end;
}

static void attributes_blank(struct rewriter *rewriter, size_t semicolon)
{
	const struct unit *unit = rewriter->unit;

	for (size_t i = 0; i < unit->scan.n_attributes; i++) {
		const struct attribute *attribute = &unit->scan.attributes[i];

		if (semicolon_find(unit->text, unit->len, attribute) != semicolon)
			continue;
		for (size_t at = attribute->start; at < attribute->end; at++)
			if (unit->text[at] != '\n')
				rewriter->blanked[at] = ' ';
	}
}

static bool is_attribute_word(const struct cursor *cursor, const struct token *token)
{
	return lex_is(&cursor->lexer, token, "CELL") ||
	       lex_is(&cursor->lexer, token, "__attribute__");
}

/* Move behind the '(' of the parameters. *RET_START is the declaration's first word. */
static const char *name_find(struct cursor *cursor, size_t *ret_start,
			     struct cell_arena *arena)
{
	struct token name = { 0 };

	*ret_start = 0;
	while (cursor_next(cursor) && !token_is(&cursor->token, ';')) {
		if (name.kind == TOKEN_IDENTIFIER && token_is(&cursor->token, '('))
			return lex_text(&cursor->lexer, &name, arena);
		name.kind = TOKEN_END;
		if (cursor->depth > 0 || cursor->token.kind != TOKEN_IDENTIFIER)
			continue;
		if (!*ret_start && !lex_is(&cursor->lexer, &cursor->token, "CELL"))
			*ret_start = cursor->token.start;
		if (!is_attribute_word(cursor, &cursor->token))
			name = cursor->token;
	}
	return NULL;
}

/* The new text has no line ends, so that messages name the header's lines. */
static int body_add(struct rewriter *rewriter, const struct attribute *handler,
		    size_t semicolon)
{
	struct strbuf types = writer_new(rewriter->arena),
		      names = writer_new(rewriter->arena);
	struct cursor cursor = { 0 };
	const char *name;
	size_t start;

	lex_init(&cursor.lexer, rewriter->unit->text, semicolon, handler->after_start);
	name = name_find(&cursor, &start, rewriter->arena);
	/* The attribute's own check refuses whatever is no function, or a second mention. */
	if (!name || start < rewriter->n_copied)
		return 0;
	for (struct token last = cursor.token; cursor.depth > 0 && cursor_next(&cursor);
	     last = cursor.token) {
		const char *comma = names.len ? ", " : "", *parameter;

		if (cursor.depth > 1 || (cursor.depth == 1 && !token_is(&cursor.token, ',')))
			continue;
		if (last.kind != TOKEN_IDENTIFIER) {
			diag_say(rewriter->diag, SEVERITY_ERROR, &handler->at, NULL,
				 "the prototype of the handler '%s' must name each parameter",
				 name);
			return -EINVAL;
		}
		parameter = lex_text(&cursor.lexer, &last, rewriter->arena);
		strbuf_put(&types, "%s__typeof__(%s)", comma, parameter);
		strbuf_put(&names, "%s%s", comma, parameter);
	}
	copy_until(rewriter, start);
	strbuf_put(&rewriter->out, "static ");
	copy_until(rewriter, semicolon);
	strbuf_put(
		&rewriter->out,
		" { extern int (*cell_cxx_handler_%s)(%s); return cell_cxx_handler_%s(%s); }",
		name, types.text, name, names.text);
	rewriter->n_copied++;
	return 0;
}

/* The value of the option that begins with START, or NULL. */
static const char *define_find(const char *const *defines, const char *start)
{
	for (; defines && *defines; defines++)
		if (starts_with(*defines, start))
			return *defines + strlen(start);
	return NULL;
}

int cxx_handlers_rewrite(struct unit *unit, const char *const *defines, const char *main_file,
			 struct cell_arena *arena, struct diag *diag)
{
	const char *headers = define_find(defines, "-D" CXX_HEADERS "=");
	const char *own = define_find(defines, "-D" CXX_OWN_HEADER "=");
	struct rewriter rewriter = { .unit = unit, .arena = arena, .diag = diag };

	if (!headers)
		return 0;
	rewriter.blanked = memory_copy(arena, unit->text, unit->len);
	rewriter.out = writer_new(arena);
	for (size_t i = 0; i < unit->scan.n_attributes; i++) {
		const struct attribute *attribute = &unit->scan.attributes[i];
		size_t semicolon;

		if (!is_handler(attribute) || !cxx_headers_have(headers, attribute->at.file))
			continue;
		semicolon = semicolon_find(unit->text, unit->len, attribute);
		if (!semicolon)
			continue;
		if (!cxx_headers_have(own, attribute->at.file))
			attributes_blank(&rewriter, semicolon);
		else if (body_add(&rewriter, attribute, semicolon) < 0)
			return -EINVAL;
	}
	copy_until(&rewriter, unit->len);
	unit->text = rewriter.out.text;
	unit->len = rewriter.out.len;
	return scan_text(&unit->scan, unit->text, unit->len, main_file, arena, diag);
}

int cxx_handlers_check_insertion(const struct unit *unit, const char *const *defines,
				 size_t at, struct diag *diag)
{
	if (!define_find(defines, "-D" CXX_OWN_HEADER "="))
		return 0;
	for (size_t i = 0; i < unit->n_declarations; i++) {
		const struct declaration *it = &unit->declarations[i];

		if (it->request.declaration->place != MACRO_PLACE_STRUCT || it->close != at)
			continue;
		diag_say(diag, SEVERITY_ERROR, &it->at, NULL,
			 "an attribute adds a member to struct %s, and C++ would not see it; "
			 "move the struct to a header that only C includes",
			 it->request.declaration->name);
		return -EINVAL;
	}
	return 0;
}
