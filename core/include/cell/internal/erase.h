/* What the servers of proto/ops_erase.proto share. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <ops_erase.cell.h>

/* For a handler of Eraser.Erase. Returns 0, or an error in CALL. Waits. */
static inline int erasure_check(struct cell_call *call)
{
	struct core_node_status own;
	int err = core_status(call, &own);

	if (err)
		return err;
	if (facts_caller_is(call, "nucleus") &&
	    strcmp(cell_call_peer(call)->node, own.node) == 0)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only this node's nucleus erases data");
}

static inline bool erasure_has(const struct ops_erasure *erasure, const char *program)
{
	return strings_have(erasure->programs, erasure->n_programs, program);
}

/* Add ITEM to OUT; with a REASON, as one that stays. ITEM is NULL if memory was short. */
static inline int erased_add(struct cell_call *call, struct ops_erased *out, const char *item,
			     const char *reason)
{
	const struct ops_spared spared = { .item = item, .reason = reason };

	if (!item)
		return no_memory(cell_error_slot(call), "a name");
	if (reason)
		return cell_append(call, out->n_spared, out->spared, spared);
	return cell_append(call, out->n_items, out->items, item);
}
