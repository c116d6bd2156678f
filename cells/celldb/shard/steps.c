#include "steps.h"

#include "../engine/alter_rows.h"
#include "../engine/drop.h"
#include "home_steps.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/mode.h>
#include <string.h>

int steps_state(const struct view *view, struct shard_state *ret, struct cell_arena *arena,
		struct cell_error *err)
{
	struct cell_store_bytes bytes;
	struct layout_key key;
	int r;

	layout_shard(&key);
	r = cell_store_get(view->txn, layout_bytes(&key), &bytes, err);
	*ret = (struct shard_state){ 0 };
	if (r)
		return r < 0 ? r : 0;
	return shard_state_type.decode(ret, bytes.at, bytes.len, 0, arena, err);
}

int steps_map(const struct shard_state *state, struct shard_map *ret, struct cell_error *err)
{
	if (shard_map_init(ret, state->count ?: SHARDS_DEFAULT, state->homes,
			   state->n_homes) &&
	    ret->n_common <= SHARDS_MAX)
		return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "the cluster has more shards than this celldb can use: upgrade it");
}

static int state_put(struct engine *engine, const struct shard_state *state,
		     struct cell_arena *arena, struct cell_error *err)
{
	struct cell_bytes bytes = message_encode(arena, &shard_state_type, state);
	struct layout_key key;

	if (!bytes.at)
		return no_memory(err, "a migration");
	layout_shard(&key);
	engine->is_dirty = true;
	return cell_store_put(&engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ bytes.at, bytes.len }, err);
}

/* ---- holding ---- */

static int store_hold(struct engine *engine, const char *store, struct cell_error *err)
{
	struct layout_key key;

	layout_hold(&key, store);
	return cell_store_put(&engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ "", 0 }, err);
}

/* It holds whole stores, since references tie their tables together. */
static int hold(struct engine *engine, const struct shard_change *change,
		struct cell_arena *arena, struct cell_error *err)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(engine->view.catalog, &n);
	int r = 0;

	for (size_t i = 0; r == 0 && change->drops_all && i < n; i++)
		r = store_hold(engine, tables[i]->store, err);
	if (change->drop)
		r = store_hold(engine, change->drop->store, err);
	if (r || !change->alter)
		return r;
	for (size_t i = 0; i < change->alter->n_declared; i++) {
		const struct macro_declared *declared = &change->alter->declared[i];
		struct table_table table;
		const char *from, *name;

		r = table_table_type.decode(&table, declared->body, declared->n_body, 0,
					    arena, err);
		if (r)
			return r;
		from = rename_split(former_path(&table), arena, &name);
		if (!from)
			return no_memory(err, "a migration");
		r = store_hold(engine, table.store, err);
		if (r == 0 && *from)
			r = store_hold(engine, from, err);
		if (r)
			return r;
	}
	return 0;
}

static int release(struct engine *engine, struct cell_error *err)
{
	struct layout_key all;

	layout_holds(&all);
	return alter_drop(engine, &all, err);
}

/* ---- steps ---- */

static int apply(struct engine *engine, const struct shard_change *change,
		 struct cell_arena *arena, struct cell_error *err)
{
	const struct catalog_peer peer = { .cell = change->cell,
					   .is_owner = change->is_owner };
	struct alter_report report;
	uint64_t rows;
	int r = 0;

	if (change->drop)
		r = drop_table(engine, change->drop, &rows, err);
	if (!change->alter)
		return r;
	for (size_t i = 0; r == 0 && i < change->alter->n_declared; i++) {
		const struct macro_declared *declared = &change->alter->declared[i];

		r = engine_look(engine, err);
		if (r == 0)
			r = alter_table(engine, &peer, declared->body, declared->n_body,
					change->alter, false, &report, arena, err);
	}
	return r;
}

static int choose(struct shard_state *state, uint32_t count, struct cell_error *err)
{
	if (count < 1 || count > SHARDS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%u shards: choose 1 to %d",
				 count, SHARDS_MAX);
	if (state->id && count != state->count)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the number of shards stays %u: it was fixed with the first "
				 "sharded table, as rows never change their shard",
				 state->count);
	state->count = count;
	return 0;
}

