/*
 * The numbers that messages and tables have given to their members. Stored rows and waiting
 * work have only the number, so it must never pass to another member. Pure.
 */
#pragma once

#include "record.cell.h"

#include <cell/arena.h>

/* It starts as { .arena = ARENA }. Its strings are not copied. */
struct numberings {
	struct cell_arena *arena;
	struct record_numbering *at;
	size_t n;
	bool failed; /* memory ran out, so something is missing */
};

/* The numbering of TYPE in CELL, or NULL. A later addition to ALL may move it. */
struct record_numbering *numberings_find(const struct numberings *all, const char *cell,
					 const char *type);

/* Add what MORE knows to the numbering of its cell and type. Its names count as newer. */
void numberings_add(struct numberings *all, const struct record_numbering *more);

/* The entry for NUMBER, or NULL. NUMBERING may be NULL. */
const struct record_number *numbering_find(const struct record_numbering *numbering,
					   uint32_t number);

/* One message or table. All but NEXT may be NULL. */
struct numbers_case {
	const struct record_numbering *known; /* all that it has ever had */
	const struct record_numbering *live;  /* the columns that the table has now */
	const struct record_numbering *next;  /* of the new version */
};

/* The member that has had the number of MEMBER, one of NEXT. NULL if there is no other. */
const struct record_number *numbers_rival(const struct numbers_case *c,
					  const struct record_number *member);

/* The live column that MEMBER is, if that has another number. Else NULL. */
const struct record_number *numbers_moved_from(const struct numbers_case *c,
					       const struct record_number *member);

/*
 * The numbers that the lock needs, as "coupon=3,discount=4", in ARENA; NULL without memory.
 * A name that comes twice has the later number.
 */
const char *numbers_mend(const struct numbers_case *c, struct cell_arena *arena);
