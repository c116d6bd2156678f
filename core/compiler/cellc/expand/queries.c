/*
 * A db::query is checked against the tables of its translation unit, never against a
 * database. So the result is the same on every machine, and in any order of the files.
 */
#include "expand_internal.h"
#include "references.h"

#include "../lock/key.h"
#include "session.h"

#include <cell/internal/table/engine.h>
#include <cell/internal/table/personal_names.h>
#include <cell/internal/text.h>

#define TABLE_STATE    OWN_STATE "table "
#define PERSONAL_STATE OWN_STATE "personal"

static const struct macro_attribute *attribute_of(const struct item *item, const char *ns,
						  const char *name)
{
	const struct macro_attribute *all = item->prepared.request.attributes;

	for (size_t i = 0; i < item->prepared.request.n_attributes; i++)
		if (strcmp(all[i].ns, ns) == 0 && strcmp(all[i].name, name) == 0)
			return &all[i];
	return NULL;
}

/* A text in quotes, unless empty, may name an enumerator, and only the tables know its
 * number. */
static bool has_quotes(const struct macro_attribute *query)
{
	for (size_t i = 0; i < query->n_values; i++)
		for (const char *at = query->values[i].text; (at = strchr(at, '\'')); at++)
			if (at[1] != '\'' && (at == query->values[i].text || at[-1] != '\''))
				return true;
	return false;
}

/* The namespace whose tables ITEM's statement needs, or NULL. */
static const char *namespace_of(const struct item *item)
{
	table_engine_each(engine) {
		const char *ns = table_engine_namespace(engine);
		const struct macro_attribute *query = attribute_of(item, ns, "query");

		if (attribute_of(item, ns, "exec") ||
		    (query && (item->is_beside_pii || has_quotes(query) ||
			       table_engine_has(engine, ENGINE_SOURCE_QUERIES))))
			return ns;
	}
	return NULL;
}

bool queries_see_pii(const struct work *w)
{
	const struct scan *scan = &w->unit->scan;

	for (size_t i = 0; i < scan->n_attributes; i++)
		if (strcmp(scan->attributes[i].ns, "security") == 0 &&
		    strcmp(scan->attributes[i].name, "pii") == 0)
			return true;
	return false;
}

bool queries_has(const struct item *item)
{
	return namespace_of(item) != NULL;
}

bool queries_waits(const struct item *item, bool any_waits)
{
	table_engine_each(engine) {
		if (any_waits && attribute_of(item, table_engine_namespace(engine), "query"))
			return true;
	}
	return queries_has(item);
}

bool queries_need_server(const struct item *item, const char *ns)
{
	if (!attribute_of(item, ns, "query") && !attribute_of(item, ns, "exec"))
		return false;
	return !table_engine_has(table_engine_of_namespace(ns), ENGINE_SOURCE_QUERIES);
}

const char *queries_table_of(const struct item *item, const struct macro_declared **ret)
{
	const struct macro_attribute *table;

	*ret = NULL;
	for (size_t i = 0; item->is_there && i < item->answer.code.n_declared; i++)
		if (table_engine_of_namespace(item->answer.code.declared[i].ns))
			*ret = &item->answer.code.declared[i];
	if (!*ret)
		return NULL;
	table = attribute_of(item, (*ret)->ns, "table");
	for (size_t i = 0; table && i < table->n_values; i++)
		if (strcmp(table->values[i].name, "prefix") == 0)
			return table->values[i].text;
	return item->prepared.request.declaration->name;
}

