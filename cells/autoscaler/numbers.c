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

const struct record_number *numbering_find(const struct record_numbering *numbering,
					   uint32_t number)
{
	for (size_t i = 0; numbering && i < numbering->n_numbers; i++)
		if (numbering->numbers[i].number == number)
			return &numbering->numbers[i];
	return NULL;
}

/* Put the names of NEWER before those of NUMBER. Returns false without memory. */
static bool number_join(struct record_number *number, const struct record_number *newer,
			struct cell_arena *arena)
{
	const char **names = array_copy(arena, newer->names, newer->n_names, number->n_names,
					sizeof *names);
	size_t n = newer->n_names;

	if (!names)
		return false;
	for (size_t i = 0; i < number->n_names; i++)
		if (!strings_have(names, n, number->names[i]))
			names[n++] = number->names[i];
	number->names = names;
	number->n_names = n;
	if (newer->has_wire_type) {
		number->has_wire_type = true;
		number->wire_type = newer->wire_type;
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
		if (!old)
			numbers[numbering->n_numbers++] = *newer;
		else if (!number_join(&numbers[old - numbers], newer, arena))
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

/* ---- comparing ---- */

static bool is_same_member(const struct record_number *a, const struct record_number *b)
{
	if (a->has_wire_type && b->has_wire_type && a->wire_type != b->wire_type)
		return false;
	for (size_t i = 0; i < a->n_names; i++)
		if (strings_have(b->names, b->n_names, a->names[i]))
			return true;
	return false;
}

const struct record_number *numbers_rival(const struct numbers_case *c,
					  const struct record_number *member)
{
	const struct record_number *known = numbering_find(c->known, member->number);

	return known && !is_same_member(known, member) ? known : NULL;
}

const struct record_number *numbers_moved_from(const struct numbers_case *c,
					       const struct record_number *member)
{
	for (size_t i = 0; c->live && i < c->live->n_numbers; i++) {
		const struct record_number *column = &c->live->numbers[i];

		if (strcmp(column->names[0], member->names[0]) == 0)
			return column->number == member->number ? NULL : column;
	}
	return NULL;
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

		if (known->number > last && is_same_member(known, member) &&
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
