/* Finds outputs that cannot have the size which their model declares. Pure. */
#pragma once

#include "onnx.h"

/* The count of OUTPUT's values is a multiple of this. 1 if the operators do not tell. */
uint64_t width_of(struct cell_bytes file, const struct onnx_value *output,
		  struct cell_arena *arena);
