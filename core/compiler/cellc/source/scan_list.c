#include "scan_internal.h"

#include "../util/writer.h"
#include "arguments.h"

#include <cell/internal/macrocheck.h>
#include <stdio.h>

/* Brackets of one attribute in each other. */
#define BRACKETS_MAX 256

#define PUNCTUATOR_ELLIPSIS (PUNCTUATOR_2('.', '.') | (uint32_t)'.' << 16)

static struct place place_at(const struct scanner *scanner, size_t start, size_t end)
{
	return lines_place(&scanner->scan->lines, start, end);
}

/* Whether a condition around here depends on macros that the text does not define. */
static bool is_conditional(const struct scanner *scanner)
{
	for (size_t i = 0; i < scanner->conditionals.n; i++)
		if (scanner->conditionals.items[i].branch == BRANCH_UNKNOWN)
			return true;
	return false;
}

/* One attribute of a list. */
struct item {
	struct token ns, name; /* NS of kind TOKEN_END: it has none */
	size_t start, end;
	size_t tokens, n_tokens; /* of its arguments, in scanner->tokens */
	bool is_ours;
};

struct list {
	VECTOR(struct item) items;
	VECTOR(size_t) commas; /* one after each item but perhaps the last; NONE = none */
	size_t start, open, close, end;
	bool is_call;
};

bool scan_is_foreign(const struct lexer *lexer, const struct token *ns)
{
	static const char *const known[] = { "gnu", "__gnu__", "clang", "_Clang",
					     "gcc", "msvc",    "omp",   "gsl" };

	for (size_t i = 0; i < sizeof known / sizeof *known; i++)
		if (lex_is(lexer, ns, known[i]))
			return true;
	return false;
}

static void refuse(struct scanner *scanner, size_t start, size_t end, const struct item *item,
		   const char *text)
{
	const char *ns = lex_text(&scanner->lexer, &item->ns, scanner->arena);
	const char *name = lex_text(&scanner->lexer, &item->name, scanner->arena);
	struct place place;
	bool is_named = item->name.start != item->ns.start;

	scan_refresh_lines(scanner);
	place = place_at(scanner, start, end);
	diag_say(scanner->diag, SEVERITY_ERROR, &place, ns, "%s%s%s: %s", ns,
		 is_named ? "::" : "", is_named ? name : "", text);
	scanner->has_failed = true;
}

void scan_stray_scope(struct scanner *scanner)
{
	const struct token *ns = &scanner->context.before;

	if (scanner->is_cxx || scanner->has_failed || !scanner->diag ||
	    ns->kind != TOKEN_IDENTIFIER || scan_is_foreign(&scanner->lexer, ns))
		return;
	*must_add(scanner->arena, scanner->scan->strays, scanner->scan->n_strays) =
		lex_text(&scanner->lexer, ns, scanner->arena);
	/* An undecided branch may be for C++, which has other uses for "::". */
	if (is_conditional(scanner) || !lex_is(&scanner->lexer, ns, MACRO_GUARDS))
		return;
	refuse(scanner, ns->start, ns->end, &(struct item){ .ns = *ns, .name = *ns },
	       "a guard is read before macros are expanded; write its [[ ]] around it here");
}

/* Arguments behind their parenthesis, to its end. False: they are not balanced. */
static bool read_arguments(struct scanner *scanner, struct item *item)
{
	char closing[BRACKETS_MAX];
	size_t depth = 0;
	struct token token;

	item->tokens = scanner->tokens.n;
	closing[depth++] = ')';
	for (;;) {
		scan_next(scanner, &token);
		if (token.kind == TOKEN_END || token.kind == TOKEN_LINE_END)
			return false;
		if (token_is(&token, '(') || token_is(&token, '[') || token_is(&token, '{')) {
			if (depth == BRACKETS_MAX)
				return false;
			closing[depth++] = token_is(&token, '(')   ? ')'
					   : token_is(&token, '[') ? ']'
								   : '}';
		} else if (token_is(&token, ')') || token_is(&token, ']') ||
			   token_is(&token, '}')) {
			if (!token_is(&token, closing[--depth]))
				return false;
			if (depth == 0)
				break;
		}
		*VECTOR_ADD(scanner->arena, &scanner->tokens) = token;
	}
	item->n_tokens = scanner->tokens.n - item->tokens;
	item->end = token.end;
	return true;
}

