#include "stored_error.h"

#include <cell/cell.h>
#include <string.h>

struct cell_bytes cell_jobs_origin_encode(struct cell_arena *arena, enum cell_origin origin,
					  const char *text)
{
	const size_t len = strlen(text);
	uint8_t *bytes = cell_arena_alloc(arena, 1 + len);

	if (!bytes)
		return (struct cell_bytes){ 0 };
	bytes[0] = (uint8_t)origin;
	memcpy(bytes + 1, text, len);
	return (struct cell_bytes){ .at = bytes, .len = 1 + len };
}

int cell_jobs_error_repeat(struct cell_call *call, uint32_t status, const char *text,
			   const uint8_t *output, size_t n_output)
{
	const size_t len = strlen(text);
	enum cell_origin origin = CELL_ORIGIN_OTHER;

	if (n_output == 1 + len && memcmp(output + 1, text, len) == 0)
		origin = output[0];
	return cell_refuse_as(call, origin, cell_status_from_wire(status), "%s", text);
}
