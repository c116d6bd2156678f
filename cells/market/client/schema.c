#include "schema.h"

#include <cell/codec.h>
#include <string.h>

/* Of descriptor.proto. A whole set has no tag: sets that follow each other are one set. */
enum { TAG_NONE = 0, TAG_FILE = 0x0a, TAG_MESSAGE = 0x22, TAG_ENUM = 0x2a };
/* Two tags and two lengths. */
#define HEAD_MAX_BYTES 22

struct piece {
	struct piece *next;
	const uint8_t *bytes;
	size_t len;
	uint8_t tag;
};

struct pieces {
	struct cell_arena *arena;
	struct piece *first;
	size_t bound;
	bool has_failed;
};

/* Returns whether it is new. */
static bool piece_add(struct pieces *all, uint8_t tag, const uint8_t *bytes, size_t len)
{
	struct piece **at = &all->first;

	for (; *at; at = &(*at)->next)
		if ((*at)->bytes == bytes)
			return false;
	*at = cell_arena_alloc(all->arena, sizeof **at);
	if (!*at) {
		all->has_failed = true;
		return false;
	}
	**at = (struct piece){ .bytes = bytes, .len = len, .tag = tag };
	all->bound += HEAD_MAX_BYTES + len;
	return true;
}

static void type_add(struct pieces *all, const struct cell_message_type *type)
{
	const struct cell_message_schema *it = type->schema;

	if (!it || !piece_add(all, it->n_docs ? TAG_MESSAGE : TAG_NONE, it->descriptor,
			      it->descriptor_len))
		return;
	for (size_t i = 0; i < it->n_enums; i++)
		(void)piece_add(all, TAG_ENUM, it->enums[i]->descriptor,
				it->enums[i]->descriptor_len);
	for (size_t i = 0; i < it->n_messages; i++)
		type_add(all, it->messages[i]);
}

/* A message or an enum gets a file of its own. */
static uint8_t *piece_write(uint8_t *out, const struct piece *piece)
{
	if (piece->tag != TAG_NONE) {
		*out++ = TAG_FILE;
		out = cell_encode_varint(out, 1 + cell_varint_size(piece->len) + piece->len);
		*out++ = piece->tag;
		out = cell_encode_varint(out, piece->len);
	}
	memcpy(out, piece->bytes, piece->len);
	return out + piece->len;
}

bool cell_market_schema(const struct cell_method *method, struct cell_arena *arena,
			struct cell_bytes *ret_set)
{
	struct pieces all = { .arena = arena };
	uint8_t *start, *end;

	type_add(&all, method->in);
	type_add(&all, method->out);
	start = end = cell_arena_alloc(arena, all.bound + 1);
	if (!start || all.has_failed)
		return false;
	for (const struct piece *piece = all.first; piece; piece = piece->next)
		end = piece_write(end, piece);
	*ret_set = (struct cell_bytes){ .at = start, .len = (size_t)(end - start) };
	return true;
}
