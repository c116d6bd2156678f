/* Finds an application that has stayed half new, for the health. Pure. */
#pragma once

#include <cell/arena.h>
#include <stdint.h>

struct deploy_copies;
struct deploy_deployment;

/* A deploy goes on to its next cell within this time. */
#define APPLICATION_PAUSE_MS 15000

/*
 * The trouble of the application of WANTED, one of COPIES, in ARENA. Only one of its cells
 * has it. NULL if there is none, or no memory.
 */
const char *application_trouble(const struct deploy_copies *copies,
				const struct deploy_deployment *wanted, uint64_t wall_ms,
				struct cell_arena *arena);
