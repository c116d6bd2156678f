/*
 * Messages of google/protobuf that JSON spells in a way of their own, both ways:
 * https://protobuf.dev/programming-guides/json/ has the table.
 */
#include <cell/internal/json/parts.h>
#include <cell/internal/json/text.h>
#include <cell/internal/memory.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "known.cell.h"

#define URL_EXAMPLE "type.googleapis.com/google.protobuf.Duration"

bool json_takes_null(const struct schema_field *field)
{
	return (field->message && field->message->special == SCHEMA_VALUE) ||
	       (field->enumeration && field->enumeration->is_null);
}

/* ---- paths of a field mask: JSON has "fooBar" for foo_bar ----------------------------- */

/* "fooBar" → "foo_bar" at OUT, which has room for twice the LEN characters; false for '_'. */
static bool path_to_snake(char *out, const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (text[i] == '_')
			return false;
		if (isupper((unsigned char)text[i]))
			*out++ = '_';
		*out++ = (char)tolower((unsigned char)text[i]);
	}
	*out = '\0';
	return true;
}

/* The way back, in place; false if there is none, as for "fooBar", "foo_3" and "foo_". */
static bool path_to_camel(char *text)
{
	char *out = text;

	for (; *text; text++) {
		const bool raises = *text == '_';

		text += raises;
		if (isupper((unsigned char)*text) ||
		    (raises && !islower((unsigned char)*text)))
			return false;
		*out++ = (char)(raises ? toupper((unsigned char)*text) : *text);
	}
	*out = '\0';
	return true;
}

/* ---- what an Any may hold ---------------------------------------------------------------
 */

/*
 * The message that URL names: of the cell's schema, or one of protobuf's own that its schema
 * does not import. NULL if it is neither.
 */
static const struct schema_message *any_type(const struct schema_message *any,
					     const char *url)
{
	const struct schema *known;
	const char *name = strrchr(url, '/');
	const struct schema_message *type;

	if (!name)
		return NULL;
	type = schema_message(any->schema, name + 1);
	if (type ||
	    json_schema_of(known_service.schema, known_service.schema_len, &known, NULL) < 0)
		return type;
	return schema_message(known, name + 1);
}

/* ---- from JSON to bytes ------------------------------------------------------------------
 */

/* Timestamp and Duration: seconds and nanoseconds, spelled as one string. */
static int put_time(struct json_encoder *e, const struct json_path *path,
		    const struct schema_message *type, const json_t *value)
{
	const char *text = json_string_value(value);
	int64_t seconds = 0;
	int32_t nanos = 0;
	bool is_right;
	int r = 0;

	if (!text)
		return json_kind_fail(e, path, "a string", value);
	is_right = type->special == SCHEMA_TIMESTAMP
			   ? text_timestamp_read(&seconds, &nanos, text, json_time_syntax(e))
			   : text_duration_read(&seconds, &nanos, text);
	if (!is_right)
		return json_path_fail(
			e, path, CELL_INVALID_ARGUMENT,
			"'%.60s' is not a valid %s, such as \"%s\"", text,
			type->special == SCHEMA_TIMESTAMP ? "time with a zone" : "duration",
			type->special == SCHEMA_TIMESTAMP ? "2031-05-06T07:08:09Z" : "1.5s");
	if (seconds)
		r = json_put_tag(e, 1, 0) ?: json_put_varint(e, (uint64_t)seconds);
	if (r == 0 && nanos)
		r = json_put_tag(e, 2, 0) ?: json_put_varint(e, (uint64_t)(int64_t)nanos);
	return r;
}

static int put_mask(struct json_encoder *e, const struct json_path *path,
		    const struct schema_message *type, const json_t *value)
{
	const char *text = json_is_text(value) ? json_string_value(value) : NULL;
	int r = 0;

	if (!text)
		return json_kind_fail(e, path, "a string of fields with ',' between them",
				      value);
	while (r == 0 && *text) {
		size_t len = strcspn(text, ",");
		char *snake = malloc(2 * len + 1);

		if (!snake)
			return no_memory(e->err, "a field mask");
		if (len && path_to_snake(snake, text, len))
			r = json_put_tag(e, type->fields[0].number, 2)
				    ?: json_put_bytes(e, snake, strlen(snake));
		else
			r = json_path_fail(
				e, path, CELL_INVALID_ARGUMENT,
				"'%.*s' is not a field of a mask, such as \"user.displayName\"",
				(int)(len < 60 ? len : 60), text);
		free(snake);
		text += len;
		text += *text == ',';
	}
	return r;
}

static int put_value(struct json_encoder *e, const struct json_path *path, unsigned depth,
		     const struct schema_message *type, const json_t *value)
{
	/* Null, number, string, bool, struct, list: in the order of their numbers. */
	size_t kind = json_is_null(value)      ? 0
		      : json_is_text(value)    ? 2
		      : json_is_boolean(value) ? 3
		      : json_is_object(value)  ? 4
		      : json_is_array(value)   ? 5
					       : 1;

	return json_put_one(e, path, depth, type->by_number[kind], value);
}

