/* An arena for each test: TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown). */
#pragma once

#include <cell/arena.h>

static struct cell_arena arena;

static inline void arena_setup(void)
{
	cell_arena_init(&arena, 0);
}

static inline void arena_teardown(void)
{
	cell_arena_deinit(&arena);
}
