#include "exact.h"

#include "wire.h"

#include <cell/internal/strbuf.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MARK_KEY "$yjs"
/* A placeholder is the prefix, a number, and this. */
#define PLACEHOLDER_END ';'

/* ---- values. update_decode() has checked them. NULL means: no memory. ---- */

static json_t *mark_new(const char *text)
{
	return json_pack("{ss}", MARK_KEY, text);
}

static json_t *bytes_mark(struct cell_bytes bytes, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	strbuf_put(&text, "hex ");
	for (size_t i = 0; i < bytes.len; i++)
		strbuf_put(&text, "%02x", bytes.at[i]);
	return mark_new(strbuf_text(&text));
}

static json_t *bytes_list(struct cell_bytes bytes)
{
	json_auto_t *list = json_array();

	for (size_t i = 0; i < bytes.len; i++)
		if (json_array_append_new(list, json_integer(bytes.at[i])) < 0)
			return NULL;
	return json_incref(list);
}

static json_t *real_new(double real)
{
	if (isnan(real))
		return mark_new("NaN");
	if (isinf(real))
		return mark_new(real < 0 ? "-Infinity" : "Infinity");
	if (real != 0 && real >= -0x1p53 && real <= 0x1p53 && (double)(int64_t)real == real)
		return json_integer((int64_t)real);
	return json_real(real);
}

/* Yjs writes fixed sizes with the highest byte first. */
static uint64_t fixed_read(struct cell_reader *reader, size_t size)
{
	uint64_t bits = 0;

	for (size_t i = 0; i < size; i++)
		bits = bits << 8 | cell_read_u8(reader);
	return bits;
}

static json_t *float_read(struct cell_reader *reader)
{
	const uint32_t bits = (uint32_t)fixed_read(reader, sizeof bits);
	float real;

	memcpy(&real, &bits, sizeof real);
	return real_new(real);
}

static json_t *double_read(struct cell_reader *reader)
{
	const uint64_t bits = fixed_read(reader, sizeof bits);
	double real;

	memcpy(&real, &bits, sizeof real);
	return real_new(real);
}

/* Its first byte has the flag "more", the sign, and 6 bits. */
static json_t *integer_read(struct cell_reader *reader)
{
	const uint8_t first = cell_read_u8(reader);
	int64_t size = first & 0x3f;

	if (first & 0x80)
		size |= (int64_t)wire_read_number(reader) << 6;
	if (!(first & 0x40))
		return json_integer(size);
	return size ? json_integer(-size) : json_real(-0.0);
}

static json_t *value_read(struct cell_reader *reader, struct cell_arena *arena);

static json_t *array_read(struct cell_reader *reader, struct cell_arena *arena)
{
	json_auto_t *array = json_array();

	for (size_t n = wire_read_count(reader, 1); n; n--)
		if (json_array_append_new(array, value_read(reader, arena)) < 0)
			return NULL;
	return json_incref(array);
}

/* READER is behind the value's first byte. */
static json_t *object_read(struct cell_reader *reader, struct cell_arena *arena)
{
	const uint8_t *start = reader->at - 1;
	json_auto_t *object = json_object();
	bool is_whole = true;

	for (size_t n = wire_read_count(reader, 1); n; n--) {
		const struct cell_bytes key = wire_read_bytes(reader);
		json_auto_t *value = value_read(reader, arena);

		/* jansson reads no key with a NUL, and refuses one that is not UTF-8. */
		if (memchr(key.at, 0, key.len) ||
		    json_object_setn(object, (const char *)key.at, key.len, value) < 0)
			is_whole = false;
	}
	if (is_whole && !json_object_get(object, MARK_KEY))
		return json_incref(object);
	return bytes_mark((struct cell_bytes){ .at = start,
					       .len = (size_t)(reader->at - start) },
			  arena);
}

static json_t *string_read(struct cell_reader *reader, struct cell_arena *arena)
{
	const uint8_t *start = reader->at - 1;
	const struct cell_bytes text = wire_read_bytes(reader);
	json_t *string = json_stringn((const char *)text.at, text.len);

	if (string)
		return string;
	return bytes_mark((struct cell_bytes){ .at = start,
					       .len = (size_t)(reader->at - start) },
			  arena);
}

static json_t *value_read(struct cell_reader *reader, struct cell_arena *arena)
{
	switch (cell_read_u8(reader)) {
	case VALUE_BYTES: return bytes_list(wire_read_bytes(reader));
	case VALUE_ARRAY: return array_read(reader, arena);
	case VALUE_OBJECT: return object_read(reader, arena);
	case VALUE_STRING: return string_read(reader, arena);
	case VALUE_TRUE: return json_true();
	case VALUE_FALSE: return json_false();
	case VALUE_BIGINT: return json_integer((int64_t)fixed_read(reader, sizeof(int64_t)));
	case VALUE_DOUBLE: return double_read(reader);
	case VALUE_FLOAT: return float_read(reader);
	case VALUE_INTEGER: return integer_read(reader);
	case VALUE_NULL: return json_null();
	default: return mark_new("undefined");
	}
}

/* An embedded object is JSON already. */
static json_t *embed_read(struct cell_reader *reader, struct cell_arena *arena)
{
	const size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL;
	const struct cell_bytes text = wire_read_bytes(reader);
	json_t *json = json_loadb((const char *)text.at, text.len, flags, NULL);

	if (!json)
		json = json_loadb((const char *)text.at, text.len,
				  flags | JSON_DECODE_INT_AS_REAL, NULL);
	return json ?: bytes_mark(text, arena);
}

