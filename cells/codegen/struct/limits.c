/* A member's type and guards give its limits. `make check-models` compares them with C's. */
#include "struct.h"

#include "../base/array.h"

#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#define EMAIL_MAX_BYTES 254
#define NOTHING_PASSES  "no value of its type passes its guards"

enum end { END_MIN, END_MAX };

static const struct macro_attribute *guard_find(const struct macro_member *member,
						const char *name)
{
	return member ? cell_macro_find(member->attributes, member->n_attributes, "validate",
					name)
		      : NULL;
}

/* A bound of GUARD, by name or by position. NULL if there is no such guard or bound. */
static const struct macro_value *bound_find(const struct macro_attribute *guard, enum end end)
{
	unsigned position = 0;

	for (const struct macro_value *at = NULL;
	     guard && (at = cell_macro_next(guard, NULL, at));)
		if (*at->name ? strcmp(at->name, end == END_MIN ? "min" : "max") == 0
			      : position++ == end)
			return at->kind == MACRO_VALUE_KIND_NULL ? NULL : at;
	return NULL;
}

/* Narrow SPAN to the bounds of GUARD. Returns whether anything is left. */
static bool span_narrow(struct span *span, const struct macro_attribute *guard)
{
	const struct macro_value *min = bound_find(guard, END_MIN),
				 *max = bound_find(guard, END_MAX);

	if (min && min->integer > span->min)
		span->min = min->integer;
	if (max && max->integer < span->max)
		span->max = max->integer;
	return span->min <= span->max;
}

/* C rounds a number to a float before it compares. Returns the largest within MAX. */
static double float_edge(double max)
{
	float last = (float)fmax(fmin(max, FLT_MAX), -FLT_MAX);
	double middle;

	if ((double)last > max && last > -FLT_MAX)
		last = nextafterf(last, -INFINITY);
	middle = ((double)last + fmin(nextafterf(last, INFINITY), 0x1p128)) / 2;
	return (float)middle > last ? nextafter(middle, -INFINITY) : middle;
}

/* The text of one end of RANGE. Sets *REFUSES_ZERO if 0 is beyond it. */
static const char *real_bound(const struct macro_attribute *range, enum end end,
			      bool is_float, bool *refuses_zero)
{
	const struct macro_value *bound = bound_find(range, end);
	const double sign = end == END_MIN ? -1 : 1;
	double value = sign * HUGE_VAL;
	const char *text;

	if (bound && bound->kind == MACRO_VALUE_KIND_FLOAT)
		value = strtod(bound->text, NULL);
	else if (bound)
		value = is_float ? (double)(float)bound->integer : (double)bound->integer;
	*refuses_zero |= sign * value < 0;
	if (is_float)
		value = sign * float_edge(sign * value);
	if (!isfinite(value))
		return NULL;
	text = gen_printf("%.15g", value);
	return strtod(text, NULL) == value ? text : gen_printf("%.17g", value);
}

static void real_read(struct model_limits *it, struct model_field *field,
		      const struct macro_member *at)
{
	const struct macro_attribute *range = guard_find(at, "range");

	it->min = real_bound(range, END_MIN, field->kind == GEN_FLOAT, &field->is_required);
	it->max = real_bound(range, END_MAX, field->kind == GEN_FLOAT, &field->is_required);
	if (!range)
		it->words[it->n_words++] = "NaN";
	if (!bound_find(range, END_MAX))
		it->words[it->n_words++] = "Infinity";
	if (!bound_find(range, END_MIN))
		it->words[it->n_words++] = "-Infinity";
}

static void choice_add(struct model_limits *it, const char *choice)
{
	if (!strings_have(it->choices, it->n_choices, choice))
		array_add(it->choices, it->n_choices, choice);
}

static bool choices_allow(const struct model_limits *it, const char *value)
{
	return !it->n_choices || strings_have(it->choices, it->n_choices, value);
}

