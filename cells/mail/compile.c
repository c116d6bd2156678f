/* From a template to C. The code reads `cell_values`, and writes to `cell_draft`. */
#include "macros.h"

#include <cell/decimal.h>
#include <cell/internal/guess.h>
#include <cell/internal/macro_exact.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#define DEPTH_MAX 8

/* A member, or one item of a list. */
struct value {
	struct cell_macro_member member;
	const char *code;
	const char *owner; /* the code before the names of its has_x and n_x */
};

/* The whole template, or an open section. */
struct scope {
	struct value value; /* its kind is 0 in an inverted section */
	const char *name;
	unsigned line;
};

struct compiler {
	struct source *source;
	struct cell_macro_work *work;
	struct cell_piece *piece;
	struct scope scopes[DEPTH_MAX + 1];
	int depth;
	unsigned line;
};

#define refuse(c, ...) source_refuse((c)->source, (c)->line, __VA_ARGS__)
#define put(c, format, ...)                                                                  \
	cell_piece_put((c)->piece, "%.*s" format, (c)->depth + 1,                            \
		       "\t\t\t\t\t\t\t\t\t" __VA_OPT__(, ) __VA_ARGS__)

/* ---- names ---- */

/* Find the member of OUTER that GUESS names. CELL_NOT_FOUND comes without a message. */
static int member_find(struct compiler *c, struct value outer, struct guess *guess,
		       struct value *ret_value)
{
	const struct macro_type *type = cell_macro_plain_type(c->work, outer.member.value);
	const bool is_pointer = outer.member.kind == CELL_MEMBER_POINTER;

	if (!is_pointer && outer.member.kind != CELL_MEMBER_STRUCT)
		return CELL_NOT_FOUND;
	for (size_t i = 0; i < type->n_members;) {
		struct value found;
		const int err = cell_macro_member(c->work, type, &i, &found.member);

		if (err)
			return err;
		guess_try(guess, found.member.at->name);
		if (strcmp(found.member.at->name, guess->word) != 0)
			continue;
		found.owner = cell_macro_printf(c->work, "%s%s", outer.code,
						is_pointer ? "->" : ".");
		found.code =
			cell_macro_printf(c->work, "%s%s", found.owner ?: "", guess->word);
		if (!found.owner || !found.code)
			return -ENOMEM;
		*ret_value = found;
		return 0;
	}
	return CELL_NOT_FOUND;
}

/* The same in the open sections, from the inside out. */
static int scopes_find(struct compiler *c, struct guess *guess, struct value *ret_value)
{
	int err = CELL_NOT_FOUND;

	for (int i = c->depth; err == CELL_NOT_FOUND && i >= 0; i--)
		err = member_find(c, c->scopes[i].value, guess, ret_value);
	return err;
}

static int value_find(struct compiler *c, const char *name, struct value *value)
{
	char *rest = cell_arena_strdup(cell_arena(cell_macro_call(c->work)), name);
	struct guess guess = { .word = strsep(&rest, ".") };
	int err;

	if (!guess.word)
		return -ENOMEM;
	if (strcmp(name, ".") == 0) {
		*value = c->scopes[c->depth].value;
		if (!c->depth || !value->member.kind)
			return refuse(c, "{{.}} must stand directly in a {{#section}}");
		return 0;
	}
	err = scopes_find(c, &guess, value);
	while (!err && rest) {
		if (value->member.is_repeated || value->member.has ||
		    value->member.kind == CELL_MEMBER_POINTER)
			return refuse(
				c,
				"'%s' is a list or may be absent; write {{#%s}}{{%s}}{{/%s}}",
				guess.word, guess.word, rest, guess.word);
		guess = (struct guess){ .word = strsep(&rest, ".") };
		err = member_find(c, *value, &guess, value);
	}
	if (err != CELL_NOT_FOUND)
		return err;
	err = refuse(c, "struct %s has no member '%s'", cell_macro_declaration(c->work)->name,
		     name);
	if (guess.best)
		cell_macro_note(c->work, "did you mean '%s'?", guess.best);
	return err;
}

