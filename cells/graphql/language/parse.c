/*
 * Recursive descent. A failure sticks in the lexer and ends all loops, so only gql_parse()
 * checks for it. A function here returns NULL for a node only after a failure.
 */
#include "document.h"
#include "lexer.h"
#include "limit.h"

#include <string.h>

struct parser {
	struct gql_lexer lexer;
	unsigned nesting;
	bool is_constant; /* values may have no variables */
};

/* Add NODE at the TAIL of a list. */
#define append(tail, node)                                                                   \
	do {                                                                                 \
		*(tail) = (node);                                                            \
		if (*(tail))                                                                 \
			(tail) = &(*(tail))->next;                                           \
	} while (0)

/* ---- tokens ---- */

static struct gql_location here(const struct parser *p)
{
	return p->lexer.token.location;
}

static bool is_at(const struct parser *p, int kind)
{
	return p->lexer.token.kind == kind;
}

static bool is_at_word(const struct parser *p, const char *word)
{
	return is_at(p, GQL_TOKEN_NAME) && strcmp(p->lexer.token.text, word) == 0;
}

static bool skip(struct parser *p, int kind)
{
	if (!is_at(p, kind))
		return false;
	gql_lexer_next(&p->lexer);
	return true;
}

static bool skip_word(struct parser *p, const char *word)
{
	return is_at_word(p, word) && skip(p, GQL_TOKEN_NAME);
}

static void fail_expected(struct parser *p, const char *what)
{
	struct gql_lexer *lexer = &p->lexer;

	if (is_at(p, GQL_TOKEN_END))
		gql_syntax_error(lexer, here(p), "expected %s, but the text ends.", what);
	else if (is_at(p, GQL_TOKEN_STRING))
		gql_syntax_error(lexer, here(p), "expected %s, not a string.", what);
	else
		gql_syntax_error(lexer, here(p), "expected %s, not \"%.*s\".", what,
				 (int)(lexer->at - lexer->token.start), lexer->token.start);
}

static void expect(struct parser *p, char punctuator)
{
	const char quoted[] = { '"', punctuator, '"', '\0' };

	if (!skip(p, punctuator))
		fail_expected(p, quoted);
}

static const char *parse_name(struct parser *p)
{
	const char *name = p->lexer.token.text;

	if (!skip(p, GQL_TOKEN_NAME))
		fail_expected(p, "a name");
	return name;
}

static void bracket_open(struct parser *p, char bracket)
{
	if (++p->nesting > GQL_NESTING_MAX)
		gql_lexer_fail(&p->lexer, CELL_RESOURCE_EXHAUSTED, here(p),
			       "The depth of brackets passes the limit of %d.",
			       GQL_NESTING_MAX);
	expect(p, bracket);
}

/* Whether a list ends here, by its BRACKET or by a failure. */
static bool bracket_close(struct parser *p, char bracket)
{
	if (!is_at(p, bracket) && !is_at(p, GQL_TOKEN_END))
		return false;
	expect(p, bracket);
	p->nesting--;
	return true;
}

/* ---- values and types ---- */

static struct gql_value *parse_value(struct parser *p);

static struct gql_value *parse_named_value(struct parser *p)
{
	struct gql_location location = here(p);
	const char *name = parse_name(p);
	struct gql_value *value;

	expect(p, ':');
	value = parse_value(p);
	if (!value)
		return NULL;
	value->name = name;
	value->name_location = location;
	return value;
}

static void parse_scalar(struct parser *p, struct gql_value *value)
{
	value->text = p->lexer.token.text;
	value->len = p->lexer.token.len;
	value->boolean = is_at_word(p, "true");
	if (skip(p, GQL_TOKEN_INT))
		value->kind = GQL_VALUE_INT;
	else if (skip(p, GQL_TOKEN_FLOAT))
		value->kind = GQL_VALUE_FLOAT;
	else if (skip(p, GQL_TOKEN_STRING))
		value->kind = GQL_VALUE_STRING;
	else if (skip_word(p, "true") || skip_word(p, "false"))
		value->kind = GQL_VALUE_BOOLEAN;
	else if (skip_word(p, "null"))
		value->kind = GQL_VALUE_NULL;
	else if (skip(p, GQL_TOKEN_NAME))
		value->kind = GQL_VALUE_ENUM;
	else
		fail_expected(p, p->is_constant ? "a constant" : "a value");
}

