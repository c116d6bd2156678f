#include "stored_error.h"

#include <cell/cell.h>
#include <string.h>

struct cell_bytes cell_jobs_origin_encode(struct cell_arena *arena, enum cell_origin origin,
					  const char *text, bool is_given_up)
{
	const size_t len = strlen(text);
	uint8_t *bytes = cell_arena_alloc(arena, 2 + len);

	if (!bytes)
		return (struct cell_bytes){ 0 };
	bytes[0] = (uint8_t)origin;
	memcpy(bytes + 1, text, len);
	bytes[1 + len] = 1;
	return (struct cell_bytes){ .at = bytes, .len = 1 + len + is_given_up };
}

int cell_jobs_error_repeat(struct cell_call *call, uint32_t status, const char *text,
			   const uint8_t *output, size_t n_output)
{
	enum cell_origin origin = CELL_ORIGIN_OTHER;

	if (stored_error_of(text, output, n_output) != STORED_ERROR_UNKNOWN)
		origin = output[0];
	return cell_refuse_as(call, origin, cell_status_from_wire(status), "%s", text);
}