/*
 * The name and the arguments of an attribute that starts at TOKEN; TOKEN is behind it then.
 * Returns NULL, or what is wrong.
 */
static const char *read_item(struct scanner *scanner, struct token *token, struct item *item)
{
	struct lexer *lexer = &scanner->lexer;

	*item = (struct item){ .name = *token, .start = token->start, .end = token->end };
	if (token->kind != TOKEN_IDENTIFIER)
		return "a name must follow";
	scan_next(scanner, token);
	if (token->kind == TOKEN_IDENTIFIER && lex_is(lexer, &item->name, "using")) {
		item->ns = item->name = *token;
		item->is_ours = !scan_is_foreign(lexer, &item->ns);
		return "'using' is C++; write the namespace before each attribute";
	}
	if (token->kind == TOKEN_PUNCTUATOR && token->punctuator == PUNCTUATOR_SCOPE) {
		item->ns = item->name;
		item->is_ours = !scan_is_foreign(lexer, &item->ns);
		if (scan_next(scanner, token) != TOKEN_IDENTIFIER)
			return "a name must follow '::'";
		item->name = *token;
		item->end = token->end;
		scan_next(scanner, token);
	}
	if (token_is(token, '(')) {
		if (!read_arguments(scanner, item))
			return "a bracket in its arguments is not closed";
		scan_next(scanner, token);
	}
	if (scanner->is_cxx && token->punctuator == PUNCTUATOR_ELLIPSIS)
		scan_next(scanner, token);
	return NULL;
}

/* Step over "using NS:" at TOKEN, and return NS. Its kind is TOKEN_END if there is none. */
static struct token read_using(struct scanner *scanner, struct token *token)
{
	struct token ns = { .kind = TOKEN_END };

	if (!scanner->is_cxx || !lex_is(&scanner->lexer, token, "using"))
		return ns;
	scan_next(scanner, &ns);
	scan_next(scanner, token);
	if (token_is(token, ':'))
		scan_next(scanner, token);
	return ns;
}

/*
 * The list behind its opening brackets. False if it is no list of attributes: then the
 * message is said if one of ours was in it.
 */
static bool read_list(struct scanner *scanner, struct list *list)
{
	struct token token, ns;
	struct item item;
	const char *wrong;
	bool has_ours = false;

	scan_next(scanner, &token);
	ns = read_using(scanner, &token);
	for (;;) {
		while (token_is(&token, ',')) {
			if (list->items.n > list->commas.n)
				*VECTOR_ADD(scanner->arena, &list->commas) = token.start;
			scan_next(scanner, &token);
		}
		if (token_is(&token, list->is_call ? ')' : ']'))
			break;
		if (list->items.n > list->commas.n) {
			if (has_ours)
				refuse(scanner, token.start, token.end, &item,
				       token.kind == TOKEN_PUNCTUATOR &&
						       token.punctuator == PUNCTUATOR_SCOPE
					       ? "namespaces do not nest"
				       : list->is_call ? "a comma or ')' must follow"
						       : "a comma or ']]' must follow");
			return false;
		}
		wrong = read_item(scanner, &token, &item);
		if (ns.kind == TOKEN_IDENTIFIER) {
			item.ns = ns;
			item.is_ours = !scan_is_foreign(&scanner->lexer, &ns);
		}
		has_ours = has_ours || item.is_ours;
		if (wrong) {
			if (item.is_ours)
				refuse(scanner, item.start, item.name.end, &item, wrong);
			return false;
		}
		*VECTOR_ADD(scanner->arena, &list->items) = item;
	}
	list->close = token.start;
	list->end = token.end;
	if (list->is_call)
		return true;
	if (!token_is((scan_next(scanner, &token), &token), ']')) {
		if (has_ours)
			refuse(scanner, token.start, token.end, &item, "']]' must follow");
		return false;
	}
	list->end = token.end;
	return true;
}

