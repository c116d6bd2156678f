/*
 * cell db restore --region: a running cluster gets the rows of a region that it waits for.
 *
 * The cell takes the sharded tables of the backup when it starts. It sets them aside if the
 * cluster has rows already. Those with a home are then added, and the others are dropped.
 */
#include "restore.h"

#include "../move/location.h"

#include "core.cell.h"
#include "locator.cell.h"
#include "move.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_known.h>
#include <cell/internal/path.h>
#include <string.h>

/* For a cell that starts, and for shards that elect their leaders. */
#define PATIENCE_MS (120 * 1000)
#define LOOK_MS     200

struct region_restore {
	struct command *command;
	const char *region;
	struct locator_homes homes;
	struct celldb_table_list tables;
	struct move_outcome aside;
	struct move_order order;
};

typedef int step_fn(struct region_restore *it, struct cell_call *call);

static int step_retry(struct region_restore *it, step_fn *step)
{
	const uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;

	for (;;) {
		const int r = step(it, db_call(it->command, true));

		if ((r != CELL_UNAVAILABLE && r != CELL_ABORTED) ||
		    clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return r;
		(void)cell_sleep_ms(command_call(it->command), LOOK_MS);
	}
}

static int homes_read(struct region_restore *it, struct cell_call *call)
{
	return locator_list_homes(call, &(struct locator_homes_request){ 0 }, &it->homes);
}

static int tables_read(struct region_restore *it, struct cell_call *call)
{
	return celldb_admin_list_tables(call, &(struct celldb_tables_query){ .store = "" },
					&it->tables);
}

static int aside_read(struct region_restore *it, struct cell_call *call)
{
	return move_mover_leftovers(call, &(struct move_order){ 0 }, &it->aside);
}

static int order_run(struct region_restore *it, struct cell_call *call)
{
	return move_mover_replicate(call, &it->order, &(struct move_outcome){ 0 });
}

/* The cell moves the restored tables out of this folder by itself. */
static int move_check(struct region_restore *it, struct cell_call *call)
{
	struct core_node_status node;
	int r = core_status(command_call(it->command), &node) ?: tables_read(it, call);

	if (r < 0 || !path_exists(command_text(it->command, "%s/celldb/" LOCATION_ALONE,
					       node.statedir)))
		return r;
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"celldb has not moved the restored tables yet; see: cell health celldb");
}

static const struct locator_home *missing_find(const struct region_restore *it)
{
	for (size_t i = 0; i < it->homes.n_missing; i++)
		if (strcmp(it->homes.missing[i].region, it->region) == 0)
			return &it->homes.missing[i];
	return NULL;
}

/* Old rows must not come back into a region that works. */
static int region_check(struct region_restore *it)
{
	const int r = step_retry(it, homes_read);

	if (r < 0)
		return r;
	if (!missing_find(it))
		return command_fail(
			it->command, CELL_ALREADY_EXISTS,
			"the mesh does not wait for the rows of the region '%s'; see "
			"db-home(7)",
			it->region);
	if (!missing_find(it)->is_here)
		return command_fail(
			it->command, CELL_FAILED_PRECONDITION,
			"these rows stay in their region: run this on a node with "
			"the label region=%s",
			it->region);
	return 0;
}

static int cell_switch(struct command *command, bool is_disabled)
{
	const struct core_disable_request request = { .cell = "celldb",
						      .enable = !is_disabled };

	return core_disable(cell_within_ms(command_call(command), PATIENCE_MS), &request,
			    &(struct core_cell_info){ 0 });
}

static int file_place(struct command *command, const struct options *options)
{
	struct options sharded = *options;
	int r = cell_switch(command, true), enabled;

	sharded.only = (struct opts_list){ .items = { "sharded" }, .n = 1 };
	if (r == 0)
		r = known_stop(command, "celldb");
	if (r == 0)
		r = restore_quietly(command, &sharded);
	enabled = cell_switch(command, false);
	return r ?: enabled;
}

static bool has_place(const struct move_outcome *aside, const char *place)
{
	for (size_t i = 0; i < aside->n_tables; i++)
		if (strcmp(aside->tables[i].place, place) == 0)
			return true;
	return false;
}

/* Each region's backup has such a table, so the cluster has its rows already. */
static bool is_homeless(const struct region_restore *it, const struct move_moved *moved)
{
	for (size_t i = 0; i < it->tables.n_tables; i++) {
		const struct celldb_table_info *table = &it->tables.tables[i];

		if (strcmp(table->store, moved->store) == 0 &&
		    strcmp(table->name, moved->name) == 0)
			return !table->has_home;
	}
	return false;
}

/* BEFORE has the folders that are none of ours. */
static int rows_add(struct region_restore *it, const struct move_outcome *before)
{
	const char *folder = NULL;
	int r = step_retry(it, aside_read);

	for (size_t i = 0; r == 0 && i < it->aside.n_tables; i++) {
		const struct move_moved *moved = &it->aside.tables[i];

		if (has_place(before, moved->place))
			continue;
		folder = moved->place;
		it->order = (struct move_order){ .action = MOVE_ORDER_ACTION_ADD,
						 .from = folder,
						 .store = moved->store,
						 .name = moved->name };
		if (!is_homeless(it, moved))
			r = step_retry(it, order_run);
	}
	if (r == 0 && folder)
		r = step_retry(it, aside_read);
	if (r < 0 || !folder || !has_place(&it->aside, folder))
		return r;
	it->order = (struct move_order){ .action = MOVE_ORDER_ACTION_DROP, .from = folder };
	return step_retry(it, order_run);
}

int restore_region(struct command *command, const struct options *options)
{
	struct region_restore it = { .command = command, .region = options->region };
	struct move_outcome before;
	int r;

	if (options->into || options->only.n)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--region goes with neither --into nor --only");
	/* A run that was killed may have left the cell disabled. */
	r = cell_switch(command, false) ?: region_check(&it);
	r = r ?: step_retry(&it, aside_read);
	before = it.aside;
	r = r ?: file_place(command, options);
	r = r ?: step_retry(&it, move_check);
	r = r ?: rows_add(&it, &before);
	r = r ?: step_retry(&it, homes_read);
	if (r < 0)
		return r;
	if (missing_find(&it))
		return command_fail(
			command, CELL_DATA_LOSS,
			"the region '%s' still waits for rows; see: cell db replicate",
			it.region);
	if (command->is_json)
		return command_json(command, json_pack("{s:s}", "region", it.region));
	command_note(command, "the rows of the region '%s' are back", it.region);
	return 0;
}
