#include "marks.h"

#include <cell/cell.h>
#include <cell/linked.h>
#include <errno.h>
#include <string.h>

/* Tags of descriptor.proto. A generated message or field begins with its name. */
#define TAG_FIELD   (2 << 3 | 2)
#define TAG_OPTIONS (8 << 3 | 2)

/* The option (cell.secret) = true. */
static const uint8_t secret[] = { 0xc0, 0x83, 0x67, 1 };

/* The value of the first part of BYTES. That has a tag of one byte, and a length. */
static struct cell_bytes first_of(struct cell_bytes bytes)
{
	const struct cell_varint len = cell_decode_varint(bytes.at + 1, bytes.at + bytes.len);

	return (struct cell_bytes){ .at = len.at, .len = len.value };
}

static bool is_named(struct cell_bytes described, const char *name)
{
	const struct cell_bytes own = first_of(described);

	return own.len == strlen(name) && memcmp(own.at, name, own.len) == 0;
}

static bool is_secret(struct cell_bytes message, struct cell_bytes field)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++) {
		const struct cell_linked_mark *mark = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_MARK && mark->option_len == sizeof secret &&
		    memcmp(mark->option, secret, sizeof secret) == 0 &&
		    is_named(message, mark->name) && is_named(field, mark->field))
			return true;
	}
	return false;
}

int cell_topic_mark_secrets(struct cell_bytes *message, struct cell_arena *arena)
{
	/* The option is shorter than any field. */
	uint8_t *copy = cell_arena_alloc(arena, 2 * message->len), *out = copy;
	const uint8_t *at = message->at, *end = at + message->len;

	if (!copy)
		return -ENOMEM;
	while (at < end) {
		const struct cell_bytes part =
			first_of((struct cell_bytes){ .at = at, .len = (size_t)(end - at) });

		*out++ = *at;
		if (*at == TAG_FIELD && is_secret(*message, part)) {
			out = cell_encode_varint(out, part.len + 2 + sizeof secret);
			out = mempcpy(out, part.at, part.len);
			*out++ = TAG_OPTIONS;
			out = cell_encode_bytes(out, secret, sizeof secret);
		} else {
			out = cell_encode_bytes(out, part.at, part.len);
		}
		at = part.at + part.len;
	}
	*message = (struct cell_bytes){ .at = copy, .len = (size_t)(out - copy) };
	return 0;
}
