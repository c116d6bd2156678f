/* Some cells subscribe to their own topic only at their first use. */
#pragma once

#include "backup.h"

/* Let each one subscribe whose topic the running node has. It warns of a failure. Blocks. */
void readers_resume(struct command *command, const char *statedir);
