/* Messages as bytes, in an arena: to store, sign or compare them. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/codec.h>
#include <cell/internal/memory.h>
#include <cell/message.h>

/* For a MESSAGE that cannot be encoded: CELL_OUT_OF_RANGE if a time or tag is why, else 0. */
int message_check_ranges(const struct cell_message_type *type, const void *message,
			 struct cell_error *err);

/* MESSAGE, encoded. `at` is NULL without memory, or if it cannot be encoded. */
static inline struct cell_bytes message_encode(struct cell_arena *arena,
					       const struct cell_message_type *type,
					       const void *message)
{
	size_t bound = type->bound(message);
	uint8_t *bytes = bound == SIZE_MAX ? NULL : cell_arena_alloc(arena, bound + 1);

	return (struct cell_bytes){
		.at = bytes,
		.len = bytes ? (size_t)(type->encode(message, bytes) - bytes) : 0,
	};
}

/* Fill MESSAGE from BYTES; all that it points to is in ARENA. As the type's decode(). */
static inline int message_decode(struct cell_arena *arena, const struct cell_message_type *type,
				 struct cell_bytes bytes, void *message, struct cell_error *err)
{
	return type->decode(message, bytes.at, bytes.len, 0, arena, err);
}

/* A copy of MESSAGE in ARENA, with no NULL where text belongs. NULL as for message_encode().
 */
static inline void *message_clone(struct cell_arena *arena,
				  const struct cell_message_type *type, const void *message)
{
	struct cell_bytes bytes = message_encode(arena, type, message);
	void *copy = cell_arena_alloc(arena, type->size);

	/* In place: the bytes are ours, and have a spare one behind them. */
	if (!bytes.at || !copy ||
	    type->decode(copy, bytes.at, bytes.len, CELL_DECODE_IN_PLACE, arena, NULL) < 0)
		return NULL;
	return copy;
}

/* Make TO a copy of FROM, with all that it points to in ARENA. Errors as above. */
static inline int message_copy(struct cell_arena *arena, const struct cell_message_type *type,
			       const void *from, void *to, struct cell_error *err)
{
	struct cell_bytes bytes = message_encode(arena, type, from);

	return bytes.at ? message_decode(arena, type, bytes, to, err)
			: no_memory(err, "a %s", type->name);
}
