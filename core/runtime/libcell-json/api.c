/* cell/json.h: text in and out, around the mapping of json.h. */
#include <cell/internal/json/json.h>
#include <cell/json.h>

#include <cell/internal/memory.h>
#include <cell/internal/out.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>

/* JSON's numbers have a point, also in a program whose locale writes a comma. */
static locale_t locale_enter(void)
{
	return uselocale(newlocale(LC_ALL_MASK, "C", (locale_t)0));
}

/* Returns R as the status that a handler can pass on to its caller. */
static int locale_leave(locale_t before, int r, struct cell_error *err)
{
	locale_t own = uselocale(before);

	if (own != before)
		freelocale(own);
	if (r == -EPROTO || r == -EMSGSIZE)
		r = r == -EPROTO ? CELL_INVALID_ARGUMENT : CELL_RESOURCE_EXHAUSTED;
	if (r < 0 && err)
		err->code = r;
	return r;
}

/* Takes VALUE. */
static int text_make(json_t *value, unsigned flags, struct cell_arena *arena,
		     const char **ret_text, struct cell_error *err)
{
	char *text = out_json_text(value, flags & CELL_JSON_PRETTY);
	const char *kept = text ? cell_arena_strdup(arena, text) : NULL;

	free(text);
	json_decref(value);
	if (!kept)
		return no_memory(err, "the JSON text");
	*ret_text = kept;
	return 0;
}

static int bytes_make(const struct schema_message *type, const char *text, size_t len,
		      unsigned flags, struct cell_arena *arena, const uint8_t **ret_bytes,
		      size_t *ret_len, struct cell_error *err)
{
	locale_t before = locale_enter();
	json_t *value = NULL;
	int r = json_parse(&value, len ? text : "", len, type->short_name, err);

	if (!(flags & CELL_JSON_COMMON_TIMES))
		flags |= JSON_STRICT_TIMES;
	if (r == 0)
		r = json_to_bytes(type, value, flags, type->short_name, arena, ret_bytes,
				  ret_len, err);
	json_decref(value);
	return locale_leave(before, r, err);
}

int cell_json_write(const struct cell_message_type *type, const void *message, unsigned flags,
		    struct cell_arena *arena, const char **ret_text, struct cell_error *err)
{
	locale_t before = locale_enter();
	json_t *value;
	int r = json_from_struct(type, message, flags, &value, err);

	return locale_leave(before, r ? r : text_make(value, flags, arena, ret_text, err),
			    err);
}

int cell_json_read(const struct cell_message_type *type, const char *text, size_t len,
		   unsigned flags, struct cell_arena *arena, void *ret_message,
		   struct cell_error *err)
{
	void *message = cell_arena_alloc(arena, type->size);
	const struct schema_message *described;
	const uint8_t *bytes = NULL;
	size_t n = 0;
	int r;

	if (!message)
		return no_memory(err, "a %s", type->name);
	r = json_type_of(type, &described, err);
	if (r == 0)
		r = bytes_make(described, text, len, flags, arena, &bytes, &n, err);
	if (r == 0)
		r = type->decode(message, bytes, n, CELL_DECODE_BYTES_STAY, arena, err);
	if (r == 0)
		memcpy(ret_message, message, type->size);
	return r;
}

/* A struct cell_json_schema is a struct schema that users cannot look into. */

int cell_json_schema_new(struct cell_json_schema **ret_schema, const uint8_t *set, size_t len,
			 struct cell_error *err)
{
	locale_t before = locale_enter();
	struct schema *schema;
	int r = schema_parse(&schema, set, len, NULL, 0, err);

	if (r == 0)
		*ret_schema = (struct cell_json_schema *)schema;
	return locale_leave(before, r, err);
}

void cell_json_schema_free(struct cell_json_schema *schema)
{
	schema_release((struct schema *)schema);
}

/* NULL with ERR filled, if there is none. */
static const struct schema_message *type_find(const struct cell_json_schema *opaque,
					      const char *name, bool is_request,
					      struct cell_error *err)
{
	const struct schema *schema = (const struct schema *)opaque;
	const struct schema_message *type = schema_message(schema, name);
	const struct schema_method *method = type ? NULL : schema_method(schema, name);

	if (method)
		return is_request ? method->in : method->out;
	if (!type)
		(void)cell_fail(
			err, CELL_NOT_FOUND,
			"no message or method of the schema has the full name '%.100s'",
			name);
	return type;
}

int cell_json_from_bytes(const struct cell_json_schema *schema, const char *name,
			 const uint8_t *bytes, size_t len, unsigned flags,
			 struct cell_arena *arena, const char **ret_text,
			 struct cell_error *err)
{
	const struct schema_message *type = type_find(schema, name, false, err);
	locale_t before = locale_enter();
	json_t *value = NULL;
	int r = type ? json_from_bytes(type, bytes, len, flags, "writing JSON", &value, err)
		     : CELL_NOT_FOUND;

	return locale_leave(before, r ? r : text_make(value, flags, arena, ret_text, err),
			    err);
}

int cell_json_to_bytes(const struct cell_json_schema *schema, const char *name,
		       const char *text, size_t len, unsigned flags, struct cell_arena *arena,
		       const uint8_t **ret_bytes, size_t *ret_len, struct cell_error *err)
{
	const struct schema_message *type = type_find(schema, name, true, err);

	return type ? bytes_make(type, text, len, flags, arena, ret_bytes, ret_len, err)
		    : CELL_NOT_FOUND;
}
