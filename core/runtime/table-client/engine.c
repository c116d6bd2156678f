#include <cell/internal/table/engine.h>

#include <cell/cell.h>
#include <core.cell.h>
#include <string.h>

const char *table_engine_namespace(const struct facts *engine)
{
	return facts_get(engine, "tables", "namespace");
}

const char *table_engine_title(const struct facts *engine)
{
	return facts_get(engine, "tables", "title") ?: engine->name;
}

bool table_engine_has(const struct facts *engine, const char *feature)
{
	return facts_have(engine, "tables", "features", feature);
}

const struct facts *table_engine_default(void)
{
	return facts_shipped(ENGINE_DEFAULT);
}

const struct facts *table_engine_next(const struct facts *engine)
{
	const struct facts *first = table_engine_default();

	if (!engine)
		return first;
	engine = facts_next(engine == first ? NULL : engine);
	while (engine && (engine == first || !table_engine_namespace(engine)))
		engine = facts_next(engine);
	return engine;
}

const struct facts *table_engine_of_cell(const char *cell)
{
	const struct facts *facts = strchr(cell, '@') ? NULL : facts_shipped(cell);

	return table_engine_namespace(facts) ? facts : NULL;
}

const struct facts *table_engine_of_namespace(const char *ns)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (facts_have_role(it, ROLE_TABLE_KEEPER) &&
		    facts_have(it, "tables", "namespace", ns))
			return it;
	return NULL;
}

bool table_engine_is_table_attribute(const char *ns, const char *name)
{
	return strcmp(name, "table") == 0 ||
	       facts_have(table_engine_of_namespace(ns), "tables", "attribute", name);
}

/* Only the default engine locks what was read. One other can check its reads meanwhile. */
const char *table_engine_obstacle(const struct facts *a, const struct facts *b,
				  struct cell_arena *arena)
{
	const struct facts *first = table_engine_default();
	const struct facts *weaker = table_engine_has(a, ENGINE_TWO_PHASE) ? b : a;
	const char *text;

	if (!a || !b || a == b)
		return NULL;
	if (!table_engine_has(weaker, ENGINE_TWO_PHASE))
		text = cell_arena_printf(arena, "%s has no two-phase commit", weaker->name);
	else if (a != first && b != first)
		text = cell_arena_printf(arena, "only one engine may join %s", first->name);
	else
		return NULL;
	return text ?: "they cannot commit together";
}

bool table_engine_runs(struct cell_call *call, const struct facts *engine)
{
	const struct core_list_request request = { .cell = engine->name };
	struct core_instance_page instances;
	struct core_cell_page cells;

	if (core_list_cells(call, &request, &cells) < 0 ||
	    (cells.n_cells && cells.cells->of_user))
		return false;
	return core_list_instances(call, &request, &instances) == 0 && instances.n_instances;
}
