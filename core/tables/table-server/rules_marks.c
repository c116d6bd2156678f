/* Keeps a node outside the mesh from changing a deployed table: see struct rules_marks. */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/macro.h>
#include <core.cell.h>
#include <string.h>

/* Two nodes of one machine may have the same name. */
static int node_describe(struct cell_call *call, const char **ret_node)
{
	struct core_node_status status;
	int r = core_status(call, &status);

	if (r < 0)
		return r;
	*ret_node =
		cell_arena_printf(cell_arena(call), "%s (%s)", status.node, status.statedir);
	return *ret_node ? 0 : no_memory(cell_error_slot(call), "a name");
}

void rules_marks_put(struct cell_macro_work *work)
{
	struct cell_call *call = cell_macro_call(work);
	const struct cell_peer *peer = cell_call_peer(call);
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(work, &n);
	const char *node = NULL;
	int r;

	if (peer->is_outside || !rules_is_deployed(call, peer->cell))
		return;
	r = node_describe(call, &node);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct cell_bytes body = { .at = all[i]->body, .len = all[i]->n_body };
		struct past its;

		r = rules_past_decode(call, body, &its);
		if (r == 0)
			r = rules_engine.marks->put(call, rules_engine.self, its.table, node);
	}
	/* The instance must start, also while the server only reads. */
	if (r < 0)
		cell_log(CELL_LOG_WARN, "table", "not_marked_as_deployed", "of=%s status=%s",
			 peer->cell, cell_status_name(r));
}

int rules_mark_check(struct cell_macro_work *work, const struct macro_declared *declared,
		     const struct table_table *table)
{
	struct cell_call *call = cell_macro_call(work);
	const char *marked = NULL, *own = NULL;
	int r = rules_engine.marks->get(call, rules_engine.self, table, &marked);

	if (r == 0 && marked)
		r = node_describe(call, &own);
	if (r < 0)
		return cell_provision_refuse(work, declared, r, "%s", cell_error(call)->text);
	/* This node has marked it, and so knows that the deployment has ended. */
	if (!marked || strcmp(marked, own) == 0)
		return 0;
	return cell_provision_refuse(
		work, declared, CELL_FAILED_PRECONDITION,
		"table %s is deployed on %s, so only `cell deploy` changes it; give this node a "
		"database of its own; if this is a copy, or that deployment has ended, run `%s`",
		table->name, marked, rules_engine.marks->clear_statement);
}
