/* Whether a model keeps the rows of a batch apart. Pure. */
#pragma once

#include "onnx.h"

/*
 * Whether the operators of FILE prove that row I of each output depends only on row I of the
 * inputs. An unknown operator proves nothing, and neither does a full ARENA. No known one
 * loops, or takes a shape from its data.
 */
bool rows_are_independent(struct cell_bytes file, const struct onnx_signature *signature,
			  struct cell_arena *arena);

/* Whether FILE quantizes dynamically. The scale then depends on all rows. */
bool rows_share_a_scale(struct cell_bytes file);
