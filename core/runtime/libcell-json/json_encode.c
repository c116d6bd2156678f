/* From JSON values to protobuf bytes; json_decode.c is the way back. */
#include <cell/codec.h>
#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <cell/internal/json/parts.h>
#include <cell/internal/json/text.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- where in the request ------------------------------------------------------------ */

/* Write the path, cut to SIZE; returns OUT. */
static char *path_write(const struct json_path *path, char *out, size_t size)
{
	const struct json_path *way[2 * JSON_NESTING_MAX + 4];
	size_t n = 0, len = 0;

	for (; path && n < sizeof way / sizeof way[0]; path = path->up)
		way[n++] = path;
	out[0] = '\0';
	while (n-- && len < size - 1) {
		const struct json_path *step = way[n];
		const char *dot = step->up ? "." : "";

		if (step->name)
			len += (size_t)snprintf(out + len, size - len, "%s%s", dot,
						step->name);
		else if (step->key)
			len += (size_t)snprintf(out + len, size - len, "[\"%s\"]", step->key);
		else
			len += (size_t)snprintf(out + len, size - len, "[%zu]", step->index);
	}
	return out;
}

int json_path_fail(struct json_encoder *e, const struct json_path *path, int code,
		   const char *format, ...)
{
	char where[160], what[CELL_ERROR_TEXT_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(what, sizeof what, format, args);
	va_end(args);
	for (const struct json_path *step = path; step; step = step->up) {
		if (!step->is_secret)
			continue;
		path = step;
		(void)snprintf(what, sizeof what, "the secret value is not valid");
	}
	(void)path_write(path, where, sizeof where);
	if (e->arena) {
		const struct json_fault fault = { cell_arena_strdup(e->arena, where),
						  cell_arena_strdup(e->arena, what) };

		if (!fault.field || !fault.why ||
		    !array_push(e->arena, e->faults, e->n_faults))
			return no_memory(e->err, "the faults of a message");
		e->faults[e->n_faults - 1] = fault;
	}
	return cell_fail(e->err, code, "%s: %s", where, what);
}

int json_go_on(const struct json_encoder *e, int r)
{
	return r != -ENOMEM && e->arena && e->n_faults < JSON_FAULTS_MAX ? 0 : r;
}

static const char *kind_name(const json_t *value)
{
	switch (json_typeof(value)) {
	case JSON_OBJECT: return "an object";
	case JSON_ARRAY: return "a list";
	case JSON_STRING: return json_is_big(value) ? "a number" : "a string";
	case JSON_INTEGER:
	case JSON_REAL: return "a number";
	case JSON_NULL: return "null";
	default: return "true or false";
	}
}

int json_kind_fail(struct json_encoder *e, const struct json_path *path, const char *wanted,
		   const json_t *value)
{
	return json_path_fail(e, path, CELL_INVALID_ARGUMENT, "expected %s, got %s", wanted,
			      kind_name(value));
}

/* ---- the bytes ------------------------------------------------------------------------ */

static uint8_t *room(struct json_encoder *e, size_t n)
{
	size_t wanted;

	if (__builtin_add_overflow(e->len, n, &wanted) ||
	    !array_reserve(e->bytes, e->size, wanted))
		return NULL;
	return e->bytes + e->len;
}

int json_put_varint(struct json_encoder *e, uint64_t value)
{
	uint8_t *at = room(e, 10);

	if (!at)
		return no_memory(e->err, "a message of more than %zu bytes", e->len);
	e->len += (size_t)(cell_encode_varint(at, value) - at);
	return 0;
}

static int put_fixed(struct json_encoder *e, uint64_t value, size_t n)
{
	uint8_t *at = room(e, n);

	if (!at)
		return no_memory(e->err, "a message of more than %zu bytes", e->len);
	for (size_t i = 0; i < n; i++)
		at[i] = (uint8_t)(value >> (8 * i));
	e->len += n;
	return 0;
}

int json_put_bytes(struct json_encoder *e, const void *bytes, size_t len)
{
	int r = json_put_varint(e, len);
	uint8_t *at = r ? NULL : room(e, len);

	if (!at)
		return r ? r : no_memory(e->err, "a message of more than %zu bytes", e->len);
	if (len)
		memcpy(at, bytes, len);
	e->len += len;
	return 0;
}

int json_put_tag(struct json_encoder *e, uint32_t number, unsigned wire)
{
	return json_put_varint(e, (uint64_t)number << 3 | wire);
}

/* Put the length of what was written since START in front of it. */
int json_close_at(struct json_encoder *e, size_t start)
{
	size_t len = e->len - start;
	unsigned n = cell_varint_size(len);

	if (!room(e, n))
		return no_memory(e->err, "a message of more than %zu bytes", e->len);
	memmove(e->bytes + start + n, e->bytes + start, len);
	(void)cell_encode_varint(e->bytes + start, len);
	e->len += n;
	return 0;
}

/* ---- numbers ----------------------------------------------------------------------------
 */

/* 1 if VALUE is an integer (*RET), 0 if it is none, -1 if it is one beyond 64 bits. */
static int integer_get(const json_t *value, struct json_integer *ret)
{
	const char *text = json_string_value(value);
	size_t len = json_string_length(value);

	if (json_is_integer(value)) {
		json_int_t n = json_integer_value(value);

		*ret = (struct json_integer){ n < 0, n < 0 ? 0 - (uint64_t)n : (uint64_t)n };
		return 1;
	}
	if (json_is_real(value)) {
		double n = json_real_value(value), magnitude = n < 0 ? -n : n;

		/* 2^64 is a double, the largest integer is not; all doubles from here on are
		 * whole. */
		if (magnitude >= 18446744073709551616.0)
			return -1;
		if ((double)(uint64_t)magnitude != magnitude)
			return 0;
		*ret = (struct json_integer){ n < 0, (uint64_t)magnitude };
		return 1;
	}
	if (!text)
		return 0;
	if (json_is_big(value)) {
		text++;
		len--;
	}
	if (json_integer_parse(text, len, ret))
		return 1;
	return strlen(text) == len ? json_decimal_parse(text, ret) : 0;
}

/* The integer in VALUE as bits of 64, checked against MIN and MAX. */
static int integer_value(struct json_encoder *e, const struct json_path *path,
			 const json_t *value, const char *type, int64_t min, uint64_t max,
			 uint64_t *ret)
{
	struct json_integer n = { 0 };
	int r = integer_get(value, &n);

	if (r == 0 && json_is_string(value))
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "'%.60s' is not an integer",
				      json_string_value(value) + json_is_big(value));
	if (r == 0 && json_is_real(value))
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT, "%g is not an integer",
				      json_real_value(value));
	if (r == 0)
		return json_kind_fail(e, path, "an integer", value);
	if (r < 0 || (n.is_negative && n.magnitude > 0 - (uint64_t)min) ||
	    (!n.is_negative && n.magnitude > max))
		return json_path_fail(e, path, CELL_OUT_OF_RANGE,
				      "out of range: %s goes from %" PRId64 " to %" PRIu64,
				      type, min, max);
	*ret = n.is_negative ? 0 - n.magnitude : n.magnitude;
	return 0;
}

