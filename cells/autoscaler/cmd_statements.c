#include "cmd_statements.h"
#include "sql_usage.h"

#include <cell/internal/text.h>
#include <ctype.h>

/* A statement that uses a table has a verb, and later one more keyword. */
static const struct form {
	const char *verb, *later;
} forms[] = {
	{ "SELECT", "FROM" }, { "UPDATE", "SET" },  { "INSERT", "INTO" },
	{ "DELETE", "FROM" }, { "MERGE", "USING" }, { "TRUNCATE", NULL },
};

static bool is_in_name(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

static bool has_word(const char *text, const char *word)
{
	for (const char *at = text; (at = strcasestr(at, word)); at++)
		if ((at == text || !is_in_name(at[-1])) && !is_in_name(at[strlen(word)]))
			return true;
	return false;
}

/* Other constants may stand right before a statement, so it begins at its first verb. */
static const char *statement_start(const char *text)
{
	const char *first = NULL;

	for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
		const char *verb = strcasestr(text, forms[i].verb);

		if (!verb || !has_word(verb, forms[i].verb))
			continue;
		if (forms[i].later && !has_word(verb, forms[i].later))
			continue;
		if (!first || verb < first)
			first = verb;
	}
	return first;
}

/*
 * A text ends at NUL, or at a control character outside of quotes. So the comments in an
 * encoded description of a service do not run together into one statement.
 */
static size_t text_len(const char *text, size_t max)
{
	bool is_quoted = false;
	size_t len = 0;

	for (; len < max && text[len]; len++) {
		const unsigned char c = (unsigned char)text[len];

		if (c == '\'')
			is_quoted = !is_quoted;
		if (!is_quoted && iscntrl(c) && !isspace(c))
			break;
	}
	return len;
}

const char **statements_find(struct command *command, const struct elf_view *constants)
{
	/* No statement is shorter than its verb. */
	const size_t n_max = constants->len / strlen("MERGE");
	const char **all = command_alloc(command, (n_max + 1) * sizeof *all);
	size_t n = 0;

	for (size_t at = 0, len; at < constants->len; at += len + 1) {
		const char *text = (const char *)constants->bytes + at;
		const char *start;

		len = text_len(text, constants->len - at);
		if (len < strlen("MERGE"))
			continue;
		start = statement_start(command_text(command, "%.*s", (int)len, text));
		if (start)
			all[n++] = start;
	}
	return all;
}

/* TEXT has the name of the filter's table. */
static bool has_need(struct command *command, const char *text,
		     struct statement_filter filter)
{
	const struct sql_token *tokens =
		sql_tokens_in(SQL_SYNTAX_POSTGRES, text, cell_arena(command_call(command)));

	if (!tokens)
		return true;
	switch (filter.need) {
	case STATEMENT_NEEDS_NAME:
		return !filter.column || has_word(text, filter.column) ||
		       sql_takes_whole_row(tokens, filter.table);
	case STATEMENT_NEEDS_STAR:
		return sql_returns_star(tokens) || sql_takes_whole_row(tokens, filter.table);
	case STATEMENT_NEEDS_ORDER: return sql_inserts_by_order(tokens);
	default: return sql_has_bare_name(tokens, filter.table, filter.column);
	}
}

const char *statements_match(struct command *command, const char *const *statements,
			     struct statement_filter filter)
{
	for (const char *const *it = statements; it && *it; it++) {
		if (!has_word(*it, filter.table) ||
		    strings_have(filter.except, strings_count(filter.except), *it))
			continue;
		if (has_need(command, *it, filter))
			return *it;
	}
	return NULL;
}
