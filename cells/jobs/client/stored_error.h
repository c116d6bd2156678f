/*
 * A failed run or step has no result, so its `output` keeps the origin of its error: a byte
 * of enum cell_origin, then the error's text. The origin holds only for that text, because
 * the cell `jobs` may store another error and leave the output as it is.
 * One more byte, a 1, says that the error was transient, and that no retry was left.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/origin.h>
#include <string.h>

/* Such an output, in ARENA. It is empty without memory. */
struct cell_bytes cell_jobs_origin_encode(struct cell_arena *arena, enum cell_origin origin,
					  const char *text, bool is_given_up);

/* What such an OUTPUT says of the error with TEXT. */
enum stored_error { STORED_ERROR_UNKNOWN, STORED_ERROR_FINAL, STORED_ERROR_GIVEN_UP };

static inline enum stored_error stored_error_of(const char *text, const uint8_t *output,
						size_t n_output)
{
	const size_t len = strlen(text);

	if (n_output <= len || memcmp(output + 1, text, len) != 0)
		return STORED_ERROR_UNKNOWN;
	if (n_output == 1 + len)
		return STORED_ERROR_FINAL;
	if (n_output == 2 + len && output[1 + len] == 1)
		return STORED_ERROR_GIVEN_UP;
	return STORED_ERROR_UNKNOWN;
}

/* Make a stored error CALL's, and return its code. STATUS is as on the wire. */
int cell_jobs_error_repeat(struct cell_call *call, uint32_t status, const char *text,
			   const uint8_t *output, size_t n_output);
