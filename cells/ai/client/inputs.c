#include "inputs.h"

#include <float.h>
#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SMALL_ROUNDS 200
/* Later rounds also try the numbers in the function's text, and their neighbors. */
#define PLAIN_ROUNDS 1000
/* The longest string or list without a rule, and with one. */
#define LENGTH_USUAL 300
#define LENGTH_MAX   65536
/* A round that has this many bytes goes on with the shortest lengths. */
#define ROUND_BYTES 32768
/* A function may write this much through a pointer whose size we do not know. */
#define OUTPUT_BYTES 4096

#define PICK(maker, array) ((array)[below(maker, sizeof(array) / sizeof *(array))])

/* It holds each signed and each unsigned 64-bit value. */
__extension__ typedef __int128 wide;

struct maker {
	unsigned short *seed;
	bool is_small;
	const json_t *literals;
	size_t bytes;
	struct cell_call *call;
	char *text;
	unsigned muted; /* say() does nothing */
};

static void fill(struct maker *maker, const json_t *type, char *to);

__attribute__((format(printf, 2, 3))) static void say(struct maker *maker, const char *format,
						      ...)
{
	size_t len;
	va_list args;

	if (maker->muted)
		return;
	len = strlen(maker->text);
	va_start(args, format);
	(void)vsnprintf(maker->text + len, INPUTS_TEXT_SIZE - len, format, args);
	va_end(args);
}

static uint64_t below(struct maker *maker, wide limit)
{
	uint64_t low = (uint32_t)jrand48(maker->seed), high = (uint32_t)jrand48(maker->seed);

	return (uint64_t)((high << 32 | low) % limit);
}

static char *allocate(struct maker *maker, size_t size)
{
	/* The sanitizer lets a program read one byte of an empty block. */
	char *block = calloc(1, size ?: 16);

	if (!block)
		abort();
	maker->bytes += size;
	return size ? block : block + 16;
}

static wide number(const json_t *object, const char *key, wide fallback)
{
	const json_t *value = json_object_get(object, key);

	return json_is_integer(value) ? json_integer_value(value) : fallback;
}

static size_t size_of(const json_t *type)
{
	return (size_t)number(type, "size", 0);
}

static bool is_kind(const json_t *type, const char *kind)
{
	return strcmp(json_string_value(json_object_get(type, "kind")), kind) == 0;
}

/* One of the values that TYPE lists, or NULL. */
static const json_t *choose(struct maker *maker, const json_t *type)
{
	const json_t *values = json_object_get(type, "one_of");

	return json_array_get(values, below(maker, json_array_size(values) ?: 1));
}

/* ---- numbers ---- */

static wide integer_between(struct maker *maker, wide min, wide max)
{
	const wide edges[] = { min, min + 1, max - 1, max, -1, 0, 1 };
	const size_t n_literals = json_array_size(maker->literals);
	wide value;

	if (min >= max)
		return min;
	if (n_literals && below(maker, 3)) {
		value = json_integer_value(
			json_array_get(maker->literals, below(maker, n_literals)));
		value += (wide)below(maker, 3) - 1;
		return MIN(MAX(value, min), max);
	}
	switch (maker->is_small ? 0 : below(maker, 5)) {
	case 0: value = (wide)below(maker, 16) - 3; break;
	case 1: value = PICK(maker, edges); break;
	case 2: value = below(maker, 130); break;
	case 3:
		value = (wide)1 << below(maker, max <= LENGTH_MAX ? 9 : 64);
		value += (wide)below(maker, 3) - 1;
		break;
	default: value = min + below(maker, max - min + 1);
	}
	return MIN(MAX(value, min), max);
}

static void integer_store(char *to, size_t size, wide value)
{
	const char *bytes = (const char *)&value;

	if (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__)
		bytes += sizeof value - size;
	memcpy(to, bytes, size);
}

static void fill_integer(struct maker *maker, const json_t *type, char *to)
{
	const json_t *choice = choose(maker, type);
	wide span = (wide)1 << (8 * size_of(type));
	wide min = is_kind(type, "signed") ? -span / 2 : 0, max = min + span - 1;
	wide value = integer_between(maker, MAX(min, number(type, "min", min)),
				     MIN(max, number(type, "max", max)));

	if (choice)
		value = json_integer_value(choice);
	integer_store(to, size_of(type), value);
	if (value < 0)
		say(maker, "%lld", (long long)value);
	else
		say(maker, "%llu", (unsigned long long)value);
}

/* Rounding must not cross a bound. */
static float float_within(double value, double min, double max)
{
	float rounded = (float)value;

	if (rounded < min)
		return nextafterf(rounded, HUGE_VALF);
	return rounded > max ? nextafterf(rounded, -HUGE_VALF) : rounded;
}

