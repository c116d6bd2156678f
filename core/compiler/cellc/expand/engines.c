/*
 * Not all engines can commit together. A provider sees one declaration and no body, so only
 * cellc can tell which tables an atomic function uses. The commit refuses what this misses.
 */
#include "expand_internal.h"

#include "../source/calls.h"
#include "references.h"

#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <errno.h>

struct table {
	const struct facts *engine;
	const char *store, *prefix;
};

struct tables {
	VECTOR(struct table) all;
	bool has_obstacle; /* between any two of them */
};

static const char *prefix_of(const struct macro_plan_request *request)
{
	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		for (size_t k = 0; k < it->n_values; k++)
			if (strcmp(it->values[k].name, "prefix") == 0 &&
			    table_engine_is_table_attribute(it->ns, it->name))
				return it->values[k].text;
	}
	return request->declaration->name;
}

static void tables_add(struct work *w, struct tables *tables, const struct item *item)
{
	for (size_t i = 0; item->is_there && i < item->answer.code.n_declared; i++) {
		const struct macro_declared *declared = &item->answer.code.declared[i];
		const struct facts *engine = table_engine_of_namespace(declared->ns);
		const struct table_table *table =
			engine ? references_table(declared, w->arena) : NULL;

		if (!table)
			continue;
		tables->has_obstacle |=
			table->shared && table_engine_has(engine, ENGINE_ONE_STORE);
		for (size_t k = 0; !tables->has_obstacle && k < tables->all.n; k++)
			if (tables->all.items[k].engine != engine &&
			    table_engine_obstacle(tables->all.items[k].engine, engine,
						  w->arena))
				tables->has_obstacle = true;
		*must_add(w->arena, tables->all.items, tables->all.n) =
			(struct table){ .engine = engine,
					.store = table->store,
					.prefix = prefix_of(&item->prepared.request) };
	}
}

/* The table that has the function CALLEE, or NULL. */
static const struct table *table_of(const struct tables *tables, const char *callee)
{
	static const char *const verbs[] = { "_get",    "_put",  "_insert",      "_update",
					     "_delete", "_each", "_each_between" };

	for (size_t i = 0; i < tables->all.n; i++) {
		const char *verb = text_after(callee, tables->all.items[i].prefix);

		if (verb && (strings_have(verbs, sizeof verbs / sizeof *verbs, verb) ||
			     starts_with(verb, "_increment_")))
			return &tables->all.items[i];
	}
	return NULL;
}

/* Returns whether it has reported CALL, which uses the table B after A. */
static bool pair_report(struct work *w, const char *function, const struct call *call,
			const struct table *a, const struct table *b)
{
	const char *obstacle = table_engine_obstacle(a->engine, b->engine, w->arena);
	const char *ns = table_engine_namespace(b->engine);
	struct place at;

	if (!obstacle)
		return false;
	at = lines_place(&w->unit->scan.lines, call->name.start, call->name.end);
	diag_say(w->diag, SEVERITY_ERROR, &at, ns,
		 "'%s' cannot use %s in %s and %s in %s in one transaction: %s", function,
		 a->prefix, a->engine->name, b->prefix, b->engine->name, obstacle);
	diag_say(w->diag, SEVERITY_NOTE, NULL, ns,
		 "keep both tables in one engine; see db-engines(7)");
	w->err = -EINVAL;
	return true;
}

static bool writes(const struct call *call, const struct table *table)
{
	const char *verb = call->callee + strlen(table->prefix);

	return !starts_with(verb, "_get") && !starts_with(verb, "_each");
}

/* The same for a CALL that writes B, after another has written A. */
static bool stores_report(struct work *w, const char *function, const struct call *call,
			  const struct table *a, const struct table *b)
{
	struct place at;

	if (!table_engine_has(b->engine, ENGINE_ONE_STORE) || strcmp(a->store, b->store) == 0)
		return false;
	at = lines_place(&w->unit->scan.lines, call->name.start, call->name.end);
	diag_say(
		w->diag, SEVERITY_ERROR, &at, table_engine_namespace(b->engine),
		"'%s' writes the stores '%s' and '%s', and a transaction of %s can write only one",
		function, a->store, b->store, table_engine_title(b->engine));
	w->err = -EINVAL;
	return true;
}

static void function_check(struct work *w, const struct tables *tables, const char *function)
{
	const struct calls calls =
		calls_from(w->unit->text, w->unit->len, function, w->arena);
	const struct table **used = must_new(w->arena, const struct table *, calls.all.n + 1);

	for (size_t i = 0; i < calls.all.n; i++) {
		const struct call *call = &calls.all.items[i];

		used[i] = table_of(tables, call->callee);
		for (size_t k = 0; used[i] && k < i; k++) {
			if (!used[k])
				continue;
			if (pair_report(w, function, call, used[k], used[i]))
				return;
			if (writes(call, used[i]) && writes(&calls.all.items[k], used[k]) &&
			    stores_report(w, function, call, used[k], used[i]))
				return;
		}
	}
}

static bool is_atomic(const struct macro_plan_request *request)
{
	for (size_t i = 0; i < request->n_attributes; i++)
		if (strcmp(request->attributes[i].name, "atomic") == 0 &&
		    table_engine_of_namespace(request->attributes[i].ns))
			return true;
	return false;
}

void engines_check_transactions(struct work *w)
{
	struct tables tables = { 0 };

	for (size_t i = 0; i < w->n_items; i++)
		tables_add(w, &tables, &w->items[i]);
	for (size_t i = 0; tables.has_obstacle && i < w->n_items; i++) {
		const struct macro_plan_request *request = &w->items[i].prepared.request;

		if (is_atomic(request))
			function_check(w, &tables, request->declaration->name);
	}
}