static int double_value(struct json_encoder *e, const struct json_path *path,
			const json_t *value, double *ret)
{
	const char *text = json_string_value(value);
	char *end;

	if (json_is_number(value)) {
		*ret = json_number_value(value);
		return 0;
	}
	if (!text)
		return json_kind_fail(e, path, "a number", value);
	if (json_is_big(value))
		text++;
	if (strcmp(text, "NaN") == 0)
		*ret = (double)NAN;
	else if (strcmp(text, "Infinity") == 0)
		*ret = (double)INFINITY;
	else if (strcmp(text, "-Infinity") == 0)
		*ret = (double)-INFINITY;
	else if (!*text || strspn(text, "0123456789+-.eE") != strlen(text) ||
		 (*ret = strtod(text, &end), *end))
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "'%.60s' is not a number", text);
	else if (isinf(*ret))
		return json_path_fail(e, path, CELL_OUT_OF_RANGE, "out of range: %.60s",
				      text);
	return 0;
}

static int put_float(struct json_encoder *e, const struct json_path *path,
		     const json_t *value, bool is_double)
{
	double number = 0;
	int r = double_value(e, path, value, &number);

	if (r < 0)
		return r;
	if (is_double)
		return put_fixed(e, cell_double_bits(number), 8);
	if (isfinite(number) && isinf((float)number))
		return json_path_fail(e, path, CELL_OUT_OF_RANGE,
				      "out of range: float goes to %g", (double)FLT_MAX);
	return put_fixed(e, cell_float_bits((float)number), 4);
}

/* ---- values
 * ---------------------------------------------------------------------------------- */

