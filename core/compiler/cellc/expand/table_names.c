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

/* The length of the placeholder at TEXT, or else of a value that one may print. */
static size_t value_len(const char *text)
{
	const char *end = *text == '{' ? strchr(text, '}') : NULL;

	return end ? (size_t)(end + 1 - text) : strspn(text, WORD "-");
}

/* Whether A and B differ only in what stands for a placeholder. */
static bool tags_match(const char *a, const char *b)
{
	while (*a && *b) {
		const bool is_value = *a == '{' || *b == '{';
		const size_t len_a = is_value ? value_len(a) : 1;
		const size_t len_b = is_value ? value_len(b) : 1;

		if (!len_a || !len_b || (!is_value && *a != *b))
			return false;
		a += len_a;
		b += len_b;
	}
	return *a == *b;
}

static bool has_tag(const struct macro_attribute *attribute, const char *word)
{
	for (size_t i = 0; i < attribute->n_values; i++) {
		const char *tag = attribute->values[i].text;

		if (!lists_tables(attribute, &attribute->values[i]) &&
		    tags_match(tag + (*tag == '#'), word))
			return true;
	}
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

/* Whether WORD could stand in a placeholder of the function in REQUEST. */
static bool is_input(const struct macro_plan_request *request, const char *word)
{
	const struct macro_declaration *function = request->declaration;

	/* The first parameter is the call, and the last is the result. */
	for (size_t i = 1; i + 1 < function->n_parameters; i++) {
		const struct macro_type *type = &request->types[function->parameters[i].type];

		if (strcmp(function->parameters[i].name, word) == 0)
			return true;
		while (type->kind == MACRO_TYPE_KIND_POINTER ||
		       type->kind == MACRO_TYPE_KIND_TYPEDEF)
			type = &request->types[type->element];
		for (size_t k = 0; k < type->n_members; k++)
			if (strcmp(type->members[k].name, word) == 0)
				return true;
	}
	return strcmp(word, "user") == 0;
}

/* Any text may be a key. But "sku", "$sku", " {sku}" and "%s" were hardly meant as one. */
static bool is_mistyped(const struct work *w, const struct item *item, const char *part)
{
	const char *word = part + strcspn(part, WORD);

	if (*part == ' ' || strpbrk(part, "$%*"))
		return true;
	return !strchr(part, '{') &&
	       is_input(&item->prepared.request,
			must_printf(w->arena, "%.*s", (int)strspn(word, WORD), word));
}

/* KEY has a colon before each of its parts. The provider checks its table and its types. */
static void key_check(const struct work *w, const struct item *item,
		      const struct attribute *a, const char *key)
{
	for (; *key; key += strcspn(key, ":")) {
		const char *part;

		key++;
		part = must_printf(w->arena, "%.*s", (int)strcspn(key, ":"), key);
		if (is_mistyped(w, item, part))
			diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
				 "%s::%s: the key '%s' is taken as text; a placeholder is "
				 "written as in \"TABLE:{NAME}\"",
				 a->ns, a->name, part);
	}
}

static void tag_warn(const struct work *w, const struct expansion *e,
		     const struct attribute *a, const char *name)
{
	const char *word = must_printf(w->arena, "%.*s", (int)strspn(name, WORD), name);

	if (strcmp(word, name) == 0)
		diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
			 "%s::%s: this file and its headers have no table '%s'; write "
			 "\"#%s\" for a tag, or \"TABLE:*\" for a table",
			 a->ns, a->name, name, name);
	else
		diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
			 "%s::%s: nothing in this file invalidates '%s'; write \"#%s\" for a "
			 "tag that others invalidate, or \"%s:{KEY}\" for a row",
			 a->ns, a->name, name, name, is_table(w, e, word) ? word : "TABLE");
}

static void name_check(struct work *w, const struct expansion *e, const struct item *item,
		       const struct attribute *a, const char *name)
{
	const char *key = name + strcspn(name, ":");
	const char *table = must_printf(w->arena, "%.*s", (int)(key - name), name);

	if (!*name || *name == '#')
		return;
	if (*key && strcmp(key, ":*") != 0) {
		key_check(w, item, a, key);
		return;
	}
	if (is_table(w, e, table))
		return;
	if (*key) {
		w->err = -EINVAL;
		diag_say(w->diag, SEVERITY_ERROR, &a->at, a->ns,
			 "%s::%s: this file and its headers have no table '%s'", a->ns,
			 a->name, table);
	} else if (!is_tag(w, a->ns, name)) {
		tag_warn(w, e, a, name);
	}
}

/* The name at TEXT ends at a comma, or with the list. */
static const char *name_take(const struct work *w, const char *text)
{
	size_t len = strcspn(text, ",");

	while (len && text[len - 1] == ' ')
		len--;
	return must_printf(w->arena, "%.*s", (int)len, text);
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
			name_check(w, e, item, a, name_take(w, at));
		}
	}
}

void table_names_check(struct work *w, const struct expansion *e)
{
	for (const struct item *item = w->items; item < w->items + w->n_items; item++)
		for (size_t i = 0; i < item->prepared.request.n_attributes; i++)
			attribute_check(w, e, item, &item->prepared.request.attributes[i]);
}