/* Also for an enum, which may hold any int32. */
static const char *integer_read(struct model_limits *it, struct model_field *field,
				const struct macro_member *at)
{
	const struct macro_attribute *range = guard_find(at, "range"),
				     *one_of = guard_find(at, "one_of");
	const struct model_enum *e = field->enumeration;
	struct span span = field->kind == GEN_INT64    ? (struct span){ INT64_MIN, INT64_MAX }
			   : field->kind == GEN_UINT64 ? (struct span){ 0, INT64_MAX }
			   : field->kind == GEN_UINT32
				   ? (struct span){ 0, UINT32_MAX }
				   : (struct span){ INT32_MIN, INT32_MAX };

	if (it->is_time && (range || one_of))
		return "a model cannot check a guard on a time; check it in the handler";
	if (!span_narrow(&span, range))
		return NOTHING_PASSES;
	it->min = gen_printf("%" PRId64, span.min);
	it->max = field->kind == GEN_UINT64 && !bound_find(range, END_MAX)
			  ? gen_printf("%" PRIu64, UINT64_MAX)
			  : gen_printf("%" PRId64, span.max);
	for (size_t i = 0; one_of && i < one_of->n_values; i++) {
		int64_t number = one_of->values[i].integer;

		for (size_t k = 0; e && k < e->n_values; k++)
			if (strcmp(e->values[k].name, one_of->values[i].text) == 0)
				number = e->values[k].number;
		if (number >= span.min && number <= span.max)
			choice_add(it, gen_printf("%" PRId64, number));
	}
	for (size_t k = 0; e && k < e->n_values; k++)
		if (choices_allow(it, gen_printf("%d", e->values[k].number)))
			array_add(it->names, it->n_names, e->values[k].name);
	field->is_required = span.min > 0 || span.max < 0 || !choices_allow(it, "0");
	return one_of && !it->n_choices ? NOTHING_PASSES : NULL;
}

static const char *string_read(struct model_limits *it, struct model_field *field,
			       const struct cell_macro_member *member)
{
	const struct macro_attribute *one_of = guard_find(member->at, "one_of");

	for (size_t i = 0; one_of && i < one_of->n_values; i++) {
		const char *text = one_of->values[i].text;

		if (member->length && strlen(text) > member->length)
			return "a value of validate::one_of is longer than the array";
		choice_add(it, text);
	}
	if (!span_narrow(&it->characters, guard_find(member->at, "characters")))
		return NOTHING_PASSES;
	field->is_required = it->is_email || it->characters.min || !choices_allow(it, "");
	return NULL;
}

const char *limits_read(struct model_field *field, const struct cell_macro_member *member,
			struct cell_macro_work *work)
{
	struct model_limits *it = gen_take(sizeof *it);
	struct span *length = field->is_repeated ? &it->items : &it->bytes;
	const char *why = NULL;

	field->limits = it;
	it->is_time = cell_macro_is_time(work, member->value);
	it->is_secret = macro_is_secret(member->at);
	it->is_email = guard_find(member->at, "email");
	it->items.max = it->characters.max = SPAN_MAX;
	it->bytes.max = it->is_email ? EMAIL_MAX_BYTES : SPAN_MAX;
	if (member->kind == CELL_MEMBER_CHARS)
		it->bytes.max = (int64_t)member->length;
	else
		it->fixed = (int64_t)member->length;
	if (guard_find(member->count, "range") || guard_find(member->count, "one_of"))
		return "a model cannot check a guard on the count; use validate::length";
	if (!span_narrow(length, guard_find(member->at, "length")))
		return NOTHING_PASSES;

	if (field->kind == GEN_STRING)
		why = string_read(it, field, member);
	else if (field->kind == GEN_FLOAT || field->kind == GEN_DOUBLE)
		real_read(it, field, member->at);
	else if (field->kind != GEN_BOOL && field->kind != GEN_BYTES && !field->message)
		why = integer_read(it, field, member->at);
	for (size_t i = 0; field->message && i < field->message->n_fields; i++)
		field->is_required |= field->message->fields[i].is_required;

	field->is_required = length->min || (field->is_required && !field->is_repeated);
	/* In older locks, validate::length checks bytes even if they are absent. */
	if (field->has_presence &&
	    (field->kind != GEN_BYTES || !macro_is_without(work, MACRO_ABSENT_BYTES)))
		field->is_required = false;
	field->has_presence &= !field->is_required;
	return why;
}
