#include "rules.h"

#include "subject.h"

#include <cell/cell.h>
#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/macrocheck.h>
#include <stdlib.h>
#include <string.h>
#include <validate_marks.cell.h>

/* ---- which guards there are ---- */

bool rules_is_guard(const struct macro_attribute *attribute)
{
	return strcmp(attribute->ns, "validate") == 0;
}

static bool members_have_guards(const struct macro_type *type)
{
	for (size_t i = 0; i < type->n_members; i++)
		for (size_t a = 0; a < type->members[i].n_attributes; a++)
			if (rules_is_guard(&type->members[i].attributes[a]))
				return true;
	return false;
}

bool rules_are_on(struct cell_macro_work *work, const struct macro_type *type)
{
	return members_have_guards(type) ||
	       members_have_guards(macro_fields(cell_macro_request(work), type));
}

bool rules_want_email(struct cell_macro_work *work, const struct macro_type *type)
{
	type = macro_fields(cell_macro_request(work), type);
	for (size_t i = 0; i < type->n_members; i++)
		if (cell_macro_find(type->members[i].attributes, type->members[i].n_attributes,
				    "validate", "email"))
			return true;
	return false;
}

/* Whether there is anything to check below TYPE, itself included. */
static bool is_guarded_below(struct cell_macro_work *work, const struct macro_type *type,
			     int depth)
{
	if (rules_are_on(work, type))
		return true;
	type = macro_fields(cell_macro_request(work), type);
	for (size_t i = 0; depth < RULES_DEPTH_MAX && i < type->n_members; i++) {
		struct subject s = subject_of(work, type, i);

		if (s.what == WHAT_STRUCT && is_guarded_below(work, s.value, depth + 1))
			return true;
	}
	return false;
}

bool rules_are_below(struct cell_macro_work *work, const struct macro_type *type)
{
	return is_guarded_below(work, type, 0);
}

/* ---- whether they make sense ---- */

static bool is_number(const struct macro_value *value)
{
	return value->kind == MACRO_VALUE_KIND_INTEGER || value->kind == MACRO_VALUE_KIND_FLOAT;
}

static double number_of(const struct macro_value *value)
{
	return value->kind == MACRO_VALUE_KIND_FLOAT ? strtod(value->text, NULL)
						     : (double)value->integer;
}

static int range_check(struct cell_macro_work *work, const struct subject *s,
		       const struct macro_attribute *mine)
{
	const struct macro_value *bounds[2] = { cell_macro_argument(work, mine, "min"),
						cell_macro_argument(work, mine, "max") };
	int n = 0;

	if (s->what != WHAT_SIGNED && s->what != WHAT_UNSIGNED && s->what != WHAT_FLOAT) {
		(void)cell_macro_refuse(work, mine, NULL, "'%s' is not a number", s->member->name);
		cell_macro_note(work, "strings and repeated members have validate::length");
		return CELL_INVALID_ARGUMENT;
	}
	for (int i = 0; i < 2; i++) {
		if (!bounds[i] || bounds[i]->kind == MACRO_VALUE_KIND_NULL)
			continue;
		n++;
		if (!is_number(bounds[i]))
			return cell_macro_refuse(work, mine, bounds[i], "a bound is a number, or null");
		if (bounds[i]->kind == MACRO_VALUE_KIND_FLOAT && s->what != WHAT_FLOAT)
			return cell_macro_refuse(
				work, mine, bounds[i],
				"'%s' is an integer, so its bounds must be integers",
				s->member->name);
		if (s->what == WHAT_UNSIGNED && bounds[i]->integer < 0)
			return cell_macro_refuse(work, mine, bounds[i], "'%s' is never negative",
						 s->member->name);
	}
	if (!n)
		return cell_macro_refuse(work, mine, NULL, "validate::range without a bound");
	if (n == 2 && number_of(bounds[0]) > number_of(bounds[1]))
		return cell_macro_refuse(
			work, mine, bounds[1],
			"the range is empty: the first bound is larger than the second");
	return 0;
}

