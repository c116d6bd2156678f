/* Places a deployment that is only planned, for `cell deploy --plan`. Pure. */
#pragma once

#include "decide.h"

/*
 * Copy MESH into ARENA, as if its nodes had heard of PLANNED from the node SENDER.
 * PLANNED has one revision. 0 or -ENOMEM.
 */
int preview_mesh(const struct mesh *mesh, const struct deploy_deployment *planned,
		 const char *sender, struct cell_arena *arena, struct mesh *ret_mesh);

/* Give RECORD its shares in such a MESH. 0 or -ENOMEM. */
int preview_place(struct record *record, struct mesh *mesh, struct place_memory *memory,
		  struct cell_arena *arena);
