/* Whether a cell's state folder holds anything that a move would lose. */
#pragma once

#include <stdbool.h>

/*
 * Sockets, pipes, empty folders, .cache, .npm and the node's own mark are no data. A folder
 * that cannot be read counts as data, and so do very many entries. Blocks briefly.
 */
bool state_has_data(const char *path);