static struct gql_value *parse_value(struct parser *p)
{
	struct gql_value *value = gql_lexer_alloc(&p->lexer, sizeof *value), **tail;

	if (!value)
		return NULL;
	value->location = here(p);
	tail = &value->items;
	if (is_at(p, '[')) {
		value->kind = GQL_VALUE_LIST;
		bracket_open(p, '[');
		while (!bracket_close(p, ']'))
			append(tail, parse_value(p));
	} else if (is_at(p, '{')) {
		value->kind = GQL_VALUE_OBJECT;
		bracket_open(p, '{');
		while (!bracket_close(p, '}'))
			append(tail, parse_named_value(p));
	} else if (!p->is_constant && skip(p, '$')) {
		value->kind = GQL_VALUE_VARIABLE;
		value->len = p->lexer.token.len;
		value->text = parse_name(p);
	} else {
		parse_scalar(p, value);
	}
	return value;
}

static struct gql_value *parse_arguments(struct parser *p)
{
	struct gql_value *first = NULL, **tail = &first;

	if (!is_at(p, '('))
		return NULL;
	bracket_open(p, '(');
	do
		append(tail, parse_named_value(p));
	while (!bracket_close(p, ')'));
	return first;
}

static struct gql_directive *parse_directives(struct parser *p)
{
	struct gql_directive *first = NULL, **tail = &first;

	while (is_at(p, '@')) {
		struct gql_directive *directive =
			gql_lexer_alloc(&p->lexer, sizeof *directive);

		if (!directive)
			return NULL;
		directive->location = here(p);
		expect(p, '@');
		directive->name = parse_name(p);
		directive->arguments = parse_arguments(p);
		append(tail, directive);
	}
	return first;
}

static struct gql_type_name *parse_type(struct parser *p)
{
	struct gql_type_name *type = gql_lexer_alloc(&p->lexer, sizeof *type);

	if (!type)
		return NULL;
	type->location = here(p);
	if (is_at(p, '[')) {
		bracket_open(p, '[');
		type->item = parse_type(p);
		if (!bracket_close(p, ']'))
			fail_expected(p, "\"]\"");
	} else {
		type->name = parse_name(p);
	}
	type->is_non_null = skip(p, '!');
	return type;
}

static struct gql_type_name *parse_condition(struct parser *p)
{
	struct gql_type_name *type = gql_lexer_alloc(&p->lexer, sizeof *type);

	if (!type)
		return NULL;
	if (!skip_word(p, "on"))
		fail_expected(p, "\"on\"");
	type->location = here(p);
	type->name = parse_name(p);
	return type;
}

/* ---- selections ---- */

static struct gql_selection *parse_selections(struct parser *p);

static struct gql_selection *parse_selection(struct parser *p)
{
	struct gql_selection *s = gql_lexer_alloc(&p->lexer, sizeof *s);

	if (!s)
		return NULL;
	s->location = here(p);
	if (!skip(p, GQL_TOKEN_SPREAD)) {
		s->kind = GQL_FIELD;
		s->key = parse_name(p);
		s->name = skip(p, ':') ? parse_name(p) : s->key;
		s->arguments = parse_arguments(p);
	} else if (is_at(p, GQL_TOKEN_NAME) && !is_at_word(p, "on")) {
		s->kind = GQL_FRAGMENT_SPREAD;
		s->name = parse_name(p);
	} else {
		s->kind = GQL_INLINE_FRAGMENT;
		if (is_at_word(p, "on"))
			s->condition = parse_condition(p);
	}
	s->directives = parse_directives(p);
	if (s->kind == GQL_INLINE_FRAGMENT || (s->kind == GQL_FIELD && is_at(p, '{')))
		s->selections = parse_selections(p);
	return s;
}

static struct gql_selection *parse_selections(struct parser *p)
{
	struct gql_selection *first = NULL, **tail = &first;

	bracket_open(p, '{');
	if (p->lexer.status)
		return NULL;
	do
		append(tail, parse_selection(p));
	while (!bracket_close(p, '}'));
	return first;
}

/* ---- definitions ---- */

