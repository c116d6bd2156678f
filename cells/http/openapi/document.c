#include "document.h"

json_t *document_put(struct document *d, json_t *object, const char *key, json_t *value)
{
	d->has_failed |= json_object_set_new(object, key, value) < 0;
	return object;
}

void document_push(struct document *d, json_t *list, json_t *value)
{
	d->has_failed |= json_array_append_new(list, value) < 0;
}

json_t *document_describe(struct document *d, json_t *object, const char *text)
{
	/* A comment in another encoding must not cost the whole document. */
	if (!*text || !cell_text_is_valid((const uint8_t *)text, strlen(text)))
		return object;
	return document_put(d, object, "description", json_string(text));
}

const char *document_printf(struct document *d, const char *format, ...)
{
	const char *text;
	va_list args;

	va_start(args, format);
	text = cell_arena_vprintf(d->arena, format, args);
	va_end(args);
	d->has_failed |= !text;
	return text ?: "";
}

const char *document_free_name(struct document *d, const json_t *object, const char *name,
			       const json_t *same)
{
	const char *free_name = name;
	const json_t *value;

	for (unsigned n = 2; !d->has_failed && (value = json_object_get(object, free_name)) &&
			     !json_equal(value, same);
	     n++)
		free_name = document_printf(d, "%s%u", name, n);
	return free_name;
}