/* ---- text and values ---- */

/* Other attributes write {name}. Here it would reach the recipient as it is. */
static int braces_check(struct compiler *c, const char *text)
{
	for (const char *at = text; (at = strchr(at, '{')); at += strspn(at, "{")) {
		const int len = (int)strcspn(at + 1, "{}");
		struct guess guess = { .word = cell_macro_printf(c->work, "%.*s", len,
								 at + 1) };

		if (!guess.word)
			return -ENOMEM;
		if (at[len + 1] == '}' && scopes_find(c, &guess, &(struct value){ 0 }) == 0)
			return refuse(c, "a placeholder has two braces: {{%s}}", guess.word);
	}
	return 0;
}

static int text_compile(struct compiler *c, const char *text)
{
	put(c, "cell_mail_put(cell_draft, %d, ", c->source->part);
	cell_piece_literal(c->piece, text);
	cell_piece_put(c->piece, ");\n");
	return braces_check(c, text);
}

static int print_compile(struct compiler *c, const char *name, const struct value *value)
{
	static const char *const formats[CELL_MEMBER_POINTER + 1] = {
		[CELL_MEMBER_INT32] = "\"%lld\", (long long)",
		[CELL_MEMBER_INT64] = "\"%lld\", (long long)",
		[CELL_MEMBER_UINT32] = "\"%llu\", (unsigned long long)",
		[CELL_MEMBER_UINT64] = "\"%llu\", (unsigned long long)",
		[CELL_MEMBER_FLOAT] = "\"%.7g\", (double)",
		[CELL_MEMBER_DOUBLE] = "\"%.15g\", ",
	};
	const enum cell_member_kind kind = value->member.kind;
	const int part = c->source->part;
	const char *code = value->code,
		   *exact = macro_exact_name(c->work, value->member.value);

	if (exact && !value->member.is_repeated && kind == CELL_MEMBER_STRUCT) {
		put(c,
		    "cell_mail_put_text(cell_draft, %d, %s_format(%s, (char[%d]){ 0 }), (size_t)-1);\n",
		    part, exact, code, CELL_DECIMAL_TEXT_SIZE);
		return 0;
	}
	if (value->member.is_repeated || kind == CELL_MEMBER_BOOL ||
	    kind == CELL_MEMBER_STRUCT || kind == CELL_MEMBER_POINTER)
		return refuse(c, "'%s' needs a section: {{#%s}}...{{/%s}}", name, name, name);
	if (kind == CELL_MEMBER_TEXT)
		put(c, "cell_mail_put_text(cell_draft, %d, %s, (size_t)-1);\n", part, code);
	else if (kind == CELL_MEMBER_CHARS)
		put(c, "cell_mail_put_text(cell_draft, %d, %s, sizeof %s);\n", part, code,
		    code);
	else if (!formats[kind])
		return refuse(c, "'%s' is neither a text, a number nor a time", name);
	else if (cell_macro_is_time(c->work, value->member.value))
		put(c, "cell_mail_put_time(cell_draft, %d, %s);\n", part, code);
	else
		put(c, "cell_mail_put_number(cell_draft, %d, %s%s);\n", part, formats[kind],
		    code);
	return 0;
}

static int value_compile(struct compiler *c, const char *name)
{
	struct value value;
	const int err = value_find(c, name, &value);

	if (err)
		return err;
	if (value.member.has)
		put(c, "if (%s%s)\n\t", value.owner, value.member.has->name);
	return print_compile(c, name, &value);
}

/* ---- sections ---- */