/* A description has no effect on a request. */
static bool skip_description(struct parser *p)
{
	return skip(p, GQL_TOKEN_STRING);
}

static struct gql_variable *parse_variable(struct parser *p, size_t index)
{
	struct gql_variable *variable = gql_lexer_alloc(&p->lexer, sizeof *variable);

	if (!variable)
		return NULL;
	skip_description(p);
	variable->index = index;
	variable->location = here(p);
	expect(p, '$');
	variable->name = parse_name(p);
	expect(p, ':');
	variable->type_name = parse_type(p);
	p->is_constant = true;
	if (skip(p, '='))
		variable->default_value = parse_value(p);
	variable->directives = parse_directives(p);
	p->is_constant = false;
	return variable;
}

static enum gql_operation_kind parse_operation_kind(struct parser *p)
{
	for (enum gql_operation_kind kind = GQL_QUERY; kind < GQL_OPERATION_KINDS; kind++)
		if (skip_word(p, gql_operation_word(kind)))
			return kind;
	fail_expected(p, "\"query\", \"mutation\", \"subscription\" or \"fragment\"");
	return GQL_QUERY;
}

static struct gql_operation *parse_operation(struct parser *p, bool has_description)
{
	struct gql_operation *operation = gql_lexer_alloc(&p->lexer, sizeof *operation);
	const char *start = p->lexer.token.start;

	if (!operation)
		return NULL;
	operation->location = here(p);
	operation->kind = GQL_QUERY;
	if (has_description || !is_at(p, '{'))
		operation->kind = parse_operation_kind(p);
	if (is_at(p, GQL_TOKEN_NAME))
		operation->name = parse_name(p);
	if (is_at(p, '(')) {
		struct gql_variable **tail = &operation->variables;

		bracket_open(p, '(');
		do
			append(tail, parse_variable(p, operation->n_variables++));
		while (!bracket_close(p, ')'));
	}
	operation->directives = parse_directives(p);
	operation->selections = parse_selections(p);
	operation->size_bytes = (size_t)(p->lexer.previous_end - start);
	return operation;
}

static struct gql_fragment *parse_fragment(struct parser *p, size_t index)
{
	struct gql_fragment *fragment = gql_lexer_alloc(&p->lexer, sizeof *fragment);
	const char *start = p->lexer.token.start;

	if (!fragment)
		return NULL;
	fragment->index = index;
	fragment->location = here(p);
	skip_word(p, "fragment");
	if (is_at_word(p, "on"))
		fail_expected(p, "the fragment's name");
	fragment->name = parse_name(p);
	fragment->condition = parse_condition(p);
	fragment->directives = parse_directives(p);
	fragment->selections = parse_selections(p);
	fragment->size_bytes = (size_t)(p->lexer.previous_end - start);
	return fragment;
}

static void parse_definitions(struct parser *p, struct gql_document *document)
{
	struct gql_operation **operations = &document->operations;
	struct gql_fragment **fragments = &document->fragments;

	do {
		bool has_description = skip_description(p);

		if (is_at_word(p, "fragment")) {
			append(fragments, parse_fragment(p, document->n_fragments));
			document->n_fragments++;
		} else {
			append(operations, parse_operation(p, has_description));
			document->n_operations++;
		}
	} while (!is_at(p, GQL_TOKEN_END));
}

int gql_parse(struct cell_arena *arena, const char *text, size_t len,
	      struct gql_document **ret_document, struct gql_errors *errors)
{
	struct parser p = {
		.lexer = { .arena = arena,
			   .errors = errors,
			   .at = text,
			   .end = text + len,
			   .location = { .line = 1, .column = 1 } },
	};
	struct gql_document *document = gql_lexer_alloc(&p.lexer, sizeof *document);

	if (len > GQL_TEXT_MAX_BYTES)
		gql_lexer_fail(
			&p.lexer, CELL_RESOURCE_EXHAUSTED, p.lexer.location,
			"The document's size passes the limit of %d bytes. Put large values into variables.",
			GQL_TEXT_MAX_BYTES);
	gql_lexer_next(&p.lexer);
	if (document)
		parse_definitions(&p, document);
	if (p.lexer.status)
		return p.lexer.status;
	*ret_document = document;
	return 0;
}
