/* The file in its state folder by which a cell with `start = deployed` starts with its node.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

bool deployed_mark_exists(void);
/* Write the file, and wait for the disk. Returns 0 or -errno. */
int deployed_mark_put(struct cell_error *err);