/* Code for the length of a list, or else for whether VALUE is set. NULL without memory. */
static const char *presence_of(struct compiler *c, const struct value *value)
{
	const struct cell_macro_member *member = &value->member;
	const struct macro_member *guard = member->count ?: member->has;

	if (guard)
		return cell_macro_printf(c->work, "%s%s", value->owner, guard->name);
	if (member->is_repeated)
		return cell_macro_printf(c->work, "%" PRIu64, member->length);
	switch (member->kind) {
	case CELL_MEMBER_TEXT:
		return cell_macro_printf(c->work, "%s && *%s", value->code, value->code);
	case CELL_MEMBER_CHARS: return cell_macro_printf(c->work, "*%s", value->code);
	case CELL_MEMBER_STRUCT:
	case CELL_MEMBER_BLOCK:
	case CELL_MEMBER_BYTES: return "1";
	default: return value->code;
	}
}

static int section_open(struct compiler *c, const char *name, bool is_inverted)
{
	struct scope scope = { .name = name, .line = c->line };
	struct value *value = &scope.value;
	const int i = c->depth, err = value_find(c, name, value);
	const char *presence;

	if (err)
		return err;
	if (c->depth == DEPTH_MAX)
		return refuse(c, "at most %d sections may be open", DEPTH_MAX);
	presence = presence_of(c, value);
	if (presence && value->member.has && value->member.kind == CELL_MEMBER_BOOL)
		presence = cell_macro_printf(c->work, "%s && %s", presence, value->code);
	if (!presence)
		return -ENOMEM;
	if (is_inverted) {
		put(c, "if (!(%s)) {\n", presence);
		value->member.kind = 0;
	} else if (value->member.is_repeated) {
		put(c, "for (size_t cell_%d = 0; cell_%d < %s; cell_%d++) {\n", i, i,
		    presence, i);
		value->code = cell_macro_printf(c->work, "%s[cell_%d]", value->code, i);
		if (!value->code)
			return -ENOMEM;
	} else {
		put(c, "if (%s) {\n", presence);
	}
	value->member.is_repeated = false;
	value->member.has = value->member.count = NULL;
	c->scopes[++c->depth] = scope;
	return 0;
}

static int section_close(struct compiler *c, const char *name)
{
	const struct scope *scope = &c->scopes[c->depth];

	if (!c->depth)
		return refuse(c, "{{/%s}} closes no section", name);
	if (strcmp(scope->name, name) != 0)
		return refuse(c, "the section of line %u needs {{/%s}} first", scope->line,
			      scope->name);
	c->depth--;
	put(c, "}\n");
	return 0;
}

static int token_compile(struct compiler *c, const struct template_token *token)
{
	const char *text = cell_macro_printf(c->work, "%.*s", (int)token->len, token->text);
	const struct scope *scope = &c->scopes[c->depth];

	if (!text)
		return -ENOMEM;
	c->line = token->line;
	switch (token->kind) {
	case TEMPLATE_TEXT: return text_compile(c, text);
	case TEMPLATE_VALUE: return value_compile(c, text);
	case TEMPLATE_SECTION:
	case TEMPLATE_INVERTED:
		return section_open(c, text, token->kind == TEMPLATE_INVERTED);
	case TEMPLATE_CLOSE: return section_close(c, text);
	case TEMPLATE_END: break;
	}
	if (c->depth)
		return source_refuse(c->source, scope->line, "this section lacks its {{/%s}}",
				     scope->name);
	return 0;
}

int source_compile(struct source *source, struct cell_piece *piece)
{
	struct compiler c = { .source = source, .work = source->work, .piece = piece };
	struct template_token token;
	struct cell_error why;
	int err;

	c.scopes[0].value = (struct value){
		.member = { .kind = CELL_MEMBER_POINTER,
			    .value = cell_macro_declaration(c.work)->type },
		.code = "cell_values",
	};
	do {
		if (template_next(&source->reader, &token, &why) < 0)
			return source_refuse(source, source->reader.line, "%s", why.text);
		err = token_compile(&c, &token);
	} while (!err && token.kind != TEMPLATE_END);
	return err;
}
