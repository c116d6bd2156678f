/* The spellings of personal.h that programs and tools must share. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/internal/text.h>

#define PERSONAL_SEALED "__sealed"
#define PERSONAL_HASH   "__hash"
#define PERSONAL_STAMP  "cell__stamp"

/* One for all columns: their names and numbers may change, and their hashes must not. */
#define PERSONAL_HASH_DOMAIN "column"

/* A UUID as the id of a subject. NULL without memory. */
static inline const char *personal_uuid_print(const uint8_t id[static 16],
					      struct cell_arena *arena)
{
	return cell_arena_printf(
		arena, "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x",
		id[0], id[1], id[2], id[3], id[4], id[5], id[6], id[7], id[8], id[9], id[10],
		id[11], id[12], id[13], id[14], id[15]);
}