static int bounds_check(struct cell_macro_work *work, const struct subject *s,
			const struct macro_attribute *mine)
{
	int64_t min = cell_macro_integer(work, mine, "min", 0);
	int64_t max = cell_macro_integer(work, mine, "max", INT64_MAX);

	if (min < 0 || max < 0)
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, min < 0 ? "min" : "max"),
					 "a length is never negative");
	if (min > max)
		return cell_macro_refuse(
			work, mine, cell_macro_argument(work, mine, "max"),
			"no length can pass: the first bound is larger than the second");
	if (s->what == WHAT_CHARACTERS && (uint64_t)min > s->type->length)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "min"),
					 "'%s' has room for %llu bytes", s->member->name,
					 (unsigned long long)s->type->length);
	return 0;
}

static int length_check(struct cell_macro_work *work, const struct subject *s,
			const struct macro_attribute *mine)
{
	if (!s->is_repeated && s->what != WHAT_STRING && s->what != WHAT_CHARACTERS) {
		(void)cell_macro_refuse(work, mine, NULL, "'%s' has no length",
					s->member->name);
		cell_macro_note(work, "numbers have validate::range");
		return CELL_INVALID_ARGUMENT;
	}
	return bounds_check(work, s, mine);
}

static int characters_check(struct cell_macro_work *work, const struct subject *s,
			    const struct macro_attribute *mine)
{
	if (s->what == WHAT_STRING || s->what == WHAT_CHARACTERS)
		return bounds_check(work, s, mine);
	return cell_macro_refuse(work, mine, NULL, "'%s' is not a string", s->member->name);
}

static int email_check(struct cell_macro_work *work, const struct subject *s,
		       const struct macro_attribute *mine)
{
	if (s->what == WHAT_STRING)
		return 0;
	return cell_macro_refuse(work, mine, NULL, "'%s' is not a string", s->member->name);
}

static const struct macro_enumerator *enumerator_find(const struct macro_type *type,
						      const char *name)
{
	for (size_t i = 0; i < type->n_enumerators; i++)
		if (strcmp(type->enumerators[i].name, name) == 0)
			return &type->enumerators[i];
	return NULL;
}

static int one_of_check(struct cell_macro_work *work, const struct subject *s,
			const struct macro_attribute *mine)
{
	const struct macro_value *value = NULL;
	bool is_text = s->what == WHAT_STRING || s->what == WHAT_CHARACTERS;

	if (!is_text && s->what != WHAT_ENUM && s->what != WHAT_SIGNED && s->what != WHAT_UNSIGNED)
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' is neither a string, an integer nor an enum",
					 s->member->name);
	if (!cell_macro_next(mine, NULL, NULL))
		return cell_macro_refuse(work, mine, NULL, "validate::one_of lists nothing");
	while ((value = cell_macro_next(mine, NULL, value))) {
		if (value->name && *value->name)
			return cell_macro_refuse(work, mine, value,
						 "validate::one_of takes values without names");
		if (is_text && value->kind != MACRO_VALUE_KIND_STRING)
			return cell_macro_refuse(work, mine, value, "'%s' is a string, this is not",
						 s->member->name);
		if (s->what == WHAT_ENUM && value->kind != MACRO_VALUE_KIND_IDENTIFIER)
			return cell_macro_refuse(work, mine, value,
						 "'%s' is an enum: name its values", s->member->name);
		if (s->what == WHAT_ENUM && !enumerator_find(s->value, value->text))
			return cell_macro_refuse(work, mine, value, "enum %s has no '%s'",
						 s->value->tag, value->text);
		if (!is_text && s->what != WHAT_ENUM && value->kind != MACRO_VALUE_KIND_INTEGER)
			return cell_macro_refuse(work, mine, value, "'%s' is an integer, this is not",
						 s->member->name);
		if (s->what == WHAT_UNSIGNED && value->integer < 0)
			return cell_macro_refuse(work, mine, value, "'%s' is never negative",
						 s->member->name);
	}
	return 0;
}

static const struct rule {
	const char *name;
	int (*check)(struct cell_macro_work *work, const struct subject *s,
		     const struct macro_attribute *mine);
} rules[] = {
	{ "range", range_check },           { "length", length_check },
	{ "characters", characters_check }, { "email", email_check },
	{ "one_of", one_of_check },
};

static bool stands_on(const struct macro_member *member, const struct macro_attribute *mine)
{
	for (size_t a = 0; a < member->n_attributes; a++)
		if (member->attributes[a].id == mine->id)
			return true;
	return false;
}

