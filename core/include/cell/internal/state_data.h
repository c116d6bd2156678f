/* Where a cell has its data, and whether its state folder holds any that a move would lose.
 */
#pragma once

#include <stdbool.h>

/* The node's own folder in the state directory. It has a file NAME for each disabled cell. */
#define DISABLED_FOLDER ".disabled"
/* With this after NAME, the file names the node whose instance has this node's data. */
#define BORROWED_SUFFIX ".borrowed"

/*
 * Sockets, pipes, empty folders, .cache, .npm and the node's own mark are no data. A folder
 * that cannot be read counts as data, and so do very many entries. Blocks briefly.
 */
bool state_has_data(const char *path);
