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

/* The same for each of MORE, but without what only a program has. */
void numberings_add_all(struct numberings *all, const struct numberings *more);

/* The same for N NUMBERS of TYPE in CELL. */
void numberings_add_numbers(struct numberings *all, const char *cell, const char *type,
			    const struct record_number *numbers, size_t n);

/* Remove NUMBERING, which is one of ALL. The later ones move. */
void numberings_remove(struct numberings *all, const struct record_numbering *numbering);

/* Whether ALL has a numbering of CELL. */
bool numberings_have_cell(const struct numberings *all, const char *cell);

/* The entry for NUMBER, or NULL. NUMBERING may be NULL. */
const struct record_number *numbering_find(const struct record_numbering *numbering,
					   uint32_t number);

/* Whether a member of NUMBERING has had NAME. */
bool numbering_has_name(const struct record_numbering *numbering, const char *name);

/* Whether A and B have had a name in common. */
bool number_shares_name(const struct record_number *a, const struct record_number *b);

/* Whether IS is the member WAS, and reads the values of WAS as they were meant. */
bool number_is_same(const struct record_number *was, const struct record_number *is);

/* Whether the type of WAS or of IS has values that the other lacks. Not for messages. */
bool number_changes_range(const struct record_number *was, const struct record_number *is);

/* The enumerator of WAS whose number is now that of VALUE, another one. Else NULL. */
const struct record_number *number_value_rival(const struct record_number *was,
					       const struct record_number *value);

/* One message or table. All but NEXT may be NULL. */
struct numbers_case {
	const struct record_numbering *known; /* all that it has ever had */
	const struct record_numbering *live;  /* the numbers that stored data has now */
	const struct record_numbering *next;  /* of the new version */
};

/* The member that has had the number of MEMBER, one of NEXT. NULL if there is no other. */
const struct record_number *numbers_rival(const struct numbers_case *c,
					  const struct record_number *member);

/* The live member that MEMBER is, if that has another number. Else NULL. */
const struct record_number *numbers_moved_from(const struct numbers_case *c,
					       const struct record_number *member);

/*
 * The numbers that the lock needs, as "coupon=3,discount=4", in ARENA; NULL without memory.
 * A name that comes twice has the later number.
 */
const char *numbers_mend(const struct numbers_case *c, struct cell_arena *arena);

/*
 * The enumerators that the field IS needs after WAS, in *RET_VALUES and ARENA: all former
 * ones, and its new ones with unused numbers. Returns how many; 0 without memory.
 */
size_t numbers_mend_values(const struct record_number *was, const struct record_number *is,
			   struct cell_arena *arena, const struct record_number **ret_values);

/* ---- numbers_inherit.c ---- */

/* The cells that one deploy changes. */
struct numbers_change {
	const struct record_record *record; /* its entries have the next names */
	struct numberings known;            /* of the record, for all cells */
	struct numberings running, live, next;
};

/*
 * Add the running numbers to the known ones. Then give each next numbering what is known
 * under the former names and cells of its data, and what is live there.
 */
void numbers_inherit(struct numbers_change *change);
