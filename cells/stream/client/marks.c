#include "marks.h"

#include <cell/cell.h>
#include <cell/linked.h>
#include <errno.h>
#include <string.h>

/* Tags of descriptor.proto. A generated message or field begins with its name. */
#define TAG_FIELD   (2 << 3 | 2)
#define TAG_MESSAGE_OPTIONS (7 << 3 | 2)
#define TAG_FIELD_OPTIONS   (8 << 3 | 2)
/* The tag and the lengths that one option may add. */
#define FRAMING_MAX 16

/* Of marks.proto and security_marks.proto. */
enum { MARK_SECRET = 211000, MARK_SUBJECT = 211070, MARK_SEALED = 211072 };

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

/* RECORD as a mark of MESSAGE that a topic's schema needs; or NULL. */
static const struct cell_linked_mark *mark_of(const struct cell_linked *record,
					      struct cell_bytes message)
{
	const struct cell_linked_mark *mark = (const void *)record;
	const uint8_t *option;
	uint64_t number;

	if (record->kind != CELL_LINKED_MARK || *mark->service ||
	    !is_named(message, mark->name))
		return NULL;
	option = (const uint8_t *)mark->option;
	number = cell_decode_varint(option, option + mark->option_len).value >> 3;
	if (number == MARK_SECRET || (number >= MARK_SUBJECT && number <= MARK_SEALED))
		return mark;
	return NULL;
}

/* Write the options of FIELD, or without one those of MESSAGE. */
static uint8_t *options_put(uint8_t *out, struct cell_bytes message,
			    const struct cell_bytes *field)
{
	uint8_t *const body = cell_encode_open(out + 1, 0), *end = body;

	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++) {
		const struct cell_linked_mark *mark = mark_of(*at, message);

		if (!mark || (field ? !is_named(*field, mark->field) : *mark->field))
			continue;
		/* Each file that includes the struct has its marks. */
		if (!memmem(body, (size_t)(end - body), mark->option, mark->option_len))
			end = mempcpy(end, mark->option, mark->option_len);
	}
	if (end == body)
		return out;
	*out = field ? TAG_FIELD_OPTIONS : TAG_MESSAGE_OPTIONS;
	return cell_encode_close(out + 1, body, end);
}

static size_t room_for(struct cell_bytes message)
{
	size_t room = message.len + FRAMING_MAX;

	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++) {
		const struct cell_linked_mark *mark = mark_of(*at, message);

		if (mark)
			room += mark->option_len + FRAMING_MAX;
	}
	return room;
}

int cell_topic_mark_secrets(struct cell_bytes *message, struct cell_arena *arena)
{
	uint8_t *copy = cell_arena_alloc(arena, room_for(*message)), *out = copy;
	const uint8_t *at = message->at, *end = at + message->len;

	if (!copy)
		return -ENOMEM;
	while (at < end) {
		const struct cell_bytes part =
			first_of((struct cell_bytes){ .at = at, .len = (size_t)(end - at) });
		uint8_t *body = cell_encode_open(out + 1, part.len);
		uint8_t *behind = mempcpy(body, part.at, part.len);

		if (*at == TAG_FIELD)
			behind = options_put(behind, *message, &part);
		*out = *at;
		out = cell_encode_close(out + 1, body, behind);
		at = part.at + part.len;
	}
	out = options_put(out, *message, NULL);
	*message = (struct cell_bytes){ .at = copy, .len = (size_t)(out - copy) };
	return 0;
}
