#include "stand_in.h"

#include "wire.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define ESCAPE_SIZE    6 /* \uXXXX */
#define INT64_MAX_TEXT "9223372036854775807"

enum reader { READER_JANSSON, READER_YRS, READER_YRS_FORMAT };

/* A walk through JSON, which copies it if it must change something. */
struct rewrite {
	const char *at, *end;
	const char *copied; /* OUT has all before this */
	struct strbuf out;
	bool keeps_digits; /* those of a replaced escape follow its U+FFFD */
	bool keeps_nul;    /* in values */
};

/* Replace the next LEN bytes by TEXT. */
static void replace(struct rewrite *it, size_t len, const char *text)
{
	strbuf_add(&it->out, it->copied, (size_t)(it->at - it->copied));
	strbuf_add(&it->out, text, strlen(text));
	it->at += len;
	it->copied = it->at;
}

/* The code unit of the escape \uXXXX at AT, or -1 if there is none. */
static long unit_read(const char *at, const char *end)
{
	char digits[5] = "";

	if (end - at < ESCAPE_SIZE || at[0] != '\\' || at[1] != 'u')
		return -1;
	memcpy(digits, at + 2, 4);
	if (strspn(digits, "0123456789abcdefABCDEF") < 4)
		return -1;
	return strtol(digits, NULL, 16);
}

static bool is_high(long unit)
{
	return unit >= 0xd800 && unit < 0xdc00;
}

static bool is_low(long unit)
{
	return unit >= 0xdc00 && unit < 0xe000;
}

static void escape_pass(struct rewrite *it, bool keeps_nul)
{
	const long unit = unit_read(it->at, it->end);

	if (is_high(unit) && is_low(unit_read(it->at + ESCAPE_SIZE, it->end)))
		it->at += ESCAPE_SIZE + ESCAPE_SIZE;
	else if ((unit == 0 && !keeps_nul) || is_high(unit) || is_low(unit))
		replace(it, it->keeps_digits ? strlen("\\u") : ESCAPE_SIZE, "\\ufffd");
	else
		it->at += it->end - it->at > 1 ? 2 : 1;
}

/* Whether the string at AT is the key of an object. */
static bool is_key(const char *at, const char *end)
{
	for (at++; at < end && *at != '"'; at++)
		if (*at == '\\' && end - at > 1)
			at++;
	return end - at > 1 && at[1] == ':';
}

bool stand_in_looks_replaced(const char *at, const char *end)
{
	const size_t len = strlen(STAND_IN_MARK);

	if ((size_t)(end - at) < len + 4 || memcmp(at, STAND_IN_MARK, len) != 0)
		return false;
	for (size_t i = len; i < len + 4; i++)
		if (!isxdigit((unsigned char)at[i]))
			return false;
	return true;
}

/* Two keys that became equal would lose one value. */
static void string_pass(struct rewrite *it)
{
	const bool keeps_digits = it->keeps_digits, is_a_key = is_key(it->at, it->end);

	it->keeps_digits |= is_a_key;
	it->at++;
	while (it->at < it->end && *it->at != '"') {
		if (*it->at == '\\')
			escape_pass(it, it->keeps_nul && !is_a_key);
		else if (is_a_key && stand_in_looks_replaced(it->at, it->end))
			replace(it, strlen(STAND_IN_MARK), STAND_IN_MARK "fffd");
		else
			it->at++;
	}
	if (it->at < it->end)
		it->at++;
	it->keeps_digits = keeps_digits;
}

static bool exceeds_int64(const char *digits, size_t len)
{
	if (len != strlen(INT64_MAX_TEXT))
		return len > strlen(INT64_MAX_TEXT);
	return memcmp(digits, INT64_MAX_TEXT, len) > 0;
}

static void number_pass(struct rewrite *it)
{
	const char *start = it->at;
	bool is_integer = true;

	for (; it->at < it->end && *it->at && strchr("0123456789.eE+-", *it->at); it->at++)
		if (!isdigit((unsigned char)*it->at))
			is_integer = false;
	if (is_integer && exceeds_int64(start, (size_t)(it->at - start)))
		replace(it, 0, ".0");
}

/* JSON itself, or a copy in ARENA. `at` is NULL without memory. */
static struct cell_bytes json_rewrite(struct cell_bytes json, enum reader reader,
				      struct cell_arena *arena)
{
	const char *start = (const char *)json.at;
	struct rewrite it = { .at = start,
			      .end = start + json.len,
			      .copied = start,
			      .out.arena = arena,
			      .keeps_digits = reader == READER_YRS_FORMAT,
			      .keeps_nul = reader == READER_JANSSON };

	while (it.at < it.end) {
		if (*it.at == '"')
			string_pass(&it);
		else if (isdigit((unsigned char)*it.at))
			number_pass(&it);
		else
			it.at++;
	}
	if (it.copied == start)
		return json;
	replace(&it, 0, "");
	return (struct cell_bytes){ .at = (const uint8_t *)strbuf_text(&it.out),
				    .len = it.out.len };
}

json_t *stand_in_parse(struct cell_bytes json)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	json = json_rewrite(json, READER_JANSSON, &arena);
	return json_loadb((const char *)json.at, json.len, JSON_DECODE_ANY | JSON_ALLOW_NUL,
			  NULL);
}

/* A program's edit joins equal formats, so different ones must stay different. */
static bool json_replace(struct update_block *block, struct cell_arena *arena)
{
	const bool is_format = block->content == CONTENT_FORMAT;
	struct cell_reader reader = cell_reader(block->body.at, block->body.len);
	struct cell_bytes original, json;
	struct cell_writer writer;
	size_t key_size, size;
	uint8_t *bytes;

	if (is_format)
		(void)wire_read_bytes(&reader);
	key_size = (size_t)(reader.at - block->body.at);
	original = wire_read_bytes(&reader);
	json = json_rewrite(original, is_format ? READER_YRS_FORMAT : READER_YRS, arena);
	if (json.at == original.at)
		return true;
	size = key_size + WIRE_NUMBER_SIZE + json.len;
	bytes = json.at ? cell_arena_alloc(arena, size) : NULL;
	if (!bytes)
		return false;
	writer = cell_writer(bytes, size);
	cell_write_bytes(&writer, block->body.at, key_size);
	wire_write_bytes(&writer, json);
	block->body = (struct cell_bytes){ .at = bytes, .len = (size_t)(writer.at - bytes) };
	return true;
}

static bool block_replace(struct update_block *block, struct cell_arena *arena)
{
	static const uint8_t map = TYPE_MAP;

	if (block->content == CONTENT_FORMAT || block->content == CONTENT_EMBED)
		return json_replace(block, arena);
	/* A hook is a map with a name, which yrs does not expect. */
	if (block->content == CONTENT_TYPE && *block->body.at == TYPE_XML_HOOK)
		block->body = (struct cell_bytes){ .at = &map, .len = 1 };
	return true;
}

bool stand_in_update(struct update *update, struct cell_arena *arena)
{
	for (size_t i = 0; i < update->n_runs; i++)
		for (size_t k = 0; k < update->runs[i].n_blocks; k++)
			if (!block_replace(&update->runs[i].blocks[k], arena))
				return false;
	return true;
}
