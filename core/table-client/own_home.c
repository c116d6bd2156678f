/* A program's own tables follow its other tables: to their store, and to their database. */
#include "own.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>

struct survey {
	struct cell_call *call;
	const char *store;
	bool has[CELL_OWN_PREFER_RAFT + 1];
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

static int survey_table(struct survey *survey, const struct cell_provision *record)
{
	bool is_postgres = strcmp(record->cell, "postgres") == 0;
	struct table_table told;
	int r;

	if (!is_postgres && strcmp(record->cell, "celldb") != 0)
		return 0;
	r = table_table_type.decode(&told, record->body, record->body_len, 0,
				    cell_arena(survey->call), cell_error_slot(survey->call));
	if (r < 0)
		return r;
	if (is_postgres)
		survey->has[CELL_OWN_POSTGRES] = true;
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

static int survey_hint(struct survey *survey, const struct cell_own_hint *hint)
{
	if ((unsigned)hint->place <= CELL_OWN_PREFER_RAFT)
		survey->has[hint->place] = true;
	survey->store = survey->store ?: hint->store;
	if (hint->former)
		survey->former_name = hint->former;
	return hint->former ? former_add(survey, hint->former) : 0;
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
	if (has[CELL_OWN_PREFER_RAFT] && !has[CELL_OWN_LOCAL] && !has[CELL_OWN_POSTGRES])
		survey.has[CELL_OWN_RAFT] = true;
	*ret = (struct home){
		.store = call->root->rt->is_spawned || !survey.store ? name : survey.store,
		.place = has[CELL_OWN_RAFT]                               ? CELL_OWN_RAFT
			 : has[CELL_OWN_POSTGRES] && !has[CELL_OWN_LOCAL] ? CELL_OWN_POSTGRES
									  : CELL_OWN_LOCAL,
		.is_torn =
			has[CELL_OWN_POSTGRES] && (has[CELL_OWN_LOCAL] || has[CELL_OWN_RAFT]),
		.spans_databases =
			survey.has_sharded_or_shared ||
			has[CELL_OWN_LOCAL] + has[CELL_OWN_RAFT] + has[CELL_OWN_POSTGRES] > 1,
		.formers = survey.formers,
		.n_formers = survey.n_formers,
		.former_name = survey.former_name,
	};
	return r;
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

/* 1 if the database of PLACE has the table. */
static int table_exists(struct cell_call *call, enum cell_own_place place, const char *store,
			const char *name)
{
	static struct cell_ref celldb = { .cell = "celldb" },
			       postgres = { .cell = "postgres" };
	const struct table_table_ref ref = { store, name, 0 };
	const struct table_scan_request scan = { .table = &ref, .limit = 1 };
	struct table_counted counted;
	int r = cell_invoke(call, place == CELL_OWN_POSTGRES ? &postgres : &celldb,
			    &table_tables_methods[TABLES_COUNT], &scan, &counted);

	if (r == 0 || r == CELL_PERMISSION_DENIED)
		return 1;
	return r == CELL_NOT_FOUND ? 0 : r;
}

static int formers_check(struct cell_call *call, const struct home *home, const char *name,
			 enum cell_own_place place)
{
	int r = home->n_formers ? table_exists(call, place, home->store, name) : 0;

	for (size_t i = 0; r == 0 && i < home->n_formers; i++) {
		r = table_exists(call, place, home->formers[i], name);
		if (r > 0 && place != CELL_OWN_POSTGRES && home->former_name &&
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
	       enum cell_own_place *ret_place)
{
	/* A table stays where it is when its program begins to use the other database. */
	int r = home->is_torn ? table_exists(call, home->place, home->store, name) : 1;

	if (r < 0)
		return r;
	*ret_place = r ? home->place : CELL_OWN_POSTGRES;
	return formers_check(call, home, name, *ret_place);
}
