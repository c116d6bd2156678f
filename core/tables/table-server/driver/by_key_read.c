#include "by_key_read.h"

#include <cell/internal/table/external.h>
#include <cell/internal/table/token.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* Any number of so many digits fits. */
#define CONSTANT_DIGITS_MAX  18
#define PARAMETER_DIGITS_MAX 4

/* Without quotes these mean a value, whatever columns there are. */
#define VALUE_WORDS                                                                          \
	"NULL TRUE FALSE USER SESSION_USER SYSTEM_USER CURRENT_USER CURRENT_ROLE "           \
	"CURRENT_CATALOG CURRENT_SCHEMA CURRENT_DATE CURRENT_TIME CURRENT_TIMESTAMP "        \
	"LOCALTIME LOCALTIMESTAMP"

struct reading {
	const struct driver_view *view;
	enum sql_syntax syntax;
	const struct sql_token *at;
	struct by_key_term *terms;
};

/* The functions take what they are named after, and return false if something else is there.
 */

static bool word_take(struct reading *it, const char *word)
{
	if (!sql_token_is(it->at, word))
		return false;
	it->at++;
	return true;
}

static bool is_name(const struct sql_token *token, const char *name)
{
	size_t i = 0;

	if (token->kind == SQL_QUOTED_NAME)
		return strcmp(token->text, name) == 0;
	while (name[i] && tolower((unsigned char)token->text[i]) == name[i])
		i++;
	return token->kind == SQL_WORD && !name[i] && !token->text[i] &&
	       !sql_token_is(token, VALUE_WORDS);
}

static bool name_take(struct reading *it, const char *name)
{
	if (it->at->kind == SQL_END || !is_name(it->at, name))
		return false;
	it->at++;
	return true;
}

/* A statement of SQLite has the names of the struct. */
static const char *column_name(const struct reading *it, size_t i)
{
	const struct driver_column *column = &it->view->columns[i];

	return it->syntax == SQL_SYNTAX_SQLITE ? column->told->name : column->name;
}

/* The statement has one table, and the build has checked it. So a prefix is that table's. */
static bool column_take(struct reading *it, size_t *ret)
{
	if (sql_token_is_name(it->at) && sql_token_is(it->at + 1, "."))
		it->at += 2;
	for (*ret = 0; *ret < it->view->schema->n_columns; ++*ret)
		if (name_take(it, column_name(it, *ret)))
			return true;
	return false;
}

static bool is_number(const char *text, size_t most)
{
	return *text && strlen(text) <= most && !text[strspn(text, "0123456789")];
}

static bool operand_take(struct reading *it, struct by_key_term *term)
{
	const struct sql_token *token = it->at;

	if (token->kind == SQL_PARAMETER && is_number(token->text + 1, PARAMETER_DIGITS_MAX))
		term->parameter = (uint32_t)strtoul(token->text + 1, NULL, 10);
	else if (token->kind == SQL_CONSTANT && is_number(token->text, CONSTANT_DIGITS_MAX))
		term->constant = strtoll(token->text, NULL, 10);
	else
		return false;
	term->is_given = true;
	it->at++;
	return true;
}

static bool sign_take(struct reading *it, struct by_key_term *term)
{
	if (word_take(it, "+"))
		term->sign = 1;
	else if (word_take(it, "-"))
		term->sign = -1;
	return term->sign != 0;
}

/* The name of a result is "table.column". It stays for the caller to take. */
static bool alias_find(const struct reading *it, size_t *ret)
{
	const char *dot;

	if (!sql_token_is(it->at, "AS") || it->at[1].kind != SQL_QUOTED_NAME)
		return false;
	dot = strchr(it->at[1].text, '.');
	for (*ret = 0; dot && *ret < it->view->schema->n_columns; ++*ret)
		if (strcmp(dot + 1, column_name(it, *ret)) == 0)
			return true;
	return false;
}

static bool target_take(struct reading *it, size_t *ret)
{
	if (it->syntax == SQL_SYNTAX_SQLITE)
		return alias_find(it, ret);
	return word_take(it, "ELSE") && column_take(it, ret) && word_take(it, "END");
}

/* In SQLite: (value). In PostgreSQL: CASE WHEN true THEN (value) ELSE column END. */
static bool assignment_take(struct reading *it)
{
	struct by_key_term term = { 0 };
	size_t summed = 0, column;

	if (it->syntax != SQL_SYNTAX_SQLITE &&
	    (!word_take(it, "CASE") || !word_take(it, "WHEN") || !word_take(it, "TRUE") ||
	     !word_take(it, "THEN")))
		return false;
	if (!word_take(it, "("))
		return false;
	if (sql_token_is_name(it->at) && (!column_take(it, &summed) || !sign_take(it, &term)))
		return false;
	if (!operand_take(it, &term) || !word_take(it, ")") || !target_take(it, &column))
		return false;
	it->terms[column] = term;
	return !it->view->schema->columns[column].is_key && (!term.sign || summed == column);
}

static bool result_take(struct reading *it)
{
	size_t column;

	if (sql_token_is(it->at, "CASE (")) {
		if (!assignment_take(it))
			return false;
	} else if (!column_take(it, &column) || !it->view->schema->columns[column].is_key) {
		return false;
	}
	return word_take(it, "AS") && it->at++->kind == SQL_QUOTED_NAME;
}

static bool table_take(struct reading *it)
{
	const struct table_table *table = it->view->now->schema->told;

	if (it->syntax == SQL_SYNTAX_SQLITE) {
		if (!sql_token_is_name(it->at) || strcasecmp(it->at->text, table->name) != 0)
			return false;
		it->at++;
	} else if (!name_take(it, *table->schema ? table->schema : "public") ||
		   !word_take(it, ".") || !name_take(it, external_table_name(table))) {
		return false;
	}
	return !word_take(it, "AS") || sql_token_is_name(it->at++);
}

static bool condition_take(struct reading *it)
{
	const struct schema *schema = it->view->schema;
	size_t n = 0, column;

	do {
		if (!column_take(it, &column) || !schema->columns[column].is_key ||
		    it->terms[column].is_given || !word_take(it, "=") ||
		    !operand_take(it, &it->terms[column]))
			return false;
		n++;
	} while (word_take(it, "AND"));
	return n == schema->keys[0].n;
}

const struct by_key_term *by_key_read(const struct driver_view *view, enum sql_syntax syntax,
				      const char *text, struct cell_arena *arena)
{
	struct reading it = {
		.view = view,
		.syntax = syntax,
		.at = sql_tokens_in(syntax, text, arena),
		.terms = cell_arena_calloc(arena, view->schema->n_columns, sizeof *it.terms),
	};

	if (!it.at || !it.terms || !word_take(&it, "SELECT"))
		return NULL;
	do {
		if (!result_take(&it))
			return NULL;
	} while (word_take(&it, ","));
	if (!word_take(&it, "FROM") || !table_take(&it) || !word_take(&it, "WHERE") ||
	    !word_take(&it, "(") || !condition_take(&it) || !word_take(&it, ")"))
		return NULL;
	return it.at->kind == SQL_END ? it.terms : NULL;
}
