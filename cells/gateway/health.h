/* Faults of this node's place in the mesh. They are looked for when somebody asks. */
#pragma once

#include "gateway.h"

void health_start(struct gateway *gateway);

/* A node has dialled this one, and has refused its key. WHY names that node's address. */
void health_note_refusal(struct gateway *gateway, const struct cell_error *why);
