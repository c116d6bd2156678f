#include "local_data.h"

#include "holding.h"
#include "instances.h"

#include <cell/internal/clock.h>
#include <cell/internal/deliver.h>
#include <cell/internal/table/engine.h>

/* For all deployments together, because the autoscaler waits. */
#define ASK_MS 500
/* A program may make a table or a topic long after its start. */
#define REPEAT_MS 30000

/* A later value wins over an earlier one. */
enum finding { FOUND_NOTHING, FOUND_UNKNOWN, FOUND_DATA };

static enum finding finding_add(enum finding a, enum finding b)
{
	return a > b ? a : b;
}

/* A list does not tell which items are shared, so each is counted. */
static enum finding items_find(struct cell_call *keeper, const char *item)
{
	struct ops_amounts listed, counted;

	if (!item ||
	    ops_inventory_count(keeper, &(struct ops_items){ .n_items = 1, .items = &item },
				&listed))
		return FOUND_UNKNOWN;
	for (size_t i = 0; i < listed.n_amounts; i++) {
		const struct ops_items one = { .n_items = 1,
					       .items = &listed.amounts[i].item };

		if (ops_inventory_count(keeper, &one, &counted))
			return FOUND_UNKNOWN;
		if (counted.n_amounts && !counted.amounts[0].is_shared)
			return FOUND_DATA;
	}
	return FOUND_NOTHING;
}

/* Ask KEEPER for the item "KIND CELL/NAME", as in proto/ops_inventory.proto. */
static enum finding keeper_ask(struct cell_call *call, const char *keeper, const char *kind,
			       const char *cell, const char *name)
{
	struct core_cell_info info;

	if (cell_look_up(call, keeper, &info))
		return FOUND_UNKNOWN;
	if (!info.name || info.of_user || !info.has_state)
		return FOUND_NOTHING;
	if (info.state != CORE_INSTANCE_STATE_READY)
		return FOUND_UNKNOWN;
	return items_find(cell_to(call, keeper, 0),
			  cell_arena_printf(cell_arena(call), "%s %s/%s", kind, cell, name));
}

static enum finding keepers_ask(struct cell_call *call, const char *cell)
{
	/* The list of all tables leaves out those of buckets and events. */
	static const char *const tables[] = { "*", "cell_blobs", "cell_events" };
	enum finding found = keeper_ask(call, STREAM_CELL, "topic", cell, "*");

	found = finding_add(found, keeper_ask(call, STREAM_CELL, "group", cell, "*"));
	found = finding_add(found, keeper_ask(call, "jobs", "job", cell, "*"));
	table_engine_each(engine) {
		if (table_engine_has(engine, ENGINE_SAME_ROWS))
			continue;
		for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
			found = finding_add(found, keeper_ask(call, engine->name, "table",
							      cell, tables[i]));
	}
	return found;
}

static enum finding data_find(struct holding *holding, struct cell_call *call)
{
	struct local_data *last = &holding->local_data;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct core_cell_info info;

	if (!holding_is_tied_here(holding, holding->nucleus->node))
		return FOUND_UNKNOWN;
	if (holding->wanted.placement->has_tables)
		return FOUND_DATA;
	if (cell_look_up(call, holding->cell, &info) || !info.name)
		return FOUND_UNKNOWN;
	if (info.has_files)
		return FOUND_DATA;
	if (last->generation == holding->wanted.generation && now_ms < last->next_ms)
		return last->is_found ? FOUND_DATA : FOUND_UNKNOWN;
	last->generation = holding->wanted.generation;
	last->next_ms = now_ms + REPEAT_MS;
	return keepers_ask(call, holding->cell);
}

void local_data_check(struct nucleus *nucleus, struct cell_call *call)
{
	struct cell_call *limited = cell_within_ms(call, ASK_MS);
	struct holding *holding;

	list_walk(holding, &nucleus->agent.holdings, struct holding, in_agent) {
		const enum finding found = data_find(holding, limited);

		holding->local_data.is_known = found != FOUND_UNKNOWN;
		holding->local_data.is_found = found == FOUND_DATA;
	}
}
