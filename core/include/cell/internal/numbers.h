/*
 * Numbers of fields and columns after a merge. A lock has "WORD NAME" = "N" for each member,
 * WORD being "field" or "column", and "reserved N" = "NAME" for those that are gone. Two
 * branches may have given one number to two members, or two numbers to one. Pure.
 */
#pragma once

#include <cell/macro.h>

#ifdef __cplusplus
extern "C" {
#endif

/* "contested N" = "NAME,NAME" remembers such a number. No new member ever gets it. */
#define MACRO_CONTESTED "contested "

/* Whether KEPT, which may be NULL, has lines that contradict each other. */
bool macro_numbers_collide(struct cell_macro_work *work, const char *word,
			   const struct macro_kept_of *kept);

/*
 * KEPT without the lines that lose, in the call's arena. LIVE, in the same form, is what runs
 * here, or NULL. A number stays with the member that won it before, else with the one that
 * has it in LIVE. Else all lose: any of them may be deployed elsewhere. Lines stay if only
 * people can decide. Keeps the `contested` lines, and adds the new ones to the result.
 */
struct macro_kept_of macro_numbers_settle(struct cell_macro_work *work, const char *word,
					  const struct macro_kept_of *kept,
					  const struct macro_kept_of *live);

/* The names in the `contested` line of NUMBER; NULL if KEPT has none. */
const char *macro_number_contested(const struct macro_kept_of *kept, uint32_t number);

#ifdef __cplusplus
}
#endif
