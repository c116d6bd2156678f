/* A nested column from JSON, which any program may have written. */
#include <cell/internal/table/nested_json.h>

#include "nested_token.h"

#include <cell/codec.h>
#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

/* The syntax of the whole text is checked first. So signs such as ':' are sure to come. */
struct reading {
	struct nested_input in;
	const struct cell_nested *shape;
	enum nested_unknown unknown;
	size_t room_bytes;
	nested_hidden_fn *on_hidden; /* or NULL */
	struct cell_arena *arena;
	struct cell_error *err;
};

static const char *const expected[] = {
	[CELL_COLUMN_BOOL] = "expected true or false",
	[CELL_COLUMN_INT32] = "expected a whole number that fits int32",
	[CELL_COLUMN_UINT32] = "expected a whole number that fits uint32",
	[CELL_COLUMN_INT64] = "expected a whole number that fits int64",
	[CELL_COLUMN_UINT64] = "expected a whole number that fits uint64",
	[CELL_COLUMN_FLOAT] = "expected a number that fits a float",
	[CELL_COLUMN_DOUBLE] = "expected a number",
	[CELL_COLUMN_ENUM] = "expected the name of one of its enumerators",
	[CELL_COLUMN_TEXT] = "expected a string",
	[CELL_COLUMN_CHARS] = "expected a string that fits its array",
	[CELL_COLUMN_BYTES] = "expected a base64 string",
	[CELL_COLUMN_BLOCK] = "expected a base64 string that fills its array",
	[CELL_NESTED_STRUCT] = "expected an object",
	[CELL_NESTED_TIME] = ("expected " TIME_EXAMPLE),
};

static int read_member(struct reading *reading, const struct cell_nested *member,
		       uint8_t *parent);

struct nested_path nested_path_of(const struct cell_nested *shape,
				  const struct cell_nested *member)
{
	struct nested_path path = { "" };
	size_t len = 0;

	for (const struct cell_nested *at = shape; at <= member; at++)
		if (member < nested_next(at) && len < sizeof path.text)
			len += (size_t)snprintf(path.text + len, sizeof path.text - len,
						"%s%s", at == shape ? "" : ".", at->name);
	return path;
}

static int refuse(struct reading *reading, const struct cell_nested *member, const char *why)
{
	(void)cell_fail(reading->err, CELL_INVALID_ARGUMENT, "%s: %s",
			nested_path_of(reading->shape, member).text, why);
	return CELL_INVALID_ARGUMENT;
}

static void clear_value(const struct cell_nested *type, uint8_t *at)
{
	if (type->kind == CELL_COLUMN_TEXT)
		memcpy(at, &(const char *){ "" }, sizeof(const char *));
	for (const struct cell_nested *m = type + 1; m < nested_next(type);
	     m = nested_next(m))
		nested_clear(m, at);
}

void nested_clear(const struct cell_nested *shape, void *parent)
{
	if (shape->form == CELL_NESTED_ONE || shape->form == CELL_NESTED_OPTIONAL)
		clear_value(shape, (uint8_t *)parent + shape->offset);
}

/* ---- single values ---- */

static bool parse_whole(unsigned kind, const char *text, void *at)
{
	bool is_negative = *text == '-';
	int sign = is_negative ? -1 : 1;
	uint64_t n;
	char *end;

	if (text[is_negative] < '0' || text[is_negative] > '9')
		return false;
	errno = 0;
	n = strtoull(text + is_negative, &end, 10);
	if (*end == '.')
		end += 1 + strspn(end + 1, "0");
	if (errno || *end)
		return false;
	switch (kind) {
	case CELL_COLUMN_INT32: return !__builtin_mul_overflow(n, sign, (int32_t *)at);
	case CELL_COLUMN_UINT32: return !__builtin_mul_overflow(n, sign, (uint32_t *)at);
	case CELL_COLUMN_INT64: return !__builtin_mul_overflow(n, sign, (int64_t *)at);
	default: return !__builtin_mul_overflow(n, sign, (uint64_t *)at);
	}
}