static json_t *document_read(struct cell_reader *reader, struct cell_arena *arena)
{
	const struct cell_bytes guid = wire_read_bytes(reader);
	json_auto_t *options = value_read(reader, arena);
	json_auto_t *document = json_object();
	json_t *name = json_stringn((const char *)guid.at, guid.len);

	if (json_object_set_new(document, "guid", name ?: bytes_mark(guid, arena)) < 0 ||
	    json_object_update_missing(document, options) < 0)
		return NULL;
	return json_incref(document);
}

/* ---- placeholders ---- */

/* Keep VALUE, and add its placeholder to BODY, as a string of Yjs. */
static bool placeholder_add(struct exact *exact, json_t *value, struct strbuf *body)
{
	char text[EXACT_PREFIX_SIZE + 32];
	const int len = snprintf(text, sizeof text, "%s%zu%c", exact->prefix,
				 json_array_size(exact->values), PLACEHOLDER_END);

	strbuf_put(body, "%c%c%s", VALUE_STRING, len, text);
	return json_array_append_new(exact->values, value) == 0;
}

/* All three contents take one clock for each value. So each can become a list of strings. */
static bool block_take(struct exact *exact, struct update_block *block,
		       struct cell_arena *arena)
{
	struct cell_reader reader = cell_reader(block->body.at, block->body.len);
	json_t *(*read)(struct cell_reader *, struct cell_arena *) = value_read;
	struct strbuf body = strbuf_new(arena);

	if (block->content == CONTENT_EMBED)
		read = embed_read;
	else if (block->content == CONTENT_DOCUMENT)
		read = document_read;
	else if (block->content != CONTENT_VALUES)
		return true;
	for (uint32_t i = 0; i < block->len; i++)
		if (!placeholder_add(exact, read(&reader, arena), &body))
			return false;
	block->body = (struct cell_bytes){ .at = (const uint8_t *)strbuf_text(&body),
					   .len = body.len };
	return block->body.at && update_block_retype(block, CONTENT_VALUES, arena);
}

bool exact_take(struct exact *exact, struct update *update, struct cell_arena *arena)
{
	for (size_t i = 0; i < update->n_runs; i++)
		for (size_t k = 0; k < update->runs[i].n_blocks; k++)
			if (!block_take(exact, &update->runs[i].blocks[k], arena))
				return false;
	return true;
}

/* The value of the placeholder at *AT, which moves behind it. */
static json_t *placeholder_read(const struct exact *exact, const char **at)
{
	char *end;
	const size_t index = strtoul(*at + strlen(exact->prefix), &end, 10);

	*at = end + (*end == PLACEHOLDER_END);
	return json_array_get(exact->values, index);
}

static void value_print(struct strbuf *text, const json_t *value)
{
	char *dumped;

	if (json_is_string(value)) {
		strbuf_add(text, json_string_value(value), json_string_length(value));
		return;
	}
	dumped = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
	if (dumped)
		strbuf_add(text, dumped, strlen(dumped));
	else
		text->failed = true;
	free(dumped);
}

/* XML is one string, with placeholders for its attributes. */
static json_t *string_fill(const struct exact *exact, json_t *string,
			   struct cell_arena *arena)
{
	const char *start = json_string_value(string),
		   *end = start + json_string_length(string);
	struct strbuf text = strbuf_new(arena);
	const char *at = start, *found;

	while ((found = memmem(at, (size_t)(end - at), exact->prefix,
			       strlen(exact->prefix)))) {
		json_t *value;

		strbuf_add(&text, at, (size_t)(found - at));
		at = found;
		value = placeholder_read(exact, &at);
		if (found == start && at == end)
			return json_incref(value);
		value_print(&text, value);
	}
	if (at == start)
		return json_incref(string);
	strbuf_add(&text, at, (size_t)(end - at));
	return json_stringn(strbuf_text(&text), text.len);
}

static json_t *array_fill(const struct exact *exact, json_t *array, struct cell_arena *arena)
{
	json_auto_t *filled = json_array();

	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_array_append_new(filled, exact_fill(exact, json_array_get(array, i),
							     arena)) < 0)
			return NULL;
	return json_incref(filled);
}

static int key_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* yrs lists the keys of a Y.Map in a random order. */
static json_t *object_fill(const struct exact *exact, json_t *object,
			   struct cell_arena *arena)
{
	const char **keys =
		cell_arena_calloc(arena, json_object_size(object) + 1, sizeof *keys);
	json_auto_t *filled = json_object();
	size_t n = 0;

	if (!keys)
		return NULL;
	for (void *it = json_object_iter(object); it; it = json_object_iter_next(object, it))
		keys[n++] = json_object_iter_key(it);
	qsort(keys, n, sizeof *keys, key_compare);
	for (size_t i = 0; i < n; i++)
		if (json_object_set_new(filled, keys[i],
					exact_fill(exact, json_object_get(object, keys[i]),
						   arena)) < 0)
			return NULL;
	return json_incref(filled);
}

json_t *exact_fill(const struct exact *exact, json_t *json, struct cell_arena *arena)
{
	if (json_is_string(json))
		return string_fill(exact, json, arena);
	if (json_is_array(json))
		return array_fill(exact, json, arena);
	if (json_is_object(json))
		return object_fill(exact, json, arena);
	return json_incref(json);
}
