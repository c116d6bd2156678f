/* cell stream replicate */
#pragma once

#include "stream.cell.h"

#include <cell/internal/command.h>

/* CALL is the command's, with time for a long move. Fails if a node keeps messages. */
int replicate(struct command *command, struct cell_call *call,
	      const struct stream_name *name);