static bool parse_base64(const char *text, uint8_t *out, size_t room, size_t *ret_len)
{
	return sodium_base642bin(out, room, text, strlen(text), NULL, ret_len, NULL,
				 sodium_base64_VARIANT_ORIGINAL) == 0;
}

/* Text stays in TEXT. Bytes go behind it, where there is as much room again. */
static bool parse(const struct cell_nested *member, char *text, void *at)
{
	const struct cell_nested *label;
	struct cell_bytes *bytes = at;
	size_t len = strlen(text);
	double real;

	switch (member->kind) {
	case CELL_COLUMN_BOOL:
		*(bool *)at = strcmp(text, "true") == 0;
		return *(bool *)at || strcmp(text, "false") == 0;
	case CELL_COLUMN_FLOAT:
		if (!nested_real_parse(text, true, &real))
			return false;
		*(float *)at = (float)real;
		return true;
	case CELL_COLUMN_DOUBLE: return nested_real_parse(text, false, at);
	case CELL_COLUMN_ENUM:
		label = nested_find(member, text);
		if (label)
			*(int32_t *)at = label->number;
		return label != NULL;
	case CELL_COLUMN_TEXT: memcpy(at, &text, sizeof text); return true;
	case CELL_COLUMN_CHARS: strncpy(at, text, member->size); return len <= member->size;
	case CELL_COLUMN_BYTES:
		bytes->at = (uint8_t *)text + len + 1;
		return parse_base64(text, (uint8_t *)text + len + 1, len, &bytes->len);
	case CELL_COLUMN_BLOCK:
		return parse_base64(text, at, member->size, &len) && len == member->size;
	case CELL_NESTED_TIME: return time_parse(at, text);
	default: return parse_whole(member->kind, text, at);
	}
}

/* Whether the string TEXT, which was just read, may stand for a value of KIND. */
static bool string_fits(struct nested_input behind, unsigned kind, const char *text)
{
	/* A colon follows the key of a map. */
	if (kind >= CELL_COLUMN_ENUM || nested_take(&behind, ":"))
		return true;
	if (kind == CELL_COLUMN_FLOAT || kind == CELL_COLUMN_DOUBLE)
		return strcmp(text, "NaN") == 0 ||
		       strcmp(text + (*text == '-'), "Infinity") == 0;
	return kind == CELL_COLUMN_UINT64 && *text >= '1' && *text <= '9' &&
	       strtoull(text, NULL, 10) > INT64_MAX;
}

/* Whether a number of KIND, if TEXT is one, would be printed as TEXT again. */
static bool string_keeps_digits(unsigned kind, const char *text)
{
	const bool is_float = kind == CELL_COLUMN_FLOAT;
	const char *digits = text + (*text == '-');
	char again[NESTED_NUMBER_SIZE];
	double real;

	if (kind >= CELL_COLUMN_ENUM || *digits < '0' || *digits > '9')
		return true;
	if (!is_float && kind != CELL_COLUMN_DOUBLE)
		return !strchr(digits, '.') && (digits[0] != '0' || !digits[1]);
	return !nested_real_parse(text, is_float, &real) ||
	       strcmp(nested_real_print(again, real, is_float), text) == 0;
}

/* The next token, in the arena. Numbers may have quotes, as the keys of a map must. */
static int read_text(struct reading *reading, const struct cell_nested *member, char **ret)
{
	size_t copies = member->kind == CELL_COLUMN_BYTES ? 2 : 1;
	struct nested_token token;

	if (!nested_take_token(&reading->in, &token) ||
	    (!token.is_string && member->kind >= CELL_COLUMN_ENUM))
		return refuse(reading, member, expected[member->kind]);
	*ret = cell_arena_alloc(reading->arena, copies * token.len + 1);
	if (!*ret)
		return no_memory(reading->err, "%s", reading->shape->name);
	if (!nested_unescape(token, *ret))
		return refuse(reading, member, "not UTF-8 text, or with a NUL in it");
	if (reading->unknown == NESTED_SKIP_EXACT && token.is_string &&
	    !string_keeps_digits(member->kind, *ret))
		return refuse(
			reading, member,
			"a string would lose digits as a number; make it a const char *");
	if (reading->unknown != NESTED_SKIP_TYPED || !token.is_string ||
	    string_fits(reading->in, member->kind, *ret))
		return 0;
	(void)refuse(reading, member, "a stored string does not fit; make it a const char *");
	return CELL_FAILED_PRECONDITION;
}