/* A step may come twice, or after a later one: two nodes may drive one migration. */
static bool is_due(const struct shard_state *state, const struct shard_step *step)
{
	bool is_current = state->id == step->id && state->is_pending;

	switch (step->kind) {
	case SHARD_STEP_KIND_BEGIN: return !state->is_pending && state->id == step->previous;
	case SHARD_STEP_KIND_SEED:
	case SHARD_STEP_KIND_HOLD: return state->id < step->id;
	case SHARD_STEP_KIND_DECIDE:
		return is_current && state->phase == SHARD_PHASE_CHECKING;
	case SHARD_STEP_KIND_END: return is_current || state->id < step->id;
	default: return true;
	}
}

static int advance(struct engine *engine, const struct shard_step *step,
		   struct shard_state *state, struct cell_arena *arena,
		   struct cell_error *err)
{
	int r = 0;

	switch (step->kind) {
	case SHARD_STEP_KIND_CHOOSE: return choose(state, step->count, err);
	case SHARD_STEP_KIND_SAVED:
	case SHARD_STEP_KIND_RESTORED: return home_steps_note(step, state, arena, err);
	case SHARD_STEP_KIND_SEED:
		state->id = step->id;
		return home_steps_seed(engine, step, arena, err);
	case SHARD_STEP_KIND_BEGIN:
		*state = (struct shard_state){ .count = state->count ?: SHARDS_DEFAULT,
					       .change = step->change,
					       .homes = state->homes,
					       .n_homes = state->n_homes,
					       .backups = state->backups,
					       .n_backups = state->n_backups };
		/* fall through */
	case SHARD_STEP_KIND_HOLD:
		state->id = step->id;
		state->is_pending = true;
		return hold(engine, step->change, arena, err);
	case SHARD_STEP_KIND_DECIDE:
		state->phase = step->phase;
		if (step->phase == SHARD_PHASE_UNDOING)
			return release(engine, err);
		return 0;
	case SHARD_STEP_KIND_END:
		if (step->phase == SHARD_PHASE_APPLYING)
			r = apply(engine, step->change, arena, err)
				    ?: home_steps_apply(engine, step->change, state, arena,
							err);
		state->id = step->id;
		state->is_pending = false;
		state->change = NULL;
		if (r < 0)
			return r;
		return release(engine, err);
	default:
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a step of kind %d", step->kind);
	}
}

/* What was prepared before the hold may still change the rows that are to be checked. */
static int drained_check(struct engine *engine, struct cell_error *err)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(engine->view.catalog, &n);
	int r = 0;

	for (size_t i = 0; r >= 0 && i < n; i++) {
		struct cell_store_bytes value;
		struct layout_key key;

		layout_hold(&key, tables[i]->store);
		r = cell_store_get(&engine->txn, layout_bytes(&key), &value, err);
		if (r == 0)
			r = alter_may(engine, tables[i], err);
	}
	return r < 0 ? r : 0;
}

int steps_take(struct engine *engine, const struct shard_step *step, struct shard_state *out,
	       struct cell_arena *arena, struct cell_error *err)
{
	uint64_t rows;
	int r = steps_state(&engine->view, out, arena, err);

	if (r == 0 && !step->change)
		r = cell_fail(err, CELL_INVALID_ARGUMENT, "a step without its change");
	if (r < 0 || !is_due(out, step))
		return r;
	if (step->kind == SHARD_STEP_KIND_DRAIN)
		return drained_check(engine, err);
	if (step->kind == SHARD_STEP_KIND_CHECK) {
		if (step->change->drops_all)
			return home_steps_check_empty(engine, err);
		if (!step->change->drop)
			return 0;
		return drop_check(engine, step->change->drop, &rows, err);
	}
	r = advance(engine, step, out, arena, err);
	if (r < 0)
		return r;
	return state_put(engine, out, arena, err);
}

/* ---- planning ---- */

struct regions {
	const char *const *names;
	size_t n;
	const struct table_table *declaration; /* the first table that names them */
};

