/* A program's own tables follow its other tables: to their store, and to their database. */
#include "own.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>

/* Generated code writes this for CELL_OWN_ENGINE. */
struct engine_hint {
	struct cell_own_hint hint;
	const char *engine;
};

struct survey {
	struct cell_call *call;
	const char *store;
	bool has[CELL_OWN_PREFER_RAFT + 1];
	const struct facts **engines;
	size_t n_engines;
	bool has_sharded_or_shared;
	const char **formers;
	size_t n_formers;
	const char *former_name;
};

/* PATH is a store, or STORE/TABLE. */
static int former_add(struct survey *survey, const char *path)
{
	struct cell_arena *arena = cell_arena(survey->call);
	const char **added = array_push(arena, survey->formers, survey->n_formers);

	if (!added || !(*added = cell_arena_strndup(arena, path, strcspn(path, "/"))))
		return no_memory(cell_error_slot(survey->call), "the program's tables");
	return 0;
}

static int engine_add(struct survey *survey, const struct facts *engine)
{
	for (size_t i = 0; i < survey->n_engines; i++)
		if (survey->engines[i] == engine)
			return 0;
	if (!array_push(cell_arena(survey->call), survey->engines, survey->n_engines))
		return no_memory(cell_error_slot(survey->call), "the program's tables");
	survey->engines[survey->n_engines - 1] = engine;
	return 0;
}

static int survey_table(struct survey *survey, const struct cell_provision *record)
{
	const struct facts *engine = table_engine_of_cell(record->cell);
	struct table_table told;
	int r;

	if (!engine)
		return 0;
	r = table_table_type.decode(&told, record->body, record->body_len, 0,
				    cell_arena(survey->call), NULL);
	if (r == -ENOMEM)
		return no_memory(cell_error_slot(survey->call), "the program's tables");
	/* A user's provider with the engine's name declares other things. */
	if (r < 0 || !*told.store || !told.n_columns)
		return 0;
	r = engine_add(survey, engine);
	if (r < 0)
		return r;
	if (engine != table_engine_default())
		survey->has[CELL_OWN_ENGINE] = true;
	else if (starts_with(told.schema, "replicate=raft") ||
		 starts_with(told.schema, "replicate=sharded"))
		survey->has[CELL_OWN_RAFT] = true;
	else
		survey->has[CELL_OWN_LOCAL] = true;
	if (told.shared || starts_with(told.schema, "replicate=sharded"))
		survey->has_sharded_or_shared = true;
	if (!told.shared)
		survey->store = told.store;
	return *former_path(&told) ? former_add(survey, former_path(&told)) : 0;
}

static int hint_engine_add(struct survey *survey, const struct cell_own_hint *hint)
{
	const char *name = "postgres"; /* released hints name no engine */

	if (hint->place == CELL_OWN_LOCAL || hint->place == CELL_OWN_RAFT)
		return engine_add(survey, table_engine_default());
	if (hint->place != CELL_OWN_ENGINE)
		return 0;
	if (hint->linked.size >= sizeof(struct engine_hint))
		name = ((const struct engine_hint *)hint)->engine;
	if (!table_engine_of_cell(name))
		return call_refuse(survey->call, CELL_UNIMPLEMENTED,
				   "the engine %s needs a newer Cell", name);
	return engine_add(survey, table_engine_of_cell(name));
}

static int survey_hint(struct survey *survey, const struct cell_own_hint *hint)
{
	int r = hint_engine_add(survey, hint);

	if (r < 0)
		return r;
	if ((unsigned)hint->place <= CELL_OWN_PREFER_RAFT)
		survey->has[hint->place] = true;
	survey->store = survey->store ?: hint->store;
	if (hint->former)
		survey->former_name = hint->former;
	return hint->former ? former_add(survey, hint->former) : 0;
}

/* The best engine for own tables commits with the others, and serves all nodes. */
static int engine_rank(const struct facts *engine)
{
	const bool has_same_rows = table_engine_has(engine, ENGINE_SAME_ROWS);

	if (has_same_rows && table_engine_has(engine, ENGINE_TWO_PHASE))
		return 3;
	if (engine == table_engine_default())
		return 2;
	return has_same_rows;
}

static const struct facts *engine_choose(const struct survey *survey)
{
	const struct facts *best = NULL;

	for (size_t i = 0; i < survey->n_engines; i++)
		if (!best || engine_rank(survey->engines[i]) > engine_rank(best))
			best = survey->engines[i];
	return best ?: table_engine_default();
}

