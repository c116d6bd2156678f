/*
 * The rows of a table with a home stay in their region, but a program can copy their values
 * to places that do not. A provider sees one declaration, so only cellc can tell.
 */
#include "expand_internal.h"

#include "../source/calls.h"
#include "references.h"

#include <cell/internal/facts.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <string.h>

#define MAY_LEAVE "values of %s that get here may be stored outside their home region"

static bool has_home(const struct work *w, const struct item *item)
{
	const struct macro_declared *declared;
	const struct table_table *table;

	if (!queries_table_of(item, &declared))
		return false;
	table = references_table(declared, w->arena);
	return table && strstr(table->schema, " home=");
}

static bool stores_values(const struct work *w, const struct item *item,
			  const struct macro_attribute *it)
{
	if (!table_engine_of_namespace(it->ns))
		return facts_have(facts_shipped(it->ns), "macros", "stores", it->name);
	return strcmp(it->name, "idempotent") == 0 ||
	       (strcmp(it->name, "reader") == 0 && has_home(w, item));
}

/* Returns the number of warnings. */
static size_t item_check(const struct work *w, const struct item *item, const char *table)
{
	const struct macro_plan_request *request = &item->prepared.request;
	size_t n = 0;

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];
		const struct attribute *a = conflict_attribute(&item->prepared, it->id);

		if (!a || !stores_values(w, item, it))
			continue;
		diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns, "%s::%s: " MAY_LEAVE,
			 a->ns, a->name, table);
		n++;
	}
	return n;
}

/* The same for the outbox, which has no attribute. */
static size_t outbox_check(const struct work *w, const char *table)
{
	const struct calls calls = calls_of_all(w->unit->text, w->unit->len, w->arena);
	size_t n = 0;

	for (size_t i = 0; i < calls.all.n; i++) {
		const struct call *call = &calls.all.items[i];
		struct place place;

		if (!starts_with(call->callee, "cell_after_commit"))
			continue;
		place = lines_place(&w->unit->scan.lines, call->name.start, call->name.end);
		diag_say(w->diag, SEVERITY_CAUTION, &place, "db", "the outbox: " MAY_LEAVE,
			 table);
		n++;
	}
	return n;
}

void caution_homes(const struct work *w)
{
	const struct declaration *table = NULL;
	size_t n = 0;

	for (size_t i = 0; !table && i < w->n_items; i++)
		if (has_home(w, &w->items[i]))
			table = w->items[i].prepared.declaration;
	if (!table)
		return;
	n += outbox_check(w, table->request.declaration->name);
	for (size_t i = 0; i < w->n_items; i++)
		n += item_check(w, &w->items[i], table->request.declaration->name);
	if (n)
		diag_say(
			w->diag, SEVERITY_NOTE, &table->at, "db",
			"pass on only the row's key, and read the row where it is needed; see db-home(7)");
}
