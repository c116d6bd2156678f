#include "numbers.h"

#include <cell/internal/array.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

/* Protobuf keeps these numbers for itself. */
#define RESERVED_FIRST 19000u
#define RESERVED_LAST  19999u

/* ---- collecting ---- */

struct record_numbering *numberings_find(const struct numberings *all, const char *cell,
					 const char *type)
{
	for (size_t i = 0; i < all->n; i++)
		if (strcmp(all->at[i].cell, cell) == 0 && strcmp(all->at[i].type, type) == 0)
			return &all->at[i];
	return NULL;
}

void numberings_remove(struct numberings *all, const struct record_numbering *numbering)
{
	const size_t at = (size_t)(numbering - all->at);

	all->n--;
	memmove(&all->at[at], &all->at[at + 1], (all->n - at) * sizeof *all->at);
}

bool numberings_have_cell(const struct numberings *all, const char *cell)
{
	for (size_t i = 0; i < all->n; i++)
		if (strcmp(all->at[i].cell, cell) == 0)
			return true;
	return false;
}

const struct record_number *numbering_find(const struct record_numbering *numbering,
					   uint32_t number)
{
	for (size_t i = 0; numbering && i < numbering->n_numbers; i++)
		if (numbering->numbers[i].number == number)
			return &numbering->numbers[i];
	return NULL;
}

bool numbering_has_name(const struct record_numbering *numbering, const char *name)
{
	for (size_t i = 0; i < numbering->n_numbers; i++)
		if (strings_have(numbering->numbers[i].names, numbering->numbers[i].n_names,
				 name))
			return true;
	return false;
}

static struct record_numbering values_of(const struct record_number *field)
{
	return (struct record_numbering){ .numbers = field->values,
					  .n_numbers = field->n_values };
}

static bool numbering_join(struct record_numbering *numbering,
			   const struct record_numbering *more, struct cell_arena *arena);

/* Put the names of NEWER before those of NUMBER. Returns false without memory. */
static bool number_join(struct record_number *number, const struct record_number *newer,
			struct cell_arena *arena)
{
	const char **names = array_copy(arena, newer->names, newer->n_names, number->n_names,
					sizeof *names);
	const struct record_numbering more = values_of(newer);
	struct record_numbering values = values_of(number);
	size_t n = newer->n_names;

	if (!names || (more.n_numbers && !numbering_join(&values, &more, arena)))
		return false;
	for (size_t i = 0; i < number->n_names; i++)
		if (!strings_have(names, n, number->names[i]))
			names[n++] = number->names[i];
	number->names = names;
	number->n_names = n;
	number->values = values.numbers;
	number->n_values = values.n_numbers;
	if (newer->has_wire_type || *newer->type) {
		number->has_wire_type = newer->has_wire_type;
		number->wire_type = newer->wire_type;
	}
	if (*newer->type) {
		number->type = newer->type;
		number->is_repeated = newer->is_repeated;
	}
	return true;
}

static bool numbering_join(struct record_numbering *numbering,
			   const struct record_numbering *more, struct cell_arena *arena)
{
	struct record_number *numbers =
		array_copy(arena, numbering->numbers, numbering->n_numbers, more->n_numbers,
			   sizeof *numbers);

	if (!numbers)
		return false;
	numbering->numbers = numbers;
	for (size_t i = 0; i < more->n_numbers; i++) {
		const struct record_number *newer = &more->numbers[i];
		const struct record_number *old = numbering_find(numbering, newer->number);

		if (!newer->n_names)
			continue;
		if (!old) {
			old = &numbers[numbering->n_numbers];
			numbers[numbering->n_numbers++] =
				(struct record_number){ .number = newer->number, .type = "" };
		}
		if (!number_join(&numbers[old - numbers], newer, arena))
			return false;
	}
	return true;
}

void numberings_add(struct numberings *all, const struct record_numbering *more)
{
	const struct record_numbering copy = *more; /* it may be one of ALL */
	struct record_numbering *numbering = numberings_find(all, copy.cell, copy.type);

	if (!numbering) {
		numbering = array_push(all->arena, all->at, all->n);
		if (!numbering) {
			all->failed = true;
			return;
		}
		*numbering = copy;
		numbering->n_numbers = 0;
	}
	all->failed |= !numbering_join(numbering, &copy, all->arena);
}

