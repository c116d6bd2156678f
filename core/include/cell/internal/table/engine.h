/*
 * An engine is a shipped cell that keeps tables. It declares what it can do under [tables] of
 * its facts: see cell-facts(5). Other code asks here, and names no engine but the default.
 *
 * A user's cell or namespace may have the name of an engine. The stubs of Tables never reach
 * such a cell. To judge an attribute, use table_engine_find().
 */
#pragma once

#include <cell/internal/facts.h>

struct cell_macro_work;
struct macro_attribute;

#define ENGINE_DEFAULT "celldb"

/* The words of `[tables] features`. */
#define ENGINE_SAME_ROWS       "same-rows"
#define ENGINE_TWO_PHASE       "two-phase"
#define ENGINE_SCHEMAS         "schemas"
#define ENGINE_SEES_ALL_WRITES "sees-all-writes"
#define ENGINE_OUTSIDE_WRITES  "outside-writes"
#define ENGINE_TEXT_SEARCH     "text-search"
#define ENGINE_SOURCE_QUERIES  "source-queries"
#define ENGINE_ONE_STORE       "one-store"
#define ENGINE_ERASE           "erase"
#define ENGINE_TRIALS          "trials"

/* ---- Pure. ENGINE may be NULL, which has no feature. ---- */

/* The engine of db::. It is on every node, and only it replicates tables. */
const struct facts *table_engine_default(void);

/* The default engine if ENGINE is NULL, then the others by name, then NULL. */
const struct facts *table_engine_next(const struct facts *engine);
#define table_engine_each(it)                                                                \
	for (const struct facts *it = NULL; (it = table_engine_next(it));)

/* NULL if there is none. */
const struct facts *table_engine_of_cell(const char *cell);
const struct facts *table_engine_of_namespace(const char *ns);

const char *table_engine_namespace(const struct facts *engine);
const char *table_engine_title(const struct facts *engine);
bool table_engine_has(const struct facts *engine, const char *feature);

/* Whether the attribute NS::NAME makes a struct a table. */
bool table_engine_is_table_attribute(const char *ns, const char *name);

/* NULL if one transaction may use tables of A and of B. Else the reason, in ARENA. */
const char *table_engine_obstacle(const struct facts *a, const struct facts *b,
				  struct cell_arena *arena);

/* ---- These ask cellcore, and wait. ---- */

/* Whether ENGINE has an instance here. A call would start one, which looks for its server. */
bool table_engine_runs(struct cell_call *call, const struct facts *engine);

/*
 * The first of N attributes that is an engine's and has NAME, or NULL. NAME may be NULL for
 * any. "table" also stands for an engine's own word.
 */
const struct macro_attribute *table_engine_find(const struct cell_macro_work *work,
						const struct macro_attribute *attributes,
						size_t n, const char *name);

/* The same among the attributes of WORK's declaration. */
const struct macro_attribute *table_engine_attribute(const struct cell_macro_work *work,
						     const char *name);