/* ---- structs ---- */

/* An unknown alternative is always an error, since the union would else seem empty. */
static int read_alternative(struct reading *reading, const struct cell_nested *type,
			    const char *name, uint8_t *at)
{
	const struct cell_nested *member = nested_find(type, name);
	uint32_t *tag = (void *)at;
	char why[96];

	if (nested_take(&reading->in, "null"))
		return 0;
	if (!member) {
		(void)snprintf(why, sizeof why, "has no alternative '%s'",
			       strlen(name) < 64 ? name : "…");
		return refuse(reading, type, why);
	}
	if (*tag)
		return refuse(reading, type, "has two alternatives, but may have only one");
	for (const struct cell_nested *m = type + 1; m <= member; m = nested_next(m))
		++*tag;
	clear_value(member, at + member->offset);
	return read_member(reading, member, at);
}

static int read_field(struct reading *reading, const struct cell_nested *type, uint8_t *at)
{
	const struct cell_nested *member;
	struct nested_skipped skipped;
	char *name, why[96];
	int r = read_text(reading, type, &name);

	if (r < 0)
		return r;
	(void)nested_take(&reading->in, ":");
	member = nested_find(type, name);
	if (nested_is_oneof(type) && (!member || member->form != CELL_NESTED_DROPPED))
		return read_alternative(reading, type, name, at);
	if (member && member->form != CELL_NESTED_DROPPED)
		return read_member(reading, member, at);
	(void)nested_skip(&reading->in, &skipped);
	if (member || !skipped.has_data || reading->unknown != NESTED_REFUSE)
		return 0;
	(void)snprintf(why, sizeof why, "has no member '%s'", strlen(name) < 64 ? name : "…");
	return refuse(reading, type, why);
}

static int read_value(struct reading *reading, const struct cell_nested *member, void *at)
{
	char *text;
	int r = 0;

	if (member->kind != CELL_NESTED_STRUCT) {
		r = read_text(reading, member, &text);
		if (r == 0 && !parse(member, text, at))
			return refuse(reading, member, expected[member->kind]);
		return r;
	}
	if (!nested_take(&reading->in, "{"))
		return refuse(reading, member, expected[member->kind]);
	while (r == 0 && !nested_take(&reading->in, "}")) {
		(void)nested_take(&reading->in, ",");
		r = read_field(reading, member, at);
	}
	return r;
}

/* ---- lists and maps ---- */

/* Let MEMBER of PARENT point to N empty values. */
static int allocate(struct reading *reading, const struct cell_nested *member,
		    uint8_t *parent, size_t n, uint8_t **ret)
{
	if (n > reading->room_bytes / member->size)
		return refuse(reading, member, "its structs take more than 64 MiB");
	reading->room_bytes -= n * member->size;
	*ret = n ? cell_arena_calloc(reading->arena, n, member->size) : NULL;
	if (n && !*ret)
		return no_memory(reading->err, "%s", reading->shape->name);
	for (size_t i = 0; i < n; i++)
		clear_value(member, *ret + i * member->size);
	memcpy(parent + member->offset, ret, sizeof *ret);
	return 0;
}

#define ORDER(type)                                                                          \
	((*(const type *)a > *(const type *)b) - (*(const type *)a < *(const type *)b))

static int pair_order(const void *left, const void *right, void *userdata)
{
	const struct cell_nested *key = userdata;
	const void *a = (const uint8_t *)left + key->offset,
		   *b = (const uint8_t *)right + key->offset;

	switch (key->kind) {
	case CELL_COLUMN_TEXT: return strcmp(nested_pointer(a), nested_pointer(b));
	case CELL_COLUMN_INT32: return ORDER(int32_t);
	case CELL_COLUMN_UINT32: return ORDER(uint32_t);
	case CELL_COLUMN_INT64: return ORDER(int64_t);
	case CELL_COLUMN_UINT64: return ORDER(uint64_t);
	default: return memcmp(a, b, key->size);
	}
}