static void fill_float(struct maker *maker, const json_t *type, char *to)
{
	const json_t *low = json_object_get(type, "min"),
		     *high = json_object_get(type, "max");
	const double min = json_is_number(low) ? json_number_value(low) : -HUGE_VAL;
	const double max = json_is_number(high) ? json_number_value(high) : HUGE_VAL;
	const double edges[] = { min,     max,     0,        -0.0,   DBL_MIN,
				 FLT_MAX, DBL_MAX, -DBL_MAX, nan("") };
	double value = (double)integer_between(maker, INT32_MIN, INT32_MAX) / 4;

	if (isfinite(max - min))
		value = min + (max - min) * erand48(maker->seed);
	if (!maker->is_small && below(maker, 3) == 0)
		value = PICK(maker, edges);
	if (low || high)
		value = fmin(fmax(value, min), max);
	if (size_of(type) == sizeof value)
		memcpy(to, &value, sizeof value);
	else
		memcpy(to, &(float){ float_within(value, min, max) }, size_of(type));
	say(maker, "%.12g", value);
}

/* ---- strings ---- */

/* A length that the rules of TYPE allow, and at most LIMIT. */
static size_t length_make(struct maker *maker, const json_t *type, size_t limit)
{
	const json_t *bytes = json_object_get(type, "length");
	const json_t *characters = json_object_get(type, "characters");
	wide min = MAX(number(bytes, "min", 0), number(characters, "min", 0));
	wide max = MIN(number(bytes, "max", INT64_MAX), number(characters, "max", INT64_MAX));

	if (json_object_get(type, "email")) {
		min = MAX(min, 5);
		max = MIN(max, 254);
	}
	if (max > LENGTH_MAX)
		max = min + LENGTH_USUAL;
	if (maker->bytes > ROUND_BYTES)
		max = min;
	return (size_t)integer_between(maker, MIN(min, (wide)limit), MIN(max, (wide)limit));
}

/* Each letter has two bytes. */
static char *text_cyrillic(struct maker *maker, size_t n)
{
	char *text = allocate(maker, 2 * n + 1);

	for (size_t i = 0; i < n; i++)
		(void)stpcpy(text + 2 * i, "\xd0\xb6");
	return text;
}

static char *text_make(struct maker *maker, const json_t *type, size_t limit)
{
	static const char *const alphabets[] = {
		"a", " ", "0123456789", "abcxyzABCXYZ", "ab1 ,.-/:=@", "%sn\\\"'<>&\t\n",
	};
	const char *choice = json_string_value(choose(maker, type));
	const char *alphabet = PICK(maker, alphabets);
	const bool is_email = json_object_get(type, "email");
	const size_t len = length_make(maker, type, limit);
	const wide max_bytes = number(json_object_get(type, "length"), "max", limit);
	char *text;

	if (choice)
		return memcpy(allocate(maker, strlen(choice) + 1), choice,
			      strlen(choice) + 1);
	if (!is_email && 2 * (wide)len <= MIN(max_bytes, (wide)limit) && below(maker, 6) == 0)
		return text_cyrillic(maker, len);
	if (is_email)
		alphabet = "abcXYZ019";
	text = allocate(maker, len + 1);
	for (size_t i = 0; i < len; i++)
		text[i] = alphabet[below(maker, strlen(alphabet))];
	if (is_email && len >= 5) {
		text[1 + below(maker, len - 4)] = '@';
		text[len - 2] = '.';
	}
	return text;
}

static void text_say(struct maker *maker, const char *text)
{
	const size_t len = strlen(text), shown = 16;
	json_auto_t *start = json_stringn(text, MIN(len, shown));
	char *quoted = json_dumps(start, JSON_ENCODE_ANY | JSON_ENSURE_ASCII);

	say(maker, "%s", quoted ?: "");
	if (len > shown)
		say(maker, "... (%zu bytes)", len);
	free(quoted);
}

static void pointer_store(char *to, const void *pointer)
{
	memcpy(to, (const void *)&pointer, sizeof pointer);
}

static void fill_string(struct maker *maker, const json_t *type, char *to)
{
	char *text = text_make(maker, type, INT32_MAX);

	text_say(maker, text);
	if (json_object_get(type, "writable"))
		text = memcpy(allocate(maker, strlen(text) + OUTPUT_BYTES), text,
			      strlen(text) + 1);
	pointer_store(to, text);
}

static void fill_chars(struct maker *maker, const json_t *type, char *to)
{
	/* The text fills the array, and has no NUL, only if a rule allows that. */
	bool has_rule =
		json_object_get(type, "length") || json_object_get(type, "characters");
	char *text = text_make(maker, type, size_of(type) - !has_rule);

	text_say(maker, text);
	memcpy(to, text, strnlen(text, size_of(type)));
}

/* ---- pointers, lists and structs ---- */

