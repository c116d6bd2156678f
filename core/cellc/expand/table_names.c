/*
 * Arguments that list tables and tags: `[macros] table-names` of cell-facts(5). Their
 * provider cannot check them. Its answer stays in the lock when a table is renamed, and a
 * database still knows the former name.
 */
#include "expand_internal.h"

#include "../source/lex.h"

#include <cell/internal/facts.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <string.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

static bool lists_tables(const struct macro_attribute *attribute,
			 const struct macro_value *value)
{
	return facts_have(facts_shipped(attribute->ns), "macros", "table-names", value->name);
}

static bool is_table(const struct work *w, const struct expansion *e, const char *word)
{
	const char *name = must_printf(w->arena, "table %s", word);

	for (size_t i = 0; i < e->n_declared; i++)
		if (strcmp(e->declared[i].name, name) == 0)
			return true;
	return false;
}

static bool has_tag(const struct macro_attribute *attribute, const char *word)
{
	for (size_t i = 0; i < attribute->n_values; i++)
		if (!lists_tables(attribute, &attribute->values[i]) &&
		    strcmp(attribute->values[i].text, word) == 0)
			return true;
	return false;
}

static bool is_tag(const struct work *w, const char *ns, const char *word)
{
	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_plan_request *request = &w->items[i].prepared.request;

		for (size_t k = 0; k < request->n_attributes; k++)
			if (strcmp(request->attributes[k].ns, ns) == 0 &&
			    has_tag(&request->attributes[k], word))
				return true;
	}
	return false;
}

/* NAME ends at a comma, or with the list. */
static void name_check(struct work *w, const struct expansion *e, const struct attribute *a,
		       const char *name)
{
	const size_t len = strspn(name, WORD);
	const char *word = must_printf(w->arena, "%.*s", (int)len, name);
	const bool needs_table = starts_with(name + len, ":*");
	const char *rest = name + len + (needs_table ? 2 : 0);

	rest += strspn(rest, " ");
	if (!len || (*rest && *rest != ',') || is_table(w, e, word))
		return;
	if (needs_table) {
		w->err = -EINVAL;
		diag_say(w->diag, SEVERITY_ERROR, &a->at, a->ns,
			 "%s::%s: this file and its headers have no table '%s'", a->ns,
			 a->name, word);
	} else if (!is_tag(w, a->ns, word)) {
		diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
			 "%s::%s: this file and its headers have no table '%s'; write "
			 "\"#%s\" for a tag, or \"TABLE:*\" for a table",
			 a->ns, a->name, word, word);
	}
}

static const struct macro_attribute *attribute_find(const struct item *item, const char *ns,
						    const char *name)
{
	const struct macro_attribute *all = item->prepared.request.attributes;

	for (size_t i = 0; i < item->prepared.request.n_attributes; i++)
		if (strcmp(all[i].ns, ns) == 0 && strcmp(all[i].name, name) == 0)
			return &all[i];
	return NULL;
}

static bool calls(const struct work *w, const struct declaration *caller,
		  const char *function)
{
	struct lexer lexer;
	struct token token;
	bool was_named = false;

	lex_init(&lexer, w->unit->text, caller->close, caller->open);
	while (lex_next(&lexer, &token) != TOKEN_END) {
		if (was_named && token_is(&token, '('))
			return true;
		was_named =
			token.kind == TOKEN_IDENTIFIER && lex_is(&lexer, &token, function);
	}
	return false;
}

/* A function inherits LIST through the wrapper of ATTRIBUTE, which a call of a HANDLER skips.
 */
static void callers_check(const struct work *w, const struct item *handler,
			  const struct macro_attribute *attribute,
			  const struct macro_value *list)
{
	const char *name = handler->prepared.request.declaration->name;

	for (const struct item *item = w->items; item < w->items + w->n_items; item++) {
		const struct declaration *caller = item->prepared.declaration;

		if (!attribute_find(item, attribute->ns, attribute->name) ||
		    !calls(w, caller, name))
			continue;
		diag_say(
			w->diag, SEVERITY_CAUTION, &caller->at, attribute->ns,
			"this does not inherit `%s` from '%s', because a call in C skips a "
			"handler's attributes; put %s::%s on a plain function that both call",
			list->name, name, attribute->ns, attribute->name);
	}
}

static void attribute_check(struct work *w, const struct expansion *e,
			    const struct item *item, const struct macro_attribute *attribute)
{
	const struct attribute *a = conflict_attribute(&item->prepared, attribute->id);

	for (size_t i = 0; a && i < attribute->n_values; i++) {
		if (!lists_tables(attribute, &attribute->values[i]))
			continue;
		if (attribute_find(item, "cell", "handler"))
			callers_check(w, item, attribute, &attribute->values[i]);
		for (const char *at = attribute->values[i].text; *at;
		     at += strcspn(at, ",")) {
			at += strspn(at, ", ");
			name_check(w, e, a, at);
		}
	}
}

void table_names_check(struct work *w, const struct expansion *e)
{
	for (const struct item *item = w->items; item < w->items + w->n_items; item++)
		for (size_t i = 0; i < item->prepared.request.n_attributes; i++)
			attribute_check(w, e, item, &item->prepared.request.attributes[i]);
}
