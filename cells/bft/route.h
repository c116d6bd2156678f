/* Brings a call to the node with the mesh's validator. */
#pragma once

#include "state.h"

/* Ask the other nodes, and set bft->validator_node. It is "" if none has the validator. */
int route_find(struct bft *bft, struct cell_call *call);

/* Whether this node must pass CALL on. */
bool route_is_remote(const struct bft *bft, struct cell_call *call);

/* Call the METHOD of the service Bft there, by its name in the .proto file. */
int route_forward(struct bft *bft, struct cell_call *call, const char *method, const void *in,
		  void *out);
