/* Marks: the custom options of a schema's parts. */
#include "schema_index.h"

#include <cell/internal/memory.h>
#include <cell/internal/part.h>

int schema_mark(const struct schema_options *options, uint32_t number,
		const struct cell_message_type *type, void *ret_message,
		struct cell_arena *arena, struct cell_error *err)
{
	uint8_t *joined = cell_arena_alloc(arena, options->len + 1);
	const uint8_t *at = options->bytes;
	bool is_there = false;
	struct part part;
	size_t len = 0;
	int r;

	if (!joined)
		return no_memory(err, "option %u", number);
	/* Messages that stand one behind the other are merged. */
	while (at && part_next(&at, options->bytes + options->len, &part)) {
		if (part.field != number)
			continue;
		if (part.wire != 2)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "option %u is not a %s",
					 number, type->name);
		memcpy(joined + len, part.at, part_len(&part));
		len += part_len(&part);
		is_there = true;
	}
	r = type->decode(ret_message, joined, len, CELL_DECODE_IN_PLACE, arena, err);
	return r < 0 ? cell_wrap(err, r, "option %u", number) : is_there;
}

const struct schema_field *schema_extension(const struct schema *schema, const char *extendee,
					    uint32_t number)
{
	for (const struct schema_extension *at = schema->private->extensions; at;
	     at = at->next)
		if (at->field.number == number && strcmp(at->extendee, extendee) == 0)
			return &at->field;
	return NULL;
}