int rules_check(struct cell_macro_work *work, const struct macro_type *type,
		const struct macro_attribute *mine)
{
	const struct macro_type *alternatives =
		macro_alternatives(cell_macro_request(work), type);

	if (alternatives && !stands_on(&type->members[0], mine))
		type = alternatives;
	for (size_t i = 0; type && i < type->n_members; i++) {
		struct subject s;

		if (!stands_on(&type->members[i], mine))
			continue;
		s = subject_of(work, type, i);
		for (size_t r = 0; r < sizeof rules / sizeof rules[0]; r++)
			if (strcmp(rules[r].name, mine->name) == 0)
				return rules[r].check(work, &s, mine);
	}
	return cell_macro_refuse(work, mine, NULL, "validate::%s is for members of a struct",
				 mine->name);
}

/* ---- as marks ---- */

static void range_mark(struct cell_macro_work *work, const struct subject *s,
		       const struct macro_attribute *mine, struct validate_rules *to)
{
	const struct macro_value *min = cell_macro_argument(work, mine, "min");
	const struct macro_value *max = cell_macro_argument(work, mine, "max");
	const bool has_min = min && is_number(min), has_max = max && is_number(max);

	if (s->what == WHAT_FLOAT)
		*to = (struct validate_rules){ .has_min_real = has_min,
					       .min_real = has_min ? number_of(min) : 0,
					       .has_max_real = has_max,
					       .max_real = has_max ? number_of(max) : 0 };
	else
		*to = (struct validate_rules){ .has_min = has_min,
					       .min = has_min ? min->integer : 0,
					       .has_max = has_max,
					       .max = has_max ? max->integer : 0 };
}

static int one_of_mark(struct cell_macro_work *work, const struct subject *s,
		       const struct macro_attribute *mine, struct validate_rules *to)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(work));
	const char **texts = cell_arena_calloc(arena, mine->n_values, sizeof *texts);
	int64_t *numbers = cell_arena_calloc(arena, mine->n_values, sizeof *numbers);

	if (!texts || !numbers)
		return -ENOMEM;
	for (const struct macro_value *at = NULL; (at = cell_macro_next(mine, NULL, at));)
		if (at->kind == MACRO_VALUE_KIND_STRING)
			texts[to->n_one_of++] = at->text;
		else
			numbers[to->n_one_of_number++] =
				s->what == WHAT_ENUM
					? enumerator_find(s->value, at->text)->value
					: at->integer;
	to->one_of = texts;
	to->one_of_number = numbers;
	return 0;
}

int rules_mark(struct cell_macro_work *work, const struct macro_type *type,
	       const struct macro_attribute *mine)
{
	struct validate_rules it = { .email = strcmp(mine->name, "email") == 0 };
	struct subject s;
	size_t i = 0;
	int r = 0;

	type = macro_fields(cell_macro_request(work), type);
	while (i < type->n_members && !stands_on(&type->members[i], mine))
		i++;
	/* A guard on has_x, n_x or a union's tag is about no field. */
	if (i == type->n_members || macro_field_name(type, i) != type->members[i].name ||
	    !cell_macro_has(work, "cell", "message") || macro_is_without_marks(work))
		return 0;
	s = subject_of(work, type, i);
	if (strcmp(mine->name, "range") == 0) {
		range_mark(work, &s, mine, &it);
	} else if (strcmp(mine->name, "one_of") == 0) {
		r = one_of_mark(work, &s, mine, &it);
	} else if (strcmp(mine->name, "length") == 0) {
		it.has_min_length = true;
		it.min_length = (uint64_t)cell_macro_integer(work, mine, "min", 0);
		it.has_max_length = cell_macro_argument(work, mine, "max");
		it.max_length = (uint64_t)cell_macro_integer(work, mine, "max", 0);
	} else if (strcmp(mine->name, "characters") == 0) {
		it.has_min_characters = true;
		it.min_characters = (uint64_t)cell_macro_integer(work, mine, "min", 0);
		it.has_max_characters = cell_macro_argument(work, mine, "max");
		it.max_characters = (uint64_t)cell_macro_integer(work, mine, "max", 0);
	}
	if (r < 0)
		return r;
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ .number = MARK_RULES,
						    .type = &validate_rules_type,
						    .value = &it });
}