static int enum_value(struct json_encoder *e, const struct json_path *path,
		      const struct schema_enum *type, const json_t *value, uint64_t *ret)
{
	const char *text = json_string_value(value);
	struct guess guess = { .word = text ? text : "" };
	struct json_integer n;

	if (type->is_null && json_is_null(value)) {
		*ret = 0;
		return 0;
	}
	if (!text || json_is_big(value) || json_integer_parse(text, strlen(text), &n))
		return integer_value(e, path, value, "an enum", INT32_MIN, INT32_MAX, ret);
	for (size_t i = 0; i < type->n_values; i++) {
		if (strcmp(type->values[i].name, text) == 0) {
			*ret = (uint64_t)(int64_t)type->values[i].number;
			return 0;
		}
		guess_try(&guess, type->values[i].name);
	}
	if (guess.best)
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "no such value of %s: '%.60s' (did you mean \"%s\"?)",
				      type->short_name, text, guess.best);
	return json_path_fail(e, path, CELL_INVALID_ARGUMENT, "no such value of %s: '%.60s'",
			      type->short_name, text);
}

/* Whether VALUE is a name that FIELD's enum does not have, and is to be read past. */
static bool is_skipped(const struct json_encoder *e, const struct schema_field *field,
		       const json_t *value)
{
	const char *text = json_string_value(value);
	struct json_integer n;

	if (!(e->style.flags & CELL_JSON_SKIP_UNKNOWN) || field->type != FIELD_ENUM ||
	    !json_is_text(value) || json_integer_parse(text, strlen(text), &n))
		return false;
	for (size_t i = 0; i < field->enumeration->n_values; i++)
		if (strcmp(field->enumeration->values[i].name, text) == 0)
			return false;
	return true;
}

int json_put_base64(struct json_encoder *e, const struct json_path *path, const json_t *value)
{
	size_t len = json_string_length(value), n = 0;
	uint8_t *bytes = malloc(len / 4 * 3 + 3);
	int r;

	if (!bytes)
		return no_memory(e->err, "a message of more than %zu bytes", e->len);
	if (text_base64_decode(bytes, &n, json_string_value(value), len))
		r = json_put_bytes(e, bytes, n);
	else
		r = json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				   "bytes must be written in base64");
	free(bytes);
	return r;
}

static uint64_t zigzag(int64_t value)
{
	return (uint64_t)value << 1 ^ (value < 0 ? UINT64_MAX : 0);
}

/* The time in VALUE, as a count of parts of a second that have so many DIGITS. */
static int ticks_value(struct json_encoder *e, const struct json_path *path,
		       const json_t *value, int digits, int64_t min, uint64_t *ret)
{
	int64_t ticks;

	if (!json_is_text(value) ||
	    !text_ticks_read(&ticks, json_string_value(value), digits, json_time_syntax(e)) ||
	    ticks < min)
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "expected " TIME_EXAMPLE);
	*ret = (uint64_t)ticks;
	return 0;
}

static int put_integer(struct json_encoder *e, const struct json_path *path,
		       const struct schema_field *field, const json_t *value)
{
	static const struct {
		int64_t min;
		uint64_t max;
	} ranges[] = {
		[FIELD_INT64] = { INT64_MIN, INT64_MAX },
		[FIELD_UINT64] = { 0, UINT64_MAX },
		[FIELD_INT32] = { INT32_MIN, INT32_MAX },
		[FIELD_FIXED64] = { 0, UINT64_MAX },
		[FIELD_FIXED32] = { 0, UINT32_MAX },
		[FIELD_UINT32] = { 0, UINT32_MAX },
		[FIELD_SFIXED32] = { INT32_MIN, INT32_MAX },
		[FIELD_SFIXED64] = { INT64_MIN, INT64_MAX },
		[FIELD_SINT32] = { INT32_MIN, INT32_MAX },
		[FIELD_SINT64] = { INT64_MIN, INT64_MAX },
	};
	unsigned wire = schema_wire_type(field->type);
	uint64_t n = 0;
	int digits = json_time_digits(&e->style, field);
	int r = digits >= 0
			? ticks_value(e, path, value, digits, ranges[field->type].min, &n)
			: integer_value(e, path, value, schema_type_name(field),
					ranges[field->type].min, ranges[field->type].max, &n);

	if (r < 0)
		return r;
	if (wire)
		return put_fixed(e, n, wire == 1 ? 8 : 4);
	if (field->type == FIELD_SINT32 || field->type == FIELD_SINT64)
		n = zigzag((int64_t)n);
	return json_put_varint(e, n);
}

