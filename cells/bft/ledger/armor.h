/* Cards and charters as text that survives a mail: a label, and base64 with a checksum. Pure.
 */
#pragma once

#include <cell/codec.h>
#include <cell/message.h>

#define ARMOR_BYTES_MAX (64u << 20)

struct armor {
	const char *label;
	const char *noun; /* for errors */
	const struct cell_message_type *type;
};

extern const struct armor card_armor, charter_armor;

/* Both return text in ARENA, or NULL without memory. */
const char *base64_text(struct cell_arena *arena, const void *bytes, size_t len);
const char *armor_encode(const struct armor *armor, const void *message,
			 struct cell_arena *arena);

/* Returns 0, -ENOMEM or CELL_INVALID_ARGUMENT. White space does not count. */
int armor_decode(const struct armor *armor, const char *text, struct cell_arena *arena,
		 void *ret_message, struct cell_error *err);
