/*
 * Who may change a package, and what an entry does to it. Publishers and readers apply the
 * same rules. The LISTING of a new package is zeroed. TIME_S is when ENTRY enters the index.
 * Pure.
 */
#pragma once

#include "entry.h"

/*
 * Returns 0, CELL_PERMISSION_DENIED for a key that may not sign, CELL_NOT_FOUND,
 * CELL_ALREADY_EXISTS, CELL_INVALID_ARGUMENT or CELL_FAILED_PRECONDITION.
 */
int change_check(const struct listing *listing, const struct entry *entry, int64_t time_s,
		 struct cell_error *err);

/* ENTRY has passed the check. */
void change_apply(struct listing *listing, const struct entry *entry, int64_t time_s);

/* Whether LISTING already is as ENTRY would make it. */
bool change_is_done(const struct listing *listing, const struct entry *entry);

/* Check only that the key with FINGERPRINT may sign. Returns 0 or CELL_PERMISSION_DENIED. */
int change_check_fingerprint(const struct listing *listing, const char *fingerprint,
			     int64_t time_s, struct cell_error *err);