/* One scalar without its tag. */
static int put_scalar(struct json_encoder *e, const struct json_path *path,
		      const struct schema_field *field, const json_t *value)
{
	uint64_t number = 0;
	int r;

	switch (field->type) {
	case FIELD_DOUBLE:
	case FIELD_FLOAT: return put_float(e, path, value, field->type == FIELD_DOUBLE);
	case FIELD_BOOL:
		if (!json_is_boolean(value))
			return json_kind_fail(e, path, "true or false", value);
		return json_put_varint(e, json_is_true(value));
	case FIELD_STRING:
		if (!json_is_text(value))
			return json_kind_fail(e, path, "a string", value);
		return json_put_bytes(e, json_string_value(value), json_string_length(value));
	case FIELD_BYTES:
		if (!json_is_text(value))
			return json_kind_fail(e, path, "a string of base64", value);
		return json_put_base64(e, path, value);
	case FIELD_ENUM:
		r = enum_value(e, path, field->enumeration, value, &number);
		return r ? r : json_put_varint(e, number);
	default: return put_integer(e, path, field, value);
	}
}

/* One value of FIELD with its tag. */
int json_put_one(struct json_encoder *e, const struct json_path *path, unsigned depth,
		 const struct schema_field *field, const json_t *value)
{
	size_t start;
	int r = json_put_tag(e, field->number, schema_wire_type(field->type));

	if (r < 0 || field->type != FIELD_MESSAGE)
		return r < 0 ? r : put_scalar(e, path, field, value);
	start = e->len;
	r = json_put_message(e, path, depth + 1, field->message, value);
	return r < 0 ? r : json_close_at(e, start);
}

int json_put_list(struct json_encoder *e, const struct json_path *path, unsigned depth,
		  const struct schema_field *field, const json_t *list)
{
	size_t start = 0, n = json_array_size(list);
	int r = 0;

	if (!json_is_array(list))
		return json_kind_fail(e, path, "a list", list);
	if (field->is_packed && n) {
		r = json_put_tag(e, field->number, 2);
		start = e->len;
	}
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct json_path item = { .up = path, .index = i };
		const json_t *value = json_array_get(list, i);

		if (json_is_null(value) && !json_takes_null(field))
			return json_path_fail(e, &item, CELL_INVALID_ARGUMENT,
					      "null cannot be in a list");
		if (is_skipped(e, field, value))
			continue;
		r = field->is_packed ? put_scalar(e, &item, field, value)
				     : json_put_one(e, &item, depth, field, value);
		r = json_go_on(e, r);
	}
	return r == 0 && field->is_packed && n ? json_close_at(e, start) : r;
}

/* JSON has only strings for keys; the field's type says what they mean. */
static int put_key(struct json_encoder *e, const struct json_path *path,
		   const struct schema_field *key, const char *text, size_t len)
{
	json_t *value;
	int r;

	if (key->type == FIELD_BOOL && strcmp(text, "true") != 0 &&
	    strcmp(text, "false") != 0)
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "the key must be true or false");
	value = key->type == FIELD_BOOL ? json_boolean(*text == 't')
					: json_stringn(text, len);
	if (!value)
		return no_memory(e->err, "a message of more than %zu bytes", e->len);
	r = json_put_tag(e, 1, schema_wire_type(key->type));
	r = r ? r : put_scalar(e, path, key, value);
	json_decref(value);
	return r;
}

int json_put_map(struct json_encoder *e, const struct json_path *path, unsigned depth,
		 const struct schema_field *field, const json_t *map)
{
	const struct schema_message *entry = field->message;
	const char *key;
	json_t *value;
	size_t len;

	if (!json_is_object(map))
		return json_kind_fail(e, path, "an object", map);
	json_object_keylen_foreach((json_t *)(uintptr_t)map, key, len, value)
	{
		const struct json_path at = { .up = path, .key = key };
		size_t start;
		int r;

		if (is_skipped(e, entry->by_number[1], value))
			continue;
		r = json_put_tag(e, field->number, 2);
		if (json_is_null(value) && !json_takes_null(entry->by_number[1]))
			return json_path_fail(e, &at, CELL_INVALID_ARGUMENT,
					      "null cannot be in a map");
		start = e->len;
		r = r ? r : put_key(e, &at, entry->by_number[0], key, len);
		r = r ? r : json_put_one(e, &at, depth, entry->by_number[1], value);
		r = json_go_on(e, r ? r : json_close_at(e, start));
		if (r)
			return r;
	}
	return 0;
}

