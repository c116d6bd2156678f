/* Faults of this node's place in the mesh. They are looked for when somebody asks. */
#pragma once

#include "gateway.h"

struct gateway_alarms_handlers;

void health_start(struct gateway *gateway);
void health_review(struct gateway *gateway);

/* A node has dialled this one, and has refused its key. WHY names that node's address. */
void health_note_refusal(struct gateway *gateway, const struct cell_error *why);
/* This node has founded a mesh, or has joined another's. */
void health_note_founding(struct gateway *gateway);
void health_note_join(struct gateway *gateway);

/* SELF is the gateway. */
extern const struct gateway_alarms_handlers health_alarms_handlers;