static void items_fill(struct maker *maker, const json_t *item, size_t n, char *to)
{
	const size_t shown = 4;

	say(maker, "{");
	for (size_t i = 0; i < n; i++) {
		maker->muted += i >= shown;
		say(maker, "%s", i ? ", " : "");
		fill(maker, item, to + i * size_of(item));
		maker->muted -= i >= shown;
	}
	say(maker, "%s}", n > shown ? ", ..." : "");
}

static void fill_array(struct maker *maker, const json_t *type, char *to)
{
	items_fill(maker, json_object_get(type, "item"), (size_t)number(type, "n", 0), to);
}

static void fill_list(struct maker *maker, const json_t *type, size_t n, char *to)
{
	const json_t *item = json_object_get(type, "item");
	/* A `const char *` may be a string, even with a number beside it. */
	bool needs_nul = size_of(item) == 1 && is_kind(item, "signed") &&
			 !json_object_get(type, "writable");
	char *items = allocate(maker, n * size_of(item) + needs_nul);

	items_fill(maker, item, n, items);
	pointer_store(to, items);
}

static void fill_pointer(struct maker *maker, const json_t *type, char *to)
{
	const json_t *item = json_object_get(type, "item");
	size_t size = size_of(item);
	char *block;

	if (json_object_get(type, "optional") && below(maker, 3) == 0) {
		say(maker, "NULL");
		return;
	}
	if (json_object_get(type, "writable") && size <= sizeof(uint64_t))
		size = OUTPUT_BYTES;
	block = allocate(maker, size);
	say(maker, "&");
	fill(maker, item, block);
	pointer_store(to, block);
}

static void members_fill(struct maker *maker, const json_t *type, char *to)
{
	const json_t *members = json_object_get(type, "members"), *member;
	size_t *counts = calloc(json_array_size(members) + 1, sizeof *counts), i;

	if (!counts)
		abort();
	json_array_foreach(members, i, member) {
		if (is_kind(member, "count"))
			counts[i] = length_make(maker, member,
						size_of(member) > 1 ? INT32_MAX : INT8_MAX);
	}
	json_array_foreach(members, i, member) {
		char *at = to + number(member, "offset", 0);
		const char *name = json_string_value(json_object_get(member, "name"));

		say(maker, "%s%s%s", i ? ", " : "", name, *name ? " = " : "");
		if (is_kind(member, "count")) {
			integer_store(at, size_of(member), counts[i]);
			say(maker, "%zu", counts[i]);
		} else if (is_kind(member, "list")) {
			fill_list(maker, member, counts[number(member, "count", 0)], at);
		} else {
			fill(maker, member, at);
		}
	}
	free(counts);
}

static void fill_struct(struct maker *maker, const json_t *type, char *to)
{
	say(maker, "{");
	members_fill(maker, type, to);
	say(maker, "}");
}

static void fill_bool(struct maker *maker, const json_t *, char *to)
{
	*to = (char)below(maker, 2);
	say(maker, "%s", *to ? "true" : "false");
}

static void fill_call(struct maker *maker, const json_t *, char *to)
{
	pointer_store(to, maker->call);
	say(maker, "...");
}

static void fill(struct maker *maker, const json_t *type, char *to)
{
	static const struct {
		const char *kind;
		void (*fill)(struct maker *maker, const json_t *type, char *to);
	} kinds[] = {
		{ "signed", fill_integer }, { "unsigned", fill_integer },
		{ "float", fill_float },    { "bool", fill_bool },
		{ "string", fill_string },  { "chars", fill_chars },
		{ "array", fill_array },    { "pointer", fill_pointer },
		{ "struct", fill_struct },  { "call", fill_call },
	};

	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
		if (is_kind(type, kinds[i].kind)) {
			kinds[i].fill(maker, type, to);
			return;
		}
	say(maker, "{0}");
}

void *cell_ai_inputs(const json_t *description, unsigned round, struct cell_call *call,
		     char text[static INPUTS_TEXT_SIZE])
{
	/* Seeds that are close would begin with similar values. */
	uint64_t mixed = (uint64_t)round * round * UINT64_C(0x9e3779b97f4a7c15);
	unsigned short seed[] = { (uint16_t)(mixed >> 48), (uint16_t)(mixed >> 32),
				  (uint16_t)round };
	struct maker maker = {
		.seed = seed, .is_small = round < SMALL_ROUNDS, .call = call, .text = text
	};
	char *arguments = allocate(&maker, size_of(description));

	*text = '\0';
	if (round >= PLAIN_ROUNDS)
		maker.literals = json_object_get(description, "literals");
	members_fill(&maker, description, arguments);
	if (strlen(text) == INPUTS_TEXT_SIZE - 1)
		(void)stpcpy(text + INPUTS_TEXT_SIZE - sizeof "...", "...");
	return arguments;
}
