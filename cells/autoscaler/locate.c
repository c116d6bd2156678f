#include "locate.h"

#include "locator.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>

#define ASK_MS 1000
/* celldb waits a second for a shard without a leader, and then names the others. */
#define LEADERS_MS 2000

/* The node of --near, or the first deployer's. If that is gone, the nearest to it. */
static const struct node *origin_find(const struct deploy_placement *placement,
				      const struct mesh *mesh)
{
	for (size_t i = 0; i < placement->n_nearest; i++) {
		const struct node *node = mesh_find(mesh, placement->nearest[i]);

		if (node && node->state != NODE_GONE)
			return node;
	}
	for (size_t i = 0; i < mesh->n; i++)
		if (mesh->nodes[i].report)
			return &mesh->nodes[i];
	return NULL;
}

static int callers_locate(struct cell_call *call, const struct node *origin,
			  struct cell_arena *arena, struct locality *locality)
{
	struct nucleus_node_list list;
	const char *nucleus;
	int err;

	if (!origin || !origin->report)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the callers' node does not answer");
	nucleus = cell_arena_printf(arena, "nucleus@%s", origin->name);
	locality->origin = cell_arena_strdup(arena, origin->name);
	if (!nucleus || !locality->origin)
		return no_memory(cell_error_slot(call), "a name");
	err = nucleus_nodes(cell_to(cell_within_ms(call, ASK_MS), nucleus, 0), &list);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "the round trips of %s",
				 origin->name);
	return message_copy(arena, &nucleus_node_list_type, &list, &locality->from_origin,
			    cell_error_slot(call));
}

static int table_locate(struct cell_call *call, const struct deploy_table_name *name,
			struct cell_arena *arena, struct locality *locality)
{
	const struct locator_table table = { .store = name->store, .name = name->name };
	struct locator_map map;
	const char **all;
	int err = locator_locate(cell_within_ms(call, LEADERS_MS), &table, &map);

	/* The first instance creates it. */
	if (err == CELL_NOT_FOUND)
		return 0;
	if (err)
		return cell_wrap(cell_error_slot(call), err, "the leaders of table %s",
				 name->name);
	all = array_copy(arena, locality->leaders, locality->n_leaders, map.n_leaders + 1,
			 sizeof *all);
	if (!all)
		return no_memory(cell_error_slot(call), "the leaders");
	locality->leaders = all;
	for (size_t i = 0; i < map.n_leaders; i++) {
		const char *leader = cell_arena_strdup(arena, map.leaders[i]);

		if (!leader)
			return no_memory(cell_error_slot(call), "the leaders");
		if (leader[0])
			all[locality->n_leaders++] = leader;
	}
	return 0;
}

struct locality locate_now(struct cell_call *call, const struct deploy_deployment *wanted,
			   const struct mesh *mesh, struct cell_arena *arena)
{
	const struct deploy_goals *goals = goals_wanted(wanted);
	struct locality locality = { 0 };
	int err = 0;

	if (goals->n_budgets)
		err = callers_locate(call, origin_find(wanted->placement, mesh), arena,
				     &locality);
	for (size_t i = 0; !err && i < goals->n_tables; i++)
		err = table_locate(call, &goals->tables[i], arena, &locality);
	if (err)
		locality.failure =
			cell_arena_printf(arena, "moves wait for a measurement: %s",
					  cell_error(call)->text)
				?: "no memory";
	return locality;
}

void locate(struct cell_call *call, struct deployment *deployment, const struct mesh *mesh)
{
	const struct deploy_deployment *wanted = &deployment->wanted;
	struct cell_arena arena = { 0 };

	if (deployment->located_attempt == wanted->attempt &&
	    clock_ms(CLOCK_MONOTONIC) - deployment->located_ms < MOVE_LOOK_MS)
		return;
	deployment->tracker.place.locality = locate_now(call, wanted, mesh, &arena);
	cell_arena_deinit(&deployment->located);
	deployment->located = arena;
	deployment->located_attempt = wanted->attempt;
	deployment->located_ms = clock_ms(CLOCK_MONOTONIC);
}
