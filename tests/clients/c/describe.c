#include "describe.h"

#include <cell/cell.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* Each takes the statement that prints a value, and starts a new field. */
#define OPTIONAL(is_present, print)                            \
	do {                                                   \
		(void)fputs((is_present) ? " " : " -", out);   \
		if (is_present)                                \
			(print);                               \
	} while (0)
#define FIELD(print) OPTIONAL(true, print)
#define LIST(n, print)                                         \
	do {                                                   \
		(void)fputs(" [", out);                        \
		for (size_t i = 0; i < (n); i++) {             \
			(void)fputs(i ? "," : "", out);        \
			(print);                               \
		}                                              \
		(void)fputc(']', out);                         \
	} while (0)

static void print_values(FILE *out, const struct conformance_values *v);

static void print_number(FILE *out, int64_t number)
{
	(void)fprintf(out, "%" PRId64, number);
}

static void print_real(FILE *out, double value, uint64_t bits)
{
	if (isnan(value))
		(void)fputs("nan", out);
	else
		(void)fprintf(out, "%" PRIu64, bits);
}

static void print_bytes(FILE *out, const uint8_t *bytes, size_t len)
{
	static const char digits[] = "0123456789abcdef";

	(void)fputc('x', out);
	for (size_t i = 0; i < len; i++) {
		(void)fputc_unlocked(digits[bytes[i] >> 4], out);
		(void)fputc_unlocked(digits[bytes[i] & 15], out);
	}
}

static void print_text(FILE *out, const char *text)
{
	print_bytes(out, (const uint8_t *)text, strlen(text));
}

static void print_child(FILE *out, const struct conformance_values *child)
{
	/* An encoder may leave out a map's empty value. */
	static const struct conformance_values empty = { .f_string = "" };

	(void)fputc('(', out);
	print_values(out, child ? child : &empty);
	(void)fputc(')', out);
}

static void print_by_name(FILE *out, const struct conformance_values_by_name_entry *entry)
{
	print_text(out, entry->key);
	(void)fprintf(out, ":%" PRIu64, entry->value);
}

static void print_by_number(FILE *out, const struct conformance_values_by_number_entry *entry)
{
	(void)fprintf(out, "%" PRId64 ":", entry->key);
	print_child(out, entry->value);
}

static void print_values(FILE *out, const struct conformance_values *v)
{
	(void)fprintf(out, "%" PRId32 " %" PRId64, v->f_int32, v->f_int64);
	(void)fprintf(out, " %" PRIu32 " %" PRIu64, v->f_uint32, v->f_uint64);
	(void)fprintf(out, " %" PRId32 " %" PRId64, v->f_sint32, v->f_sint64);
	(void)fprintf(out, " %" PRIu32 " %" PRIu64, v->f_fixed32, v->f_fixed64);
	(void)fprintf(out, " %" PRId32 " %" PRId64, v->f_sfixed32, v->f_sfixed64);
	FIELD(print_number(out, v->f_bool));
	FIELD(print_real(out, v->f_float, cell_float_bits(v->f_float)));
	FIELD(print_real(out, v->f_double, cell_double_bits(v->f_double)));
	FIELD(print_text(out, v->f_string));
	FIELD(print_bytes(out, v->f_bytes, v->n_f_bytes));
	FIELD(print_number(out, v->color));
	OPTIONAL(v->has_maybe_number, print_number(out, v->maybe_number));
	OPTIONAL(v->has_maybe_text, print_text(out, v->maybe_text));
	OPTIONAL(v->child, print_child(out, v->child));
	LIST(v->n_numbers, print_number(out, v->numbers[i]));
	LIST(v->n_doubles, print_real(out, v->doubles[i], cell_double_bits(v->doubles[i])));
	LIST(v->n_texts, print_text(out, v->texts[i]));
	LIST(v->n_colors, print_number(out, v->colors[i]));
	LIST(v->n_children, print_child(out, &v->children[i]));
	LIST(v->n_by_name, print_by_name(out, &v->by_name[i]));
	LIST(v->n_by_number, print_by_number(out, &v->by_number[i]));
	OPTIONAL(v->has_one_number, print_number(out, v->one_number));
	OPTIONAL(v->has_one_text, print_text(out, v->one_text));
	OPTIONAL(v->one_child, print_child(out, v->one_child));
}

const char *values_describe(struct cell_call *call, const struct conformance_values *values)
{
	const char *kept;
	char *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	cell_assert(out);
	print_values(out, values);
	(void)fclose(out);
	kept = cell_arena_strdup(cell_arena(call), text);
	cell_assert(kept);
	free(text);
	return kept;
}
