#include <cell/internal/command_known.h>

#include "core.cell.h"

#include <cell/cell.h>

int known_stop(struct command *command, const char *cell)
{
	const struct core_retire_request in = { .cell = cell };
	struct core_instance_info gone;
	int err =
		core_retire(cell_within_ms(command_call(command), KNOWN_STOP_MS), &in, &gone);

	return err == CELL_NOT_FOUND ? 0 : err;
}
