/*
 * What one result depends on: the names of its function's `until`, and then those that it
 * inherits from the functions that it calls. A flight guards only the first. Pure.
 */
#pragma once

#include "store.h"

struct memo_needs {
	struct memo_needs *next; /* of the results that the process is fetching */
	uint64_t lead;           /* the first word of its key */
	struct memo_names names;
	size_t n_own;
	uint64_t ends_at_ms; /* when one of its rows expires; 0 = never */
	uint32_t tables; /* a bit for each inherited name that stands for a table's watch */
	bool is_old;     /* an inherited name was invalidated */
	bool is_unknown; /* it depends on something that nobody watches */
};

/*
 * Inherit NAME, and return whether that has changed NEEDS. When the list is full,
 * MEMO_NAME_ANY replaces the inherited rows and tags.
 */
bool memo_needs_add(struct memo_needs *needs, uint64_t name, bool is_table);

/* The result must be gone by AT_MS, unless that is 0. */
void memo_needs_end_by(struct memo_needs *needs, uint64_t at_ms);

/* NAME was invalidated. */
void memo_needs_forget(struct memo_needs *needs, uint64_t name);
