/* Faults of this node's place in the mesh. They are looked for when somebody asks. */
#pragma once

#include "gateway.h"

void health_start(struct gateway *gateway);
