/* JSON has 64-bit integers and bytes as strings, so their limits become patterns. */
#include "struct.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define BASE64 "[A-Za-z0-9_+/-]"

/* Add alternatives for MIN to MAX. Each is a prefix, one digit's range, and free digits. */
static void range_put(struct gen_text *out, const char *sign, uint64_t min, uint64_t max)
{
	for (;;) {
		uint64_t step = 1, last;
		int n_free = 0;

		for (; min && min / step % 10 == 0 && max - min >= step * 10 - 1; n_free++)
			step *= 10;
		last = min + (step - 1);
		while (last / step % 10 < 9 && max - last >= step)
			last += step;
		gen_put(out, "|%s%.0" PRIu64 "[%" PRIu64 "-%" PRIu64 "]", sign,
			min / step / 10, min / step % 10, last / step % 10);
		if (n_free)
			gen_put(out, "[0-9]{%d}", n_free);
		if (last == max)
			return;
		min = last + 1;
	}
}

const char *pattern_integer(const struct model_limits *limits)
{
	const bool has_negative = *limits->min == '-', is_negative = *limits->max == '-';
	const uint64_t min = strtoull(limits->min + has_negative, NULL, 10);
	const uint64_t max = strtoull(limits->max + is_negative, NULL, 10);
	struct gen_text out = { 0 };

	for (size_t i = 0; i < limits->n_choices; i++)
		gen_put(&out, "|%s", limits->choices[i]);
	if (!limits->n_choices && has_negative)
		range_put(&out, "-", is_negative ? max : 1, min);
	if (!limits->n_choices && !is_negative)
		range_put(&out, "", has_negative ? 0 : min, max);
	return gen_printf("(?:%s)", out.bytes + 1);
}

const char *pattern_key(const struct model_field *key)
{
	return key->limits->min ? pattern_integer(key->limits) : "(?:true|false)";
}

/* The length of so many BYTES in base64, without padding. */
static const char *digits_of(int64_t bytes)
{
	return bytes == SPAN_MAX ? "" : gen_printf("%" PRId64, (bytes * 4 + 2) / 3);
}

const char *pattern_base64(const struct model_limits *limits)
{
	const char *length = "";

	if (limits->fixed)
		length = gen_printf("(?=$|[^=]{%s}=*$)", digits_of(limits->fixed));
	else if (limits->bytes.min || limits->bytes.max < SPAN_MAX)
		length = gen_printf("(?=[^=]{%s,%s}=*$)", digits_of(limits->bytes.min),
				    digits_of(limits->bytes.max));
	/* With {4} in the loop, V8 runs out of stack on a long text. */
	return gen_printf("%s(?:" BASE64 BASE64 BASE64 BASE64 ")*(?:" BASE64
			  "{2}(?:==)?|" BASE64 "{3}=?)?",
			  length);
}

const char *struct_list(const char *const *items, size_t n, bool are_texts)
{
	struct gen_text out = { 0 };

	for (size_t i = 0; i < n; i++)
		gen_put(&out, ", %s", are_texts ? code_quote(items[i]) : items[i]);
	return n ? out.bytes + 2 : "";
}
