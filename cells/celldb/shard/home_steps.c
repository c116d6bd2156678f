#include "home_steps.h"

#include "../engine/alter_rows.h"
#include "../engine/drop.h"

#include <cell/internal/encode.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/text.h>

/* An earlier try may have left tables, which have missed the migrations since. */
static int tables_clear(struct engine *engine, struct cell_error *err)
{
	for (;;) {
		size_t n;
		const struct catalog_table *const *tables =
			catalog_tables(engine->view.catalog, &n);
		struct celldb_drop_request drop = { .empty = true };
		uint64_t rows;
		int r;

		if (!n)
			return 0;
		drop.store = tables[0]->store;
		drop.name = tables[0]->name;
		r = drop_table(engine, &drop, &rows, err) ?: engine_look(engine, err);
		if (r < 0)
			return r;
	}
}

static int table_seed(struct engine *engine, const struct replica_past *past,
		      struct cell_arena *arena, struct cell_error *err)
{
	const struct catalog_peer owner = { .cell = "", .is_owner = true };
	const struct table_table *now = past->versions;
	const struct catalog_table *table;
	struct alter_report report;
	struct cell_bytes body;
	int r;

	if (!past->n_versions)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a table without a declaration");
	body = message_encode(arena, &table_table_type, now);
	if (!body.at)
		return no_memory(err, "a declaration");
	r = alter_table(engine, &owner, body.at, body.len, NULL, false, &report, arena, err);
	if (r == 0)
		r = engine_look(engine, err);
	if (r < 0)
		return r;
	table = catalog_by_name(engine->view.catalog, now->shared, now->store, now->name);
	for (size_t i = 1; r == 0 && i < past->n_versions; i++)
		r = alter_add_past(engine, table, &past->versions[i], arena, err);
	if (r < 0)
		return r;
	return engine_look(engine, err);
}

int home_steps_seed(struct engine *engine, const struct shard_step *step,
		    struct cell_arena *arena, struct cell_error *err)
{
	int r = tables_clear(engine, err);

	for (size_t i = 0; r == 0 && i < step->n_tables; i++)
		r = table_seed(engine, &step->tables[i], arena, err);
	return r;
}

int home_steps_check_empty(struct engine *engine, struct cell_error *err)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(engine->view.catalog, &n);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct celldb_drop_request drop = { .store = tables[i]->store,
							  .name = tables[i]->name,
							  .empty = true };
		uint64_t rows;

		r = drop_check(engine, &drop, &rows, err);
	}
	return r;
}

const struct shard_home_backup *home_steps_backup(const struct shard_state *state,
						  const char *region)
{
	for (size_t i = 0; i < state->n_backups; i++)
		if (strcmp(state->backups[i].region, region) == 0)
			return &state->backups[i];
	return NULL;
}

/* BACKUP replaces the entry of REGION. NULL removes it. */
static int backup_replace(struct shard_state *state, const char *region,
			  const struct shard_home_backup *backup, struct cell_arena *arena,
			  struct cell_error *err)
{
	struct shard_home_backup *all =
		cell_arena_calloc(arena, state->n_backups + 1, sizeof *all);
	size_t n = 0;

	if (!all)
		return no_memory(err, "a list of regions");
	for (size_t i = 0; i < state->n_backups; i++)
		if (strcmp(state->backups[i].region, region) != 0)
			all[n++] = state->backups[i];
	if (backup)
		all[n++] = *backup;
	state->backups = all;
	state->n_backups = n;
	return 0;
}

int home_steps_note(const struct shard_step *step, struct shard_state *state,
		    struct cell_arena *arena, struct cell_error *err)
{
	const struct shard_home_backup *old;
	struct shard_home_backup backup;

	if (!step->backup)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a step without its backup");
	backup = *step->backup;
	old = home_steps_backup(state, backup.region);
	if (old && !backup.saved_ms)
		backup.saved_ms = old->saved_ms;
	if (old && step->kind == SHARD_STEP_KIND_SAVED)
		backup.is_missing = old->is_missing;
	return backup_replace(state, backup.region, &backup, arena, err);
}

/* The later homes get other numbers, so the points of watches lose their meaning. */
static int cuts_drop(struct engine *engine, struct cell_error *err)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(engine->view.catalog, &n);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct layout_key all;

		layout_cuts(&all, tables[i]->id);
		if (table_home_column(tables[i]->schema->told))
			r = alter_drop(engine, &all, err);
	}
	return r;
}

int home_steps_apply(struct engine *engine, const struct shard_change *change,
		     struct shard_state *state, struct cell_arena *arena,
		     struct cell_error *err)
{
	const bool adds = change_adds_home(change);
	const struct shard_home_backup *backup;
	const char **homes;
	size_t n = 0;

	if (change->drops_all)
		return tables_clear(engine, err);
	if (!change_is_of_homes(change))
		return 0;
	homes = cell_arena_calloc(arena, state->n_homes + 1, sizeof *homes);
	if (!homes)
		return no_memory(err, "a list of regions");
	for (size_t i = 0; i < state->n_homes; i++)
		if (adds || strcmp(state->homes[i], change->forget_home) != 0)
			homes[n++] = state->homes[i];
	if (adds && !strings_have(homes, n, change->add_home))
		homes[n++] = change->add_home;
	state->homes = homes;
	state->n_homes = n;
	if (adds)
		return 0;
	backup = home_steps_backup(state, change->forget_home);
	if (backup && backup->is_missing)
		return cuts_drop(engine, err);
	return backup_replace(state, change->forget_home, NULL, arena, err)
		       ?: cuts_drop(engine, err);
}