/* As kept values: each table's prefix, and its declaration in hexadecimal. */
void queries_tell_tables(const struct work *w, struct item *item)
{
	struct macro_plan_request *request = &item->prepared.request;
	struct macro_kept_of *all = NULL;
	struct macro_kept *tables = NULL;
	size_t n = 0, n_all = 0;

	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_declared *table;
		const char *noun = queries_table_of(&w->items[i], &table);

		/* A user's provider with an engine's namespace declares other things. */
		if (noun && strcmp(table->ns, namespace_of(item)) == 0 &&
		    references_table(table, w->arena))
			*must_add(w->arena, tables, n) =
				(struct macro_kept){ noun, hex_of(w->arena, table->body,
								  table->n_body) };
	}
	for (size_t i = 0; i < request->n_kept; i++)
		*must_add(w->arena, all, n_all) = request->kept[i];
	*must_add(w->arena, all, n_all) = (struct macro_kept_of){ .ns = namespace_of(item),
								  .n_kept = n,
								  .kept = tables };
	*request = request_with_kept(request, all, n_all);
}

/* The default engine checks the statements of all that have its SQL. */
void queries_start_checker(const struct work *w, const struct item *item)
{
	const struct facts *engine = table_engine_of_namespace(namespace_of(item));

	if (engine != table_engine_default() &&
	    table_engine_has(engine, ENGINE_SOURCE_QUERIES))
		(void)session_start(w->session, table_engine_default()->name);
}

/* The digest of all tables with personal data; NULL if there is none. */
static const char *personal_state(const struct work *w)
{
	const char **digests = NULL, *all = "";
	size_t n = 0;

	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_declared *table;

		if (queries_table_of(&w->items[i], &table) &&
		    memmem(table->body, table->n_body, PERSONAL_STAMP,
			   strlen(PERSONAL_STAMP)))
			*must_add(w->arena, digests, n) =
				key_hash(table->body, table->n_body, w->arena);
	}
	if (!n)
		return NULL;
	strings_sort(digests, n);
	for (size_t i = 0; i < n; i++)
		all = must_printf(w->arena, "%s%s", all, digests[i]);
	return key_hash(all, strlen(all), w->arena);
}

/* A statement that a server checks has no other state that changes with a new mark. */
static bool reads_personal(const struct work *w, const struct item *item)
{
	return item->is_beside_pii && queries_has(item) &&
	       !table_engine_has(table_engine_of_namespace(namespace_of(item)),
				 ENGINE_SOURCE_QUERIES) &&
	       personal_state(w);
}

bool queries_outdate(const struct work *w, const struct item *item,
		     const struct lock_use *use)
{
	if (!item->is_beside_pii || !queries_has(item))
		return false;
	/* A table may be about to change. ITEM is looked up again when all are there. */
	for (size_t i = 0; i < w->n_items; i++)
		if (!w->items[i].is_there && !queries_has(&w->items[i]))
			return true;
	return reads_personal(w, item) &&
	       !strings_have(use->reads, use->n_reads, PERSONAL_STATE);
}

void queries_add_states(const struct work *w, const struct item *item,
			struct lock_state **states, size_t *n)
{
	if (reads_personal(w, item))
		*must_add(w->arena, *states, *n) =
			(struct lock_state){ .id = PERSONAL_STATE,
					     .digest = personal_state(w) };
	for (size_t i = 0; queries_has(item) && i < w->n_items; i++) {
		const struct macro_declared *table;
		const char *noun = queries_table_of(&w->items[i], &table);

		for (size_t k = 0; noun && k < item->code.n_pieces; k++)
			if (strstr(item->code.pieces[k].text,
				   must_printf(w->arena, "&cell_%s_table,", noun)))
				*must_add(w->arena, *states, *n) = (struct lock_state){
					must_printf(w->arena, TABLE_STATE "%s", noun),
					key_hash(table->body, table->n_body, w->arena),
				};
	}
}

const char *queries_state(const struct work *w, const char *id)
{
	const char *wanted = text_after(id, TABLE_STATE);

	if (strcmp(id, PERSONAL_STATE) == 0)
		return personal_state(w);
	for (size_t i = 0; wanted && i < w->n_items; i++) {
		const struct macro_declared *table;
		const char *noun = queries_table_of(&w->items[i], &table);

		if (noun && strcmp(noun, wanted) == 0)
			return key_hash(table->body, table->n_body, w->arena);
	}
	return NULL;
}
