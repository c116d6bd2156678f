#pragma once

#include <cell/arena.h>

/* All that FROM has allocated counts as TO's newest allocation. FROM is empty afterwards. */
void arena_move(struct cell_arena *to, struct cell_arena *from);
