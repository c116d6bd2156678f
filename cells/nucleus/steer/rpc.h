/* The methods of proto/steering.proto. */
#pragma once

#include "../nucleus.h"

int steering_start(struct nucleus *nucleus, struct cell_call *call);
