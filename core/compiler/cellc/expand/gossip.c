/*
 * A projection, and an atomic job, step or subscriber, note their progress in the transaction
 * of their writes. A gossip table commits with no other table, so they cannot write one.
 * A provider sees one declaration and no body, so only cellc can tell.
 */
#include "expand_internal.h"

#include "../source/calls.h"
#include "references.h"

#include <cell/internal/deliver.h>
#include <cell/internal/text.h>
#include <errno.h>

static bool is_named(const struct macro_attribute *attribute, const char *ns,
		     const char *name)
{
	return strcmp(attribute->ns, ns) == 0 && strcmp(attribute->name, name) == 0;
}

/* The attribute that makes the transaction of REQUEST's function note its progress, or NULL.
 */
static const struct macro_attribute *progress_of(const struct macro_plan_request *request)
{
	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		if (macro_is_delivered(it->ns, it->name) || is_named(it, JOBS_CELL, "step"))
			return it;
	}
	return NULL;
}

static bool is_atomic(const struct macro_plan_request *request)
{
	for (size_t i = 0; i < request->n_attributes; i++)
		if (is_named(&request->attributes[i], "db", "atomic"))
			return true;
	return false;
}

/* Whether the argument `table` of ATTRIBUTE names the table with this PREFIX. */
static bool projects_into(const struct macro_attribute *attribute, const char *prefix)
{
	for (size_t i = 0; i < attribute->n_values; i++)
		if (strcmp(attribute->values[i].name, "table") == 0)
			return strcmp(attribute->values[i].text, prefix) == 0;
	return false;
}

static const struct call *write_find(struct work *w, const char *function, const char *prefix)
{
	static const char *const verbs[] = { "_put", "_insert", "_update", "_delete" };
	const struct calls calls =
		calls_from(w->unit->text, w->unit->len, function, w->arena);

	for (size_t i = 0; i < calls.all.n; i++) {
		const char *verb = text_after(calls.all.items[i].callee, prefix);

		if (verb && (strings_have(verbs, sizeof verbs / sizeof *verbs, verb) ||
			     starts_with(verb, "_increment_")))
			return &calls.all.items[i];
	}
	return NULL;
}

static void function_check(struct work *w, const struct declaration *function,
			   const struct declaration *table, const char *prefix)
{
	const struct macro_attribute *progress = progress_of(&function->request);
	const char *name = function->request.declaration->name;
	const struct call *write = NULL;
	struct place at = function->at;

	if (!progress)
		return;
	if (is_atomic(&function->request))
		write = write_find(w, name, prefix);
	if (write)
		at = lines_place(&w->unit->scan.lines, write->name.start, write->name.end);
	else if (!projects_into(progress, prefix))
		return;
	diag_say(
		w->diag, SEVERITY_ERROR, &at, "db",
		"'%s' cannot write the gossip table %s: %s::%s notes its progress in the same "
		"transaction",
		name, table->request.declaration->name, progress->ns, progress->name);
	diag_say(w->diag, SEVERITY_NOTE, &table->at, "db",
		 "give the table replicate = \"raft\", and no db::merge");
	if (write)
		diag_say(w->diag, SEVERITY_NOTE, &function->at, "db",
			 "or remove db::atomic from '%s', which may then write twice", name);
	w->err = -EINVAL;
}

void gossip_check_writers(struct work *w)
{
	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_declared *declared;
		const char *prefix = queries_table_of(&w->items[i], &declared);
		const struct table_table *table =
			prefix ? references_table(declared, w->arena) : NULL;

		if (!table || strcmp(table->schema, "replicate=gossip") != 0)
			continue;
		for (size_t k = 0; k < w->n_items; k++)
			function_check(w, w->items[k].prepared.declaration,
				       w->items[i].prepared.declaration, prefix);
	}
}
