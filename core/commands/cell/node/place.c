#include <cell/internal/place.h>

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_node.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/foreign.h>
#include <cell/internal/guess.h>
#include <cell/internal/optional.h>
#include <string.h>

/* For a line that only helps. */
#define ELSEWHERE_MS 2000
/* Of a machine that is silent the gateway tells within 4 s; who is later is stuck. */
#define THERE_MS 5000

struct place place_of(const char *name)
{
	struct place place = { .cell = "" };
	size_t len = name ? strcspn(name, "@") : 0;

	if (name)
		(void)snprintf(place.cell, sizeof place.cell, "%.*s", (int)len, name);
	place.node = name && name[len] ? name + len + 1 : NULL;
	return place;
}

const char *place_name(struct cell_call *call, const struct place *place, const char *cell)
{
	const char *name =
		place->node ? cell_arena_printf(cell_arena(call), "%s@%s", cell, place->node)
			    : cell;

	return name ? name : "";
}

int place_list_instances(struct cell_call *call, const struct place *place,
			 const struct core_list_request *in,
			 struct core_instance_page *ret_page)
{
	int err;

	if (!place->node)
		return core_list_instances(call, in, ret_page);
	if (foreign_has_prefix(place->node))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "another mesh does not list its processes; `cell discover "
				   "%s@%.60s` shows the instances that serve this one",
				   place->cell, place->node);
	err = nucleus_list_instances(cell_within_ms(call, THERE_MS),
				     &(struct nucleus_list_request){ .node = place->node,
								     .list = in },
				     ret_page);
	return err == CELL_DEADLINE_EXCEEDED
		       ? cell_refuse(call, err, "no answer from %s in time", place->node)
		       : err;
}

/* One that starts is asked as well: the call waits for it. */
static bool has_nucleus(struct cell_call *call)
{
	struct core_node_status status;

	return (core_status(call, &status) == 0 && strcmp(status.resolver, "nucleus") == 0) ||
	       node_runs(call, "nucleus");
}

/* *ret_name NULL: it runs nowhere. CELL_UNAVAILABLE: not all nodes were heard yet. */
static int elsewhere_find(struct cell_call *call, const char *cell, const char **ret_name)
{
	const struct nucleus_query query = { .cell = cell, .node = "", .limit = 1 };
	struct cell_call *limited = cell_within_ms(call, ELSEWHERE_MS);
	struct nucleus_discover_cursor found;
	const struct nucleus_entry *entry;

	*ret_name = NULL;
	if (!has_nucleus(limited))
		return 0;
	found = nucleus_discover(limited, &query);
	while ((entry = nucleus_discover_next(&found)))
		*ret_name = cell_arena_printf(cell_arena(call), "%s@%s", entry->cell,
					      entry->node);
	return nucleus_discover_end(&found);
}

const char *place_elsewhere(struct cell_call *call, const char *cell)
{
	const char *name;

	return elsewhere_find(call, cell, &name) ? NULL : name;
}

int place_check_node(struct cell_call *call, const char *node)
{
	struct guess guess = { .word = node };
	struct nucleus_node_list list;

	if (foreign_has_prefix(node) || !has_nucleus(call) ||
	    nucleus_nodes(cell_within_ms(call, ELSEWHERE_MS), &list))
		return 0;
	for (size_t i = 0; i < list.n_nodes; i++) {
		if (strcmp(list.nodes[i].name, node) == 0)
			return 0;
		guess_try(&guess, list.nodes[i].name);
	}
	if (guess.best)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "the mesh has no node '%.63s' (did you mean '%s'?)", node,
				   guess.best);
	return cell_refuse(call, CELL_NOT_FOUND,
			   "the mesh has no node '%.63s' (cell topology lists them)", node);
}

int place_check_cell(struct cell_call *call, const char *cell)
{
	struct guess guess = { .word = cell };
	const struct core_cell_info *cells;
	const char *elsewhere;
	size_t n;
	int err;

	/* Of another node: only what runs there is known here. */
	if (place_of(cell).node)
		return 0;
	err = node_cells(call, &cells, &n);
	if (err)
		return err;
	for (size_t i = 0; i < n; i++) {
		if (strcmp(cells[i].name, cell) == 0)
			return 0;
		guess_try(&guess, cells[i].name);
	}
	err = elsewhere_find(call, cell, &elsewhere);
	if (elsewhere || err == CELL_UNAVAILABLE)
		return elsewhere ? 0 : err;
	if (optional_advice_for_cell(cell))
		return cell_refuse(call, CELL_NOT_FOUND, "no such cell: '%s' (%s)", cell,
				   optional_advice_for_cell(cell));
	if (verb_exists(cell))
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"no such cell: '%.63s' is a command (run: cell %.63s --help)", cell,
			cell);
	if (guess.best)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "no such cell: '%.63s' (did you mean '%s'?)", cell,
				   guess.best);
	return cell_refuse(call, CELL_NOT_FOUND,
			   "no such cell: '%.63s' (cell ps -a lists all cells)", cell);
}