static int pairs_sort(struct reading *reading, const struct cell_nested *map, uint8_t *pairs,
		      size_t n)
{
	void *key = (void *)(map + 1);

	if (n)
		qsort_r(pairs, n, map->size, pair_order, key);
	for (size_t i = 1; i < n; i++, pairs += map->size)
		if (pair_order(pairs, pairs + map->size, key) == 0)
			return refuse(reading, map, "has a key twice");
	return 0;
}

static int read_item(struct reading *reading, const struct cell_nested *member, uint8_t *item)
{
	const struct cell_nested *key = member + 1;
	int r;

	(void)nested_take(&reading->in, ",");
	if (member->form != CELL_NESTED_MAP)
		return read_value(reading, member, item);
	r = read_value(reading, key, item + key->offset);
	if (r < 0)
		return r;
	(void)nested_take(&reading->in, ":");
	return read_member(reading, nested_next(key), item);
}

static int read_items(struct reading *reading, const struct cell_nested *member,
		      uint8_t *parent)
{
	bool is_map = member->form == CELL_NESTED_MAP;
	struct nested_input behind = reading->in;
	uint8_t *items = parent + member->offset;
	struct nested_skipped all;
	int r = 0;

	if (!nested_take(&reading->in, is_map ? "{" : "["))
		return refuse(reading, member,
			      is_map ? "expected an object" : "expected a list");
	(void)nested_skip(&behind, &all);
	if (member->form != CELL_NESTED_ARRAY) {
		r = allocate(reading, member, parent, all.n, &items);
		memcpy(parent + member->count_offset, &all.n, sizeof all.n);
	} else if (all.n != (size_t)member->number) {
		return refuse(reading, member, "expected a list that fills its array");
	}
	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = read_item(reading, member, items + i * member->size);
	reading->in = behind;
	if (r < 0 || !is_map)
		return r;
	return pairs_sort(reading, member, items, all.n);
}

static int read_member(struct reading *reading, const struct cell_nested *member,
		       uint8_t *parent)
{
	uint8_t *at = parent + member->offset;
	struct cell_bytes bytes = { 0 };
	int r;

	if (nested_take(&reading->in, "null")) {
		if (reading->on_hidden && nested_hides_null(member))
			reading->on_hidden(reading->shape, member);
		return 0;
	}
	switch (member->form) {
	case CELL_NESTED_ONE:
	case CELL_NESTED_ALTERNATIVE: break;
	case CELL_NESTED_OPTIONAL: parent[member->has_offset] = true; break;
	case CELL_NESTED_POINTER:
		return allocate(reading, member, parent, 1, &at)
			       ?: read_value(reading, member, at);
	case CELL_NESTED_OPTIONAL_LIST:
		parent[member->has_offset] = true;
		return read_items(reading, member, parent);
	default: return read_items(reading, member, parent);
	}
	if (member->kind != CELL_COLUMN_BYTES)
		return read_value(reading, member, at);
	r = read_value(reading, member, &bytes);
	memcpy(at, &bytes.at, sizeof bytes.at);
	memcpy(parent + member->count_offset, &bytes.len, sizeof bytes.len);
	return r;
}

int nested_read(const struct cell_nested *shape, void *parent, const uint8_t *json,
		size_t len, enum nested_unknown unknown, nested_hidden_fn *on_hidden,
		struct cell_arena *arena, struct cell_error *err)
{
	struct nested_input in = { .at = (const char *)json,
				   .end = (const char *)json + len };
	struct reading reading = { .in = in,
				   .shape = shape,
				   .unknown = unknown,
				   .room_bytes = NESTED_MEMORY_MAX,
				   .on_hidden = on_hidden,
				   .arena = arena,
				   .err = err };
	struct nested_skipped all;

	if (!len || !nested_skip(&in, &all) || !nested_take(&in, "") || in.at != in.end)
		return refuse(&reading, shape, "is not JSON");
	nested_clear(shape, parent);
	return read_member(&reading, shape, parent);
}