void numberings_add_numbers(struct numberings *all, const char *cell, const char *type,
			    const struct record_number *numbers, size_t n)
{
	if (!n)
		return;
	numberings_add(all, &(struct record_numbering){ .cell = cell,
							.type = type,
							.numbers = numbers,
							.n_numbers = n,
							.tag = "",
							.former = "" });
}

void numberings_add_all(struct numberings *all, const struct numberings *more)
{
	all->failed |= more->failed;
	for (const struct record_numbering *it = more->at; it < more->at + more->n; it++)
		numberings_add_numbers(all, it->cell, it->type, it->numbers, it->n_numbers);
}

/* ---- comparing ---- */

/* Whether the type IS reads each value of the type WAS, and gets the same. */
static bool type_keeps_values(const char *was, const char *is)
{
	static const char *const wider[][2] = {
		{ "bool", "int32" },    { "bool", "int64" },    { "bool", "uint32" },
		{ "bool", "uint64" },   { "enum", "int32" },    { "enum", "int64" },
		{ "int32", "enum" },    { "int32", "int64" },   { "uint32", "int64" },
		{ "uint32", "uint64" }, { "sint32", "sint64" }, { "string", "bytes" },
	};

	for (size_t i = 0; i < sizeof wider / sizeof *wider; i++)
		if (strcmp(wider[i][0], was) == 0 && strcmp(wider[i][1], is) == 0)
			return true;
	return strcmp(was, is) == 0;
}

static bool has_fitting_type(const struct record_number *was, const struct record_number *is)
{
	if (was->has_wire_type && is->has_wire_type && was->wire_type != is->wire_type)
		return false;
	if (!*was->type || !*is->type)
		return true;
	if (was->is_repeated && !is->is_repeated)
		return false;
	return type_keeps_values(was->type, is->type);
}

bool number_shares_name(const struct record_number *a, const struct record_number *b)
{
	for (size_t i = 0; i < a->n_names; i++)
		if (strings_have(b->names, b->n_names, a->names[i]))
			return true;
	return false;
}

bool number_is_same(const struct record_number *was, const struct record_number *is)
{
	return number_shares_name(was, is) && has_fitting_type(was, is);
}

bool number_changes_range(const struct record_number *was, const struct record_number *is)
{
	if (!*was->type || !*is->type || starts_with(was->type, "message "))
		return false;
	return !type_keeps_values(was->type, is->type) ||
	       !type_keeps_values(is->type, was->type);
}

const struct record_number *number_value_rival(const struct record_number *was,
					       const struct record_number *value)
{
	const struct record_numbering values = values_of(was);
	const struct record_number *known = numbering_find(&values, value->number);

	if (!known || number_shares_name(known, value))
		return NULL;
	return known;
}

const struct record_number *numbers_rival(const struct numbers_case *c,
					  const struct record_number *member)
{
	const struct record_number *known = numbering_find(c->known, member->number);

	if (!known || number_is_same(known, member))
		return NULL;
	return known;
}

const struct record_number *numbers_moved_from(const struct numbers_case *c,
					       const struct record_number *member)
{
	const struct record_number *last = NULL;

	for (size_t i = 0; c->live && i < c->live->n_numbers; i++) {
		const struct record_number *live = &c->live->numbers[i];

		/* Another member may have taken a former name of the live one. */
		if (!strings_have(member->names, member->n_names, live->names[0]) ||
		    !has_fitting_type(live, member))
			continue;
		if (live->number == member->number)
			return NULL;
		last = live;
	}
	return last;
}

static bool is_misplaced(const struct numbers_case *c, const struct record_number *member)
{
	return numbers_rival(c, member) || numbers_moved_from(c, member);
}

/* ---- mending ---- */

/* Whether a member of the new version has NUMBER, and may keep it. */
static bool is_held(const struct numbers_case *c, uint32_t number)
{
	const struct record_number *member = numbering_find(c->next, number);

	return member && !is_misplaced(c, member);
}