/* The message in an Any, with its fields beside "@type", or as "value" if it has no object.
 */
static int put_any_message(struct json_encoder *e, const struct json_path *path,
			   unsigned depth, const struct schema_message *inner,
			   const json_t *object)
{
	json_t *value = json_object_get(object, "value"), *rest;
	const struct json_path at = { .up = path, .name = "value" };
	int r;

	if (inner->special != SCHEMA_ORDINARY && !value)
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "a %s needs its \"value\"", inner->short_name);
	if (inner->special != SCHEMA_ORDINARY)
		return json_put_message(e, &at, depth + 1, inner, value);
	rest = json_copy((json_t *)(uintptr_t)object);
	if (!rest)
		return no_memory(e->err, "the message in an Any");
	(void)json_object_del(rest, "@type");
	/* Some write the fields of an Empty as a value, too. */
	if (inner->n_fields == 0 && json_is_object(value) && json_object_size(value) == 0)
		(void)json_object_del(rest, "value");
	r = json_put_message(e, path, depth + 1, inner, rest);
	json_decref(rest);
	return r;
}

/* Of a message that no schema has: its bytes as they are. */
static int put_any_bytes(struct json_encoder *e, const struct json_path *path,
			 const char *name, const json_t *object)
{
	const json_t *value = json_object_get(object, "value");
	const struct json_path at = { .up = path, .name = "value" };

	if (json_object_size(object) == 2 && json_is_text(value))
		return json_put_tag(e, 2, 2) ?: json_put_base64(e, &at, value);
	return json_path_fail(
		e, path, CELL_INVALID_ARGUMENT,
		"the cell's schema has no message '%.80s'; give its bytes in base64 as "
		"\"value\"",
		name);
}

static int put_any(struct json_encoder *e, const struct json_path *path, unsigned depth,
		   const struct schema_message *type, const json_t *object)
{
	const json_t *url = json_object_get(object, "@type");
	const char *text = url && json_is_text(url) ? json_string_value(url) : NULL;
	const struct schema_message *inner;
	size_t start, body;
	int r;

	if (json_is_object(object) && json_object_size(object) == 0)
		return 0; /* it holds no message */
	if (!text || !strrchr(text, '/') || !strrchr(text, '/')[1])
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "needs \"@type\", such as \"" URL_EXAMPLE "\"");
	r = json_put_tag(e, 1, 2) ?: json_put_bytes(e, text, json_string_length(url));
	if (r < 0)
		return r;
	inner = any_type(type, text);
	if (!inner)
		return put_any_bytes(e, path, strrchr(text, '/') + 1, object);
	start = e->len;
	r = json_put_tag(e, 2, 2);
	body = e->len;
	r = r ? r : put_any_message(e, path, depth, inner, object);
	if (r == 0 && e->len > body)
		return json_close_at(e, body);
	e->len = start;
	return r;
}

int json_put_known(struct json_encoder *e, const struct json_path *path, unsigned depth,
		   const struct schema_message *type, const json_t *value)
{
	switch (type->special) {
	case SCHEMA_TIMESTAMP:
	case SCHEMA_DURATION: return put_time(e, path, type, value);
	case SCHEMA_WRAPPER: return json_put_one(e, path, depth, &type->fields[0], value);
	case SCHEMA_STRUCT: return json_put_map(e, path, depth, &type->fields[0], value);
	case SCHEMA_LIST_VALUE: return json_put_list(e, path, depth, &type->fields[0], value);
	case SCHEMA_VALUE: return put_value(e, path, depth, type, value);
	case SCHEMA_FIELD_MASK: return put_mask(e, path, type, value);
	default: return put_any(e, path, depth, type, value);
	}
}

/* ---- from bytes to JSON ------------------------------------------------------------------
 */

/* Timestamp and Duration: two numbers that are spelled as one string. */
static int take_time(struct json_decoder *d, const struct schema_message *type,
		     const json_t *object, json_t **ret)
{
	const json_t *seconds = json_object_get(object, type->by_number[0]->json_name);
	json_int_t nanos =
		json_integer_value(json_object_get(object, type->by_number[1]->json_name));
	int64_t whole = json_is_string(seconds)
				? strtoll(json_string_value(seconds), NULL, 10)
				: json_integer_value(seconds);
	char text[TEXT_TIME_SIZE];
	json_t *value;
	bool is_right;

	is_right = type->special == SCHEMA_TIMESTAMP
			   ? text_timestamp_write(text, whole, (int32_t)nanos)
			   : text_duration_write(text, whole, (int32_t)nanos);
	if (!is_right)
		return json_broken(d, type, NULL, "out of range");
	value = json_string(text);
	if (!value)
		return no_memory(d->err, "%s", d->name);
	*ret = value;
	return 0;
}

