/* A cell's state folder. */
#pragma once

#include <stdlib.h>

/*
 * Its path, or NULL if the cell has none. That is the path which people see outside the
 * sandbox, if it works inside, too. So a message may show any path that is built on it.
 */
static inline const char *cell_state_folder(void)
{
	const char *outside = getenv("CELL_STATE_PATH");

	return outside ? outside : getenv("CELL_STATEDIR");
}
