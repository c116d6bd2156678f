/*
 * Describes the differences between two versions of a lock in sentences, for the errors of
 * --locked. Pure.
 */
#pragma once

#include "lock.h"

/*
 * A sentence for each difference that matters between OLD and NEW, in ARENA: "struct order of
 * x.c has changed: field more = 2". What a merge left twice, comments and the order of lines
 * do not matter.
 */
void lock_change_say(const struct lock *old, const struct lock *new, struct cell_arena *arena,
		     const char ***ret_sentences, size_t *ret_n);