/* The number that the misplaced MEMBER has had last; 0 if it is new. */
static uint32_t former_number(const struct numbers_case *c,
			      const struct record_number *member)
{
	const struct record_number *column = numbers_moved_from(c, member);
	uint32_t last = 0;

	if (column)
		return column->number;
	for (size_t i = 0; i < c->known->n_numbers; i++) {
		const struct record_number *known = &c->known->numbers[i];

		if (known->number > last && number_is_same(known, member) &&
		    !is_held(c, known->number))
			last = known->number;
	}
	return last;
}

static bool is_taken_back(const struct numbers_case *c, uint32_t number)
{
	for (size_t i = 0; i < c->next->n_numbers; i++)
		if (is_misplaced(c, &c->next->numbers[i]) &&
		    former_number(c, &c->next->numbers[i]) == number)
			return true;
	return false;
}

static uint32_t highest_of(const struct record_numbering *numbering, uint32_t highest)
{
	for (size_t i = 0; i < numbering->n_numbers; i++)
		if (numbering->numbers[i].number > highest)
			highest = numbering->numbers[i].number;
	return highest;
}

static void pair_put(struct strbuf *out, const char *name, uint32_t number)
{
	strbuf_put(out, "%s%s=%u", out->len ? "," : "", name, number);
}

const char *numbers_mend(const struct numbers_case *c, struct cell_arena *arena)
{
	uint32_t highest = highest_of(c->known, highest_of(c->next, c->next->highest));
	const char **gone = cell_arena_calloc(arena, c->known->n_numbers + 1, sizeof *gone);
	struct strbuf out = strbuf_new(arena);
	size_t n_gone = 0;

	if (!gone)
		return NULL;
	for (size_t i = 0; i < c->known->n_numbers; i++) {
		const struct record_number *known = &c->known->numbers[i];

		if (is_held(c, known->number) || is_taken_back(c, known->number))
			continue;
		pair_put(&out, known->names[0], known->number);
		gone[n_gone++] = known->names[0];
	}
	for (size_t i = 0; i < c->next->n_numbers; i++) {
		const struct record_number *member = &c->next->numbers[i];
		uint32_t number = member->number;

		if (is_misplaced(c, member))
			number = former_number(c, member);
		else if (!strings_have(gone, n_gone, member->names[0]))
			continue;
		if (!number && highest + 1 >= RESERVED_FIRST && highest < RESERVED_LAST)
			highest = RESERVED_LAST;
		pair_put(&out, member->names[0], number ?: ++highest);
	}
	return strbuf_text(&out);
}

/* The first one of ALL that shares a name with VALUE; or NULL. */
static const struct record_number *namesake_find(const struct record_numbering *all,
						 const struct record_number *value)
{
	for (size_t i = 0; i < all->n_numbers; i++)
		if (number_shares_name(&all->numbers[i], value))
			return &all->numbers[i];
	return NULL;
}

static int32_t highest_value(const struct record_numbering *values, int32_t highest)
{
	for (size_t i = 0; i < values->n_numbers; i++)
		if ((int32_t)values->numbers[i].number > highest)
			highest = (int32_t)values->numbers[i].number;
	return highest;
}

size_t numbers_mend_values(const struct record_number *was, const struct record_number *is,
			   struct cell_arena *arena, const struct record_number **ret_values)
{
	const struct record_numbering known = values_of(was), next = values_of(is);
	struct record_number *all =
		cell_arena_calloc(arena, known.n_numbers + next.n_numbers, sizeof *all);
	struct record_numbering mended = { .numbers = all };
	uint32_t highest = (uint32_t)highest_value(&known, highest_value(&next, 0));

	if (!all)
		return 0;
	for (size_t i = 0; i < known.n_numbers; i++) {
		const struct record_number *value = namesake_find(&next, &known.numbers[i]);

		if (!value)
			value = &known.numbers[i];
		if (namesake_find(&mended, value))
			continue;
		all[mended.n_numbers] = *value;
		all[mended.n_numbers++].number = known.numbers[i].number;
	}
	for (size_t i = 0; i < next.n_numbers; i++) {
		struct record_number value = next.numbers[i];

		if (namesake_find(&mended, &value))
			continue;
		if (numbering_find(&known, value.number))
			value.number = ++highest;
		all[mended.n_numbers++] = value;
	}
	*ret_values = all;
	return mended.n_numbers;
}
