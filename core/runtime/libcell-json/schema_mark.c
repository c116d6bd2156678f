/* Marks: the custom options of a schema's parts. */
#include "schema_index.h"

#include <cell/internal/descriptor.h>

int schema_mark(const struct schema_options *options, uint32_t number,
		const struct cell_message_type *type, void *ret_message,
		struct cell_arena *arena, struct cell_error *err)
{
	const struct descriptor_marks marks = { .piece = descriptor_of(options->bytes,
								       options->len) };

	return descriptor_decode_mark(marks, number, type, ret_message, arena, err);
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