static bool regions_are_equal(const struct regions *a, const struct regions *b)
{
	size_t same = 0;

	for (size_t i = 0; i < a->n; i++)
		for (size_t k = 0; k < b->n; k++)
			same += strcmp(a->names[i], b->names[k]) == 0;
	return a->n == b->n && same == a->n;
}

static const char *regions_print(const struct regions *regions, struct cell_arena *arena)
{
	const char *text = regions->names[0];

	for (size_t i = 1; text && i < regions->n; i++)
		text = cell_arena_printf(arena, "%s,%s", text, regions->names[i]);
	return text ?: "?";
}

static int regions_add(struct regions *all, const struct table_table *declaration,
		       struct cell_arena *arena, struct cell_error *err)
{
	struct regions own = { .declaration = declaration };

	if (table_regions(declaration, arena, &own.names, &own.n) < 0)
		return no_memory(err, "a migration");
	if (!all->n)
		*all = own;
	if (!own.n || regions_are_equal(all, &own))
		return 0;
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"table '%s' has the regions %s, but %s/%s has %s. All sharded tables "
		"share the shards: name the same regions, or none",
		declaration->name, regions_print(&own, arena), all->declaration->store,
		all->declaration->name, regions_print(all, arena));
}

static bool is_table(const struct catalog_table *table, const char *store, const char *name)
{
	return strcmp(table->store, store) == 0 && strcmp(table->name, name) == 0;
}

/* Whether TABLE is dropped, or gets one of the N declarations NEWS. */
static bool is_replaced(const struct catalog_table *table, const struct shard_change *change,
			const struct table_table *news, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (is_table(table, news[i].store, news[i].name) ||
		    is_table(table, news[i].store, former_name(&news[i])))
			return true;
	return change->drop && is_table(table, change->drop->store, change->drop->name);
}

/* Whether DECLARED would become a table's declaration. An older program's would not. */
static int is_new(const struct view *view, const struct shard_change *change,
		  const struct macro_declared *declared, struct cell_error *err)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	const struct catalog_table *table;
	int r = schema_new(&schema, declared->body, declared->n_body, err);

	if (r < 0)
		return r;
	table = catalog_by_former(view->catalog, schema);
	if (!table || !catalog_by_digest(view->catalog, table->id, schema->digest))
		return 1;
	return table->schema->version != schema->version &&
	       strcmp(change->cell, ALTER_COORDINATOR) == 0;
}

int steps_plan(const struct view *view, const struct shard_change *change,
	       struct shard_plan *out, struct cell_arena *arena, struct cell_error *err)
{
	size_t n_declared = change->alter ? change->alter->n_declared : 0;
	size_t n_news = 0, n_tables;
	struct table_table *news = cell_arena_calloc(arena, n_declared + 1, sizeof *news);
	const struct catalog_table *const *tables = catalog_tables(view->catalog, &n_tables);
	struct regions before = { 0 }, after = { 0 };
	int r = 0;

	if (!news)
		return no_memory(err, "a migration");
	for (size_t i = 0; r == 0 && i < n_declared; i++) {
		const struct macro_declared *declared = &change->alter->declared[i];

		r = is_new(view, change, declared, err);
		if (r > 0)
			r = table_table_type.decode(&news[n_news++], declared->body,
						    declared->n_body, 0, arena, err);
	}
	for (size_t i = 0; r == 0 && i < n_tables; i++) {
		r = regions_add(&before, tables[i]->schema->told, arena, err);
		if (r == 0 && !is_replaced(tables[i], change, news, n_news))
			r = regions_add(&after, tables[i]->schema->told, arena, err);
	}
	for (size_t i = 0; r == 0 && i < n_news; i++)
		r = regions_add(&after, &news[i], arena, err);
	*out = (struct shard_plan){ .is_needed = n_news || change->drop ||
						 change_is_of_homes(change),
				    .has_other_regions = !regions_are_equal(&before, &after),
				    .regions = after.names,
				    .n_regions = after.n };
	for (size_t i = 0; r == 0 && i < n_news; i++)
		out->has_new_home |= table_home_column(&news[i]) != 0;
	return r;
}
