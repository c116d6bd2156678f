#include "route.h"

#include "health.h"
#include "keys.h"

#include <cell/internal/memory.h>
#include <core.cell.h>
#include <nucleus.cell.h>
#include <stdio.h>

#define PROBE_MS 3000

static bool is_forwarded(struct cell_call *call)
{
	return strcmp(cell_call_peer(call)->cell, BFT_CELL) == 0;
}

static int node_call(struct cell_call *call, const char *node, struct cell_call **ret_call)
{
	const char *name = cell_arena_printf(cell_arena(call), BFT_CELL "@%s", node);

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	*ret_call = cell_to(call, name, 0);
	return 0;
}

static bool has_validator(struct cell_call *call, const char *node,
			  struct bft_overview *overview)
{
	return node_call(call, node, &call) == 0 &&
	       bft_status(cell_within_ms(call, PROBE_MS), overview) == 0 &&
	       overview->state != BFT_STATE_RESTORED && overview->state != BFT_STATE_REPLACED;
}

int route_find(struct bft *bft, struct cell_call *call)
{
	char best[sizeof bft->validator_node] = "";
	struct nucleus_discover_cursor cursor;
	const struct nucleus_entry *entry;
	struct core_node_status status;
	const int r = core_status(call, &status);
	uint64_t height = 0;

	if (r < 0 || !*status.resolver)
		return r;
	cursor = nucleus_discover(call, &(struct nucleus_query){ .cell = BFT_CELL });
	while ((entry = nucleus_discover_next(&cursor))) {
		struct bft_overview overview;

		/* A lost node that returns may not know of its successor, but it is behind.
		 */
		if (strcmp(entry->node, bft->node) == 0 ||
		    !has_validator(call, entry->node, &overview) || overview.height < height)
			continue;
		height = overview.height;
		(void)snprintf(best, sizeof best, "%s", entry->node);
	}
	memcpy(bft->validator_node, best, sizeof best);
	return nucleus_discover_end(&cursor);
}

bool route_is_remote(const struct bft *bft, struct cell_call *call)
{
	enum role role;

	if (!bft->ledger)
		return true;
	role = keys_role(bft, call);
	return role == ROLE_RESTORED || role == ROLE_REPLACED;
}

static int refuse_alone(const struct bft *bft, struct cell_call *call)
{
	if (bft->ledger && health_require(bft, call) < 0)
		return CELL_UNAVAILABLE;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"this mesh is in no ledger, or the node with its validator is down; see cell-bft(7)");
}

static const struct cell_method *method_find(const char *name)
{
	size_t i = 0;

	while (strcmp(bft_methods[i].name, name) != 0) {
		i++;
		cell_assert(i < bft_service.n_methods);
	}
	return &bft_methods[i];
}

int route_forward(struct bft *bft, struct cell_call *call, const char *method, const void *in,
		  void *out)
{
	int r = 0;

	if (is_forwarded(call))
		return refuse_alone(bft, call);
	if (!*bft->validator_node)
		r = route_find(bft, call);
	if (r < 0)
		return r;
	if (!*bft->validator_node) {
		if (!cell_call_peer(call)->is_owner)
			bft->missed = cell_time_now();
		return refuse_alone(bft, call);
	}
	bft->missed = 0;
	r = node_call(call, bft->validator_node, &call)
		    ?: cell_invoke(call, &bft_ref, method_find(method), in, out);
	if (r == CELL_NOT_FOUND) {
		/* A node that has left the mesh must not look like a missing row. */
		const struct cell_error error = *cell_error(call);

		if (has_validator(call, bft->validator_node, &(struct bft_overview){ 0 }))
			*cell_error_slot(call) = error;
		else
			r = cell_refuse(call, CELL_UNAVAILABLE,
					"the validator's node is gone");
	}
	if (r == CELL_UNAVAILABLE || r == CELL_FAILED_PRECONDITION ||
	    cell_call_is_cancelled(call))
		*bft->validator_node = '\0';
	return r;
}