/* The only field, which is what the message is spelled as. */
static int take_field(struct json_decoder *d, const struct schema_message *type,
		      const json_t *object, json_t **ret)
{
	json_t *value = json_object_get(object, type->fields[0].json_name);

	value = value ? json_incref(value) : json_default(&type->fields[0]);
	if (!value)
		return no_memory(d->err, "%s", d->name);
	*ret = value;
	return 0;
}

/* Of a oneof: whichever is there. */
static int take_value(struct json_decoder *d, const struct schema_message *type,
		      const json_t *object, json_t **ret)
{
	void *only = json_object_iter((json_t *)(uintptr_t)object);
	json_t *value = only ? json_object_iter_value(only) : json_null();

	/* As text they would be read as text. */
	if (json_is_string(value) && json_object_get(object, type->by_number[1]->json_name))
		return json_broken(d, type, type->by_number[1], "JSON has no such number");
	*ret = json_incref(value);
	return 0;
}

static int take_mask(struct json_decoder *d, const struct schema_message *type,
		     const json_t *object, json_t **ret)
{
	const json_t *paths = json_object_get(object, type->fields[0].json_name), *path;
	size_t size = 1, len = 0, i;
	char *text;

	json_array_foreach((json_t *)(uintptr_t)paths, i, path) size +=
		json_string_length(path) + 1;
	text = calloc(1, size);
	json_array_foreach((json_t *)(uintptr_t)paths, i, path)
	{
		if (!text)
			break;
		if (i)
			text[len++] = ',';
		memcpy(text + len, json_string_value(path), json_string_length(path) + 1);
		if (!path_to_camel(text + len)) {
			free(text);
			return json_broken(d, type, &type->fields[0],
					   "JSON has no such path");
		}
		len += strlen(text + len);
	}
	*ret = text ? json_string(text) : NULL;
	free(text);
	return *ret ? 0 : no_memory(d->err, "%s", d->name);
}

/* {"@type": URL, "value": VALUE}, or VALUE's own members behind the first. Takes VALUE. */
static int any_make(struct json_decoder *d, const json_t *url, json_t *value, bool is_spread,
		    json_t **ret)
{
	json_t *any = json_pack("{s:O}", "@type", url);
	int r = !any || !value ? -1
		: is_spread    ? json_object_update(any, value)
			       : json_object_set(any, "value", value);

	json_decref(value);
	if (r == 0)
		*ret = any;
	else
		json_decref(any);
	return r == 0 ? 0 : no_memory(d->err, "%s", d->name);
}

static int take_any(struct json_decoder *d, const struct schema_message *type, unsigned depth,
		    const json_t *object, json_t **ret)
{
	const json_t *url = json_object_get(object, type->by_number[0]->json_name);
	json_t *value = json_object_get(object, type->by_number[1]->json_name),
	       *inside = NULL;
	const struct schema_message *inner =
		any_type(type, url ? json_string_value(url) : "");
	size_t len = json_string_length(value), n = 0;
	uint8_t *bytes;
	int r;

	if (!url || !*json_string_value(url)) {
		*ret = len ? json_copy((json_t *)(uintptr_t)object) : json_object();
		return *ret ? 0 : no_memory(d->err, "%s", d->name);
	}
	if (!inner)
		return any_make(d, url, value ? json_incref(value) : json_string(""), false,
				ret);
	bytes = malloc(len / 4 * 3 + 3);
	if (!bytes)
		return no_memory(d->err, "%s", d->name);
	if (len)
		(void)text_base64_decode(bytes, &n, json_string_value(value), len);
	r = json_take_message(d, inner, depth + 1, bytes, bytes + n, &inside);
	free(bytes);
	return r < 0 ? r : any_make(d, url, inside, inner->special == SCHEMA_ORDINARY, ret);
}

int json_take_known(struct json_decoder *d, const struct schema_message *type, unsigned depth,
		    const json_t *object, json_t **ret)
{
	switch (type->special) {
	case SCHEMA_TIMESTAMP:
	case SCHEMA_DURATION: return take_time(d, type, object, ret);
	case SCHEMA_VALUE: return take_value(d, type, object, ret);
	case SCHEMA_FIELD_MASK: return take_mask(d, type, object, ret);
	case SCHEMA_ANY: return take_any(d, type, depth, object, ret);
	default: return take_field(d, type, object, ret);
	}
}

json_t *json_known_example(const struct schema_message *type)
{
	switch (type->special) {
	case SCHEMA_TIMESTAMP: return json_string("1970-01-01T00:00:00Z");
	case SCHEMA_DURATION: return json_string("0s");
	case SCHEMA_STRUCT: return json_object();
	case SCHEMA_LIST_VALUE: return json_array();
	case SCHEMA_VALUE: return json_null();
	case SCHEMA_FIELD_MASK: return json_string("");
	case SCHEMA_ANY: return json_pack("{s:s, s:s}", "@type", URL_EXAMPLE, "value", "0s");
	default: return json_default(&type->fields[0]);
	}
}
