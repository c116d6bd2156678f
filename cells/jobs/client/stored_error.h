/*
 * A failed run or step has no result, so its `output` keeps the origin of its error: a byte
 * of enum cell_origin, then the error's text. The origin holds only for that text, because
 * the cell `jobs` may store another error and leave the output as it is.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/origin.h>

/* Such an output, in ARENA. It is empty without memory. */
struct cell_bytes cell_jobs_origin_encode(struct cell_arena *arena, enum cell_origin origin,
					  const char *text);

/* Make a stored error CALL's, and return its code. STATUS is as on the wire. */
int cell_jobs_error_repeat(struct cell_call *call, uint32_t status, const char *text,
			   const uint8_t *output, size_t n_output);
