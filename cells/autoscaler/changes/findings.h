/* The helpers that judge.c and leftovers.c share. Their texts live in the planner's arena. */
#pragma once

#include "planner.h"

/* The entry of the topic of GROUP; or NULL. */
struct entry *group_topic(struct planner *planner, const char *group);

/* The name of ITEM in a line: without its scope, if that leaves no doubt. */
const char *item_short_name(const struct planner *planner, const char *item);

/* "the table post" */
const char *item_title(struct planner *planner, const char *item);

/* "the table post has 3 rows" */
const char *amount_claim(struct planner *planner, const char *item, struct amount amount);

/* The line, or the option, that leaves ITEM behind. */
const char *unused_line(struct planner *planner, const char *item);

const char *delete_command(struct planner *planner, const char *item);

/* Add FINDING about ENTRY, unless an earlier one has the same two remedies. */
void entry_report(struct planner *planner, struct entry *entry, struct finding finding);

/* ---- leftovers.c ---- */

/* Report the topic ENTRY if it loses its publishers, and keeps a subscriber. */
void publishers_judge(struct planner *planner, struct entry *entry);

/* Warn if the group ENTRY, which does not run, may be the first half of a rename. */
void new_group_judge(struct planner *planner, struct entry *entry);

/* Add the findings about the entries that the next release lacks. */
void leftovers_judge(struct planner *planner);
