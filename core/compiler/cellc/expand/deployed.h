/* A deployed program runs from its own copy, so a build must change nothing that it uses. */
#pragma once

#include <cell/arena.h>
#include <cell/call.h>
#include <stdbool.h>

/* Whether PROGRAM is deployed on CALL's node. False without a node. */
bool deployed_is(struct cell_call *call, const char *program);

/*
 * The line for the user who builds PROGRAM in the absolute FOLDER, in ARENA; NULL unless it
 * is deployed. Starts nothing.
 */
const char *deployed_advice(const char *program, const char *folder,
			    struct cell_arena *arena);