static bool is_parameter(const struct scanner *scanner, const struct token *token)
{
	const char *text = scanner->lexer.text;

	if (!scanner->macro || token->kind != TOKEN_IDENTIFIER)
		return false;
	for (size_t i = 0; i < scanner->n_parameters; i++) {
		const struct range *one = &scanner->parameters[i];

		if (one->end - one->start == token->end - token->start &&
		    memcmp(text + one->start, text + token->start, one->end - one->start) ==
			    0)
			return true;
		/* "..." */
		if (text[one->start] == '.' &&
		    (lex_is(&scanner->lexer, token, "__VA_ARGS__") ||
		     lex_is(&scanner->lexer, token, "__VA_OPT__")))
			return true;
	}
	return false;
}

static bool check_parameters(struct scanner *scanner, const struct item *item)
{
	const struct token *used = NULL;
	char text[128];

	if (is_parameter(scanner, &item->ns))
		used = &item->ns;
	else if (is_parameter(scanner, &item->name))
		used = &item->name;
	for (size_t i = 0; i < item->n_tokens && !used; i++)
		if (is_parameter(scanner, &scanner->tokens.items[item->tokens + i]))
			used = &scanner->tokens.items[item->tokens + i];
	if (!used)
		return true;
	snprintf(text, sizeof text,
		 "it is read before macros are expanded, so '%.*s', a parameter of "
		 "this macro, has no value",
		 (int)(used->end - used->start > 32 ? 32 : used->end - used->start),
		 scanner->lexer.text + used->start);
	refuse(scanner, used->start, used->end, item, text);
	return false;
}

/* An identifier that is a macro for one literal, perhaps with a sign, or in parentheses. */
static size_t on_macro(void *userdata, const struct token *name, struct token ret[2])
{
	struct scanner *scanner = userdata;
	const char *text = scanner->lexer.text, *word;
	const struct definition *definition;
	struct token tokens[6];
	struct lexer lexer;
	size_t n = 0, at = 0;

	word = lex_text(&scanner->lexer, name, scanner->arena);
	definition = scan_definition(scanner, word, strlen(word));
	if (!definition || !definition->body || definition->is_function ||
	    (definition->is_built_in && word[0] != '_'))
		return 0;
	lex_init(&lexer, text, scanner->lexer.len, definition->body);
	lexer.in_directive = true;
	while (lex_next(&lexer, &tokens[n]) != TOKEN_LINE_END && tokens[n].kind != TOKEN_END)
		if (++n == 6)
			return 0;
	while (n - at > 2 && token_is(&tokens[at], '(') && token_is(&tokens[n - 1], ')'))
		at++, n--;
	n -= at;
	if (n == 2 && (token_is(&tokens[at], '-') || token_is(&tokens[at], '+')) &&
	    tokens[at + 1].kind == TOKEN_NUMBER) {
		ret[0] = tokens[at];
		ret[1] = tokens[at + 1];
		return 2;
	}
	if (n != 1 || tokens[at].is_unterminated ||
	    (tokens[at].kind != TOKEN_NUMBER && tokens[at].kind != TOKEN_STRING &&
	     tokens[at].kind != TOKEN_CHARACTER))
		return 0;
	ret[0] = tokens[at];
	return 1;
}

/* What to overwrite for item I: with the comma behind it, or before if nothing else follows.
 */
