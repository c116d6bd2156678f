/* Helpers for the servers of proto/ops_subject.proto. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <core.cell.h>
#include <ops_subject.cell.h>
#include <string.h>

/* For each handler of Holder. Returns 0, or an error in CALL. Waits. */
static inline int holder_check(struct cell_call *call)
{
	struct core_node_status own;
	int err = core_status(call, &own);

	if (err)
		return err;
	if (facts_caller_is(call, "security") &&
	    strcmp(cell_call_peer(call)->node, own.node) == 0)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only this node's cell security may ask for personal data");
}

static inline struct ops_held_value held_text(const char *name, const char *text)
{
	return (struct ops_held_value){ .name = name,
					.n_value = strlen(text),
					.value = (const uint8_t *)text };
}