static struct own_place place_in(const struct facts *engine, bool has_raft)
{
	return (struct own_place){ .engine = engine,
				   .is_raft = has_raft && engine == table_engine_default() };
}

int home_find(struct cell_call *call, const struct cell_linked *const *begin,
	      const struct cell_linked *const *end, struct home *ret)
{
	const char *name = cell_own_name(call);
	struct survey survey = { .call = call };
	const bool *has = survey.has;
	int r = 0;

	for (const struct cell_linked *const *at = begin; r == 0 && at != end; at++)
		if ((*at)->kind == CELL_LINKED_PROVISION)
			r = survey_table(&survey, (const void *)*at);
		else if ((*at)->kind == CELL_LINKED_OWN_HINT)
			r = survey_hint(&survey, (const void *)*at);
	if (has[CELL_OWN_PREFER_RAFT] && !has[CELL_OWN_LOCAL] && !has[CELL_OWN_ENGINE])
		survey.has[CELL_OWN_RAFT] = true;
	*ret = (struct home){
		.store = call->root->rt->is_spawned || !survey.store ? name : survey.store,
		.engines = survey.engines,
		.n_engines = survey.n_engines,
		.has_raft = has[CELL_OWN_RAFT],
		.place = place_in(engine_choose(&survey), has[CELL_OWN_RAFT]),
		.spans_databases =
			survey.has_sharded_or_shared ||
			has[CELL_OWN_LOCAL] + has[CELL_OWN_RAFT] + has[CELL_OWN_ENGINE] > 1,
		.formers = survey.formers,
		.n_formers = survey.n_formers,
		.former_name = survey.former_name,
	};
	return r;
}

enum cell_own_place home_describe(const struct home *home)
{
	if (home->n_engines > 1)
		return CELL_OWN_ANYWHERE;
	if (table_engine_has(home->place.engine, ENGINE_SAME_ROWS))
		return CELL_OWN_ENGINE;
	return home->place.is_raft ? CELL_OWN_RAFT : CELL_OWN_LOCAL;
}

bool home_spans_databases(struct cell_call *call, const struct cell_ref *ref)
{
	struct tables *all = call->root->rt->tables;
	struct home home;

	if (all->is_surveyed)
		return all->spans_databases;
	if (!ref->linked)
		return false;
	if (home_find(call, ref->linked, ref->linked_end, &home) < 0)
		return true;
	all->is_surveyed = true;
	all->spans_databases = home.spans_databases;
	return home.spans_databases;
}

/* 1 if ENGINE has the table. */
static int table_exists(struct cell_call *call, const struct facts *engine, const char *store,
			const char *name)
{
	const struct table_table_ref ref = { store, name, 0 };
	const struct table_scan_request scan = { .table = &ref, .limit = 1 };
	struct table_counted counted;
	int r = table_tables_count(cell_to(call, engine->name, 0), &scan, &counted);

	if (r == 0 || r == CELL_PERMISSION_DENIED)
		return 1;
	return r == CELL_NOT_FOUND ? 0 : r;
}

static int formers_check(struct cell_call *call, const struct home *home, const char *name,
			 const struct facts *engine)
{
	int r = home->n_formers ? table_exists(call, engine, home->store, name) : 0;

	for (size_t i = 0; r == 0 && i < home->n_formers; i++) {
		r = table_exists(call, engine, home->formers[i], name);
		if (r > 0 && engine == table_engine_default() && home->former_name &&
		    strcmp(home->former_name, home->formers[i]) == 0)
			return call_refuse(
				call, CELL_FAILED_PRECONDITION,
				"the former program has left %s; run `cell db rename %s %s`, "
				"or start without its rows: `cell outbox move --empty %s/%s %s`",
				name, home->former_name, home->store, home->former_name, name,
				home->store);
		if (r > 0)
			return call_refuse(
				call, CELL_FAILED_PRECONDITION,
				"the former program has left %s; run `cell outbox move %s/%s %s`, "
				"with --empty to start without its rows",
				name, home->formers[i], name, home->store);
	}
	return r < 0 ? r : 0;
}

int home_place(struct cell_call *call, const struct home *home, const char *name,
	       struct own_place *ret_place)
{
	*ret_place = home->place;
	/* A table stays where it is when its program begins to use another engine. */
	for (size_t i = 0; i < home->n_engines; i++) {
		int r = 0;

		if (home->engines[i] != home->place.engine)
			r = table_exists(call, home->engines[i], home->store, name);
		if (r < 0)
			return r;
		if (r > 0) {
			*ret_place = place_in(home->engines[i], home->has_raft);
			break;
		}
	}
	return formers_check(call, home, name, ret_place->engine);
}