int json_put_field(struct json_encoder *e, const struct json_path *path, unsigned depth,
		   const struct schema_field *field, const json_t *value)
{
	return field->is_map        ? json_put_map(e, path, depth, field, value)
	       : field->is_repeated ? json_put_list(e, path, depth, field, value)
				    : json_put_one(e, path, depth, field, value);
}

int json_field_absent(struct json_encoder *e, const struct json_path *path,
		      const struct schema_message *type, const char *name)
{
	struct guess guess = { .word = name };
	const struct json_path at = { .up = path, .name = name };

	for (size_t i = 0; i < type->n_fields; i++)
		guess_try(&guess, type->fields[i].name);
	for (size_t i = 0; i < type->n_fields; i++)
		guess_try(&guess, type->fields[i].json_name);
	if (guess.best)
		return json_path_fail(e, &at, CELL_INVALID_ARGUMENT,
				      "no such field (did you mean \"%s\"?)", guess.best);
	if (type->n_fields == 0)
		return json_path_fail(e, &at, CELL_INVALID_ARGUMENT,
				      "no such field; %s has none", type->short_name);
	return json_path_fail(e, &at, CELL_INVALID_ARGUMENT, "no such field in %s",
			      type->short_name);
}

/* Refuses a second value for FIELD, under its other name or by its oneof. */
static int field_is_free(struct json_encoder *e, const struct json_path *path,
			 const struct schema_message *type, const struct schema_field *field,
			 const json_t *object, const char *name)
{
	const char *other = strcmp(name, field->name) == 0 ? field->json_name : field->name;

	if (strcmp(other, name) != 0 && json_object_get(object, other) &&
	    schema_field_named(type, other) == field)
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "given twice, as '%s' and '%s'", name, other);
	for (size_t i = 0; field->oneof && i < type->n_fields; i++) {
		const struct schema_field *rival = &type->fields[i];
		const json_t *value;

		if (rival->oneof != field->oneof || rival == field)
			continue;
		value = json_object_get(object, rival->name)
				?: json_object_get(object, rival->json_name);
		if (value && !json_is_null(value) && !is_skipped(e, rival, value))
			return json_path_fail(
				e, path, CELL_INVALID_ARGUMENT,
				"only one of '%s' and '%s' may be set (oneof %s)",
				field->name, rival->name, field->oneof->name);
	}
	return 0;
}

int json_put_message(struct json_encoder *e, const struct json_path *path, unsigned depth,
		     const struct schema_message *type, const json_t *value)
{
	const char *name;
	json_t *member;

	if (depth > JSON_NESTING_MAX)
		return json_path_fail(e, path, CELL_INVALID_ARGUMENT,
				      "messages nest more than %d deep", JSON_NESTING_MAX);
	if (type->special != SCHEMA_ORDINARY)
		return json_put_known(e, path, depth, type, value);
	if (!json_is_object(value))
		return json_kind_fail(e, path, "an object", value);
	json_object_foreach((json_t *)(uintptr_t)value, name, member)
	{
		const struct schema_field *field = schema_field_named(type, name);
		const struct json_path at = { .up = path,
					      .name = name,
					      .is_secret = field && field->is_secret };
		int r;

		if (!field && (e->style.flags & CELL_JSON_SKIP_UNKNOWN))
			continue;
		if (!field)
			r = json_field_absent(e, path, type, name);
		else if (json_is_null(member)
				 ? field->is_repeated || !json_takes_null(field)
				 : !field->is_repeated && is_skipped(e, field, member))
			continue;
		else
			r = field_is_free(e, &at, type, field, value, name)
				    ?: json_put_field(e, &at, depth, field, member);
		r = json_go_on(e, r);
		if (r < 0)
			return r;
	}
	return 0;
}

int json_to_bytes(const struct schema_message *type, const json_t *value, unsigned flags,
		  const char *name, struct cell_arena *arena, const uint8_t **ret_bytes,
		  size_t *ret_len, struct cell_error *err)
{
	const struct json_path path = { .name = name };
	struct json_encoder e = { .err = err, .style.flags = flags };
	int r = json_put_message(&e, &path, 0, type, value);
	uint8_t *bytes = r < 0 ? NULL : cell_arena_alloc(arena, e.len);

	if (bytes) {
		if (e.len)
			memcpy(bytes, e.bytes, e.len);
		*ret_bytes = bytes;
		*ret_len = e.len;
	} else if (r == 0) {
		r = no_memory(err, "a message of %zu bytes", e.len);
	}
	free(e.bytes);
	return r;
}
