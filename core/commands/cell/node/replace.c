#include <cell/internal/replace.h>

#include "core.cell.h"

#include <cell/cell.h>

static int spawn(struct cell_call *call, const char *cell, bool only_if_none,
		 uint64_t timeout_ms)
{
	const struct core_spawn_request in = { .cell = cell, .only_if_none = only_if_none };

	return core_spawn(cell_within_ms(call, timeout_ms), &in,
			  &(struct core_instance_info){ 0 });
}

int instance_replace(struct cell_call *call, const char *cell, uint64_t instance,
		     uint64_t timeout_ms)
{
	const struct core_retire_request in = { .cell = cell, .instance = instance };
	int err = spawn(call, cell, false, timeout_ms);
	bool has_room = err != CELL_RESOURCE_EXHAUSTED;

	if (err && has_room)
		return err;
	err = core_retire(cell_within_ms(call, timeout_ms), &in,
			  &(struct core_instance_info){ 0 });
	if (err && err != CELL_NOT_FOUND)
		return err;
	err = has_room ? 0 : spawn(call, cell, false, timeout_ms);
	/* A caller was quicker, and the node has started the successor for it. */
	return err == CELL_RESOURCE_EXHAUSTED ? spawn(call, cell, true, timeout_ms) : err;
}
