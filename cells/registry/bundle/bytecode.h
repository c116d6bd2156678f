/*
 * Python trusts most bytecode by its source's time, which a bundle does not keep. And a cell
 * cannot write to its folder. So each start would compile each module again.
 */
#pragma once

#include "inventory.h"

/*
 * If Python runs CONTENT, give each of its modules in FOLDER bytecode that Python checks by a
 * hash of the source. Returns whether a file has changed. A failure only costs speed. Blocks.
 */
bool bytecode_write(const char *folder, const struct registry_inventory *content);
