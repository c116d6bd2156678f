#pragma once

#include <cell/arena.h>

/* All that FROM has allocated counts as TO's newest allocation. FROM is empty afterwards. */
void arena_move(struct cell_arena *to, struct cell_arena *from);

/*
 * Give ARENA, which is empty, a small first chunk. That is for one of many calls that wait:
 * most need little, and the rest of a whole chunk would cost as much as their stack.
 */
void arena_start_small(struct cell_arena *arena);