static void item_bytes(const struct list *list, size_t i, size_t *ret_start, size_t *ret_end)
{
	size_t foreign = 0;

	*ret_start = list->items.items[i].start;
	*ret_end = list->items.items[i].end;
	for (size_t k = i + 1; k < list->items.n; k++)
		foreign += !list->items.items[k].is_ours;
	if (foreign)
		*ret_end = list->commas.items[i] + 1;
	else if (i > 0)
		*ret_start = list->commas.items[i - 1];
}

static void attribute_add(struct scanner *scanner, const struct list *list, size_t i,
			  bool is_last)
{
	const struct item *item = &list->items.items[i];
	struct lexer *lexer = &scanner->lexer;
	struct attribute attribute = {
		.ns = lex_text(lexer, &item->ns, scanner->arena),
		.name = lex_text(lexer, &item->name, scanner->arena),
		.item_start = item->start,
		.item_end = item->end,
		.list_start = list->start,
		.list_end = list->end,
		.list_open = list->open,
		.list_close = list->close,
		.is_in_macro = scanner->macro != NULL,
		.is_call = list->is_call,
		.is_conditional = is_conditional(scanner),
		.before = scanner->context.before.kind == TOKEN_PUNCTUATOR
				  ? scanner->context.before.punctuator
			  : scanner->context.before.kind == TOKEN_END ? 0
								      : UINT32_MAX,
		.before_start = scanner->context.before.start,
	};
	struct arguments arguments = {
		.ns = attribute.ns,
		.name = attribute.name,
		.lexer = lexer,
		.lines = &scanner->scan->lines,
		.tokens = item->n_tokens ? &scanner->tokens.items[item->tokens] : NULL,
		.n_tokens = item->n_tokens,
		.macro = on_macro,
		.userdata = scanner,
	};
	struct argument_table table = { .n = 0 };

	if (!check_parameters(scanner, item))
		return;
	scan_refresh_lines(scanner);
	attribute.at = place_at(scanner, item->start, item->name.end);
	attribute.name_at = place_at(scanner, item->name.start, item->name.end);
	attribute.is_in_header = lines_marker(&scanner->scan->lines, item->start)->depth > 0;
	if (is_last) {
		attribute.start = list->start;
		attribute.end = list->end;
	} else {
		item_bytes(list, i, &attribute.start, &attribute.end);
	}
	if (arguments_parse(&arguments, scanner->arena, scanner->diag, &table) < 0)
		scanner->has_failed = true;
	attribute.values = table.values;
	attribute.value_places = table.places;
	attribute.value_sources = table.sources;
	attribute.n_values = table.n;
	*VECTOR_ADD(scanner->arena, &scanner->attributes) = attribute;
}

bool scan_list(struct scanner *scanner, const struct token *token, bool is_call)
{
	struct lexer *lexer = &scanner->lexer, saved = *lexer;
	size_t n_markers = scanner->markers.n, n_conditionals = scanner->conditionals.n;
	struct list list = { .start = token->start, .is_call = is_call };
	struct token next;
	size_t ours = 0, last = 0;
	bool is_list;

	scanner->tokens.n = 0;
	lex_next(lexer, &next);
	list.open = next.end;
	scanner->is_in_list = true;
	is_list = token_is(&next, is_call ? '(' : '[') && read_list(scanner, &list);
	scanner->is_in_list = false;
	if (!is_list) {
		*lexer = saved;
		scanner->markers.n = n_markers;
		scanner->conditionals.n = n_conditionals;
		return false;
	}
	for (size_t i = 0; i < list.items.n; i++)
		if (list.items.items[i].is_ours) {
			ours++;
			last = i;
		}
	if (!scanner->macro && (!is_call || ours))
		*VECTOR_ADD(scanner->arena, &scanner->scan->lists) =
			(struct range){ list.start, list.end };
	for (size_t i = 0; i < list.items.n; i++)
		if (list.items.items[i].is_ours)
			attribute_add(scanner, &list, i, i == last && ours == list.items.n);
	return true;
}
