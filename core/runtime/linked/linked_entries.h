/* One run's copy of a map that has a table of its own. See <cell/entries.h>. */
#pragma once

#include <cell/codec.h>
#include <cell/entries.h>

struct kept_map {
	const struct cell_linked_entries *record;
	const struct cell_column *column; /* of the state's table */
	struct cell_bytes *was;           /* the rows as they were loaded, by rising key */
	size_t n_was;
	uint8_t *lent; /* a copy of those rows, into which the entries point */
	size_t lent_len;
	/* LENT and the entries before the handler; NULL if entries have other memory too. */
	const uint8_t *lent_before, *entries_before;
};

/* Both run in CALL's transaction, and use its memory. */
struct cell_entries_steps {
	/* Replace the column's bool in STATE by the entries. */
	int (*load)(struct cell_call *call, struct kept_map *map, void *state);
	/* Write the entries that have changed, and put the bool back. */
	int (*store)(struct cell_call *call, const struct kept_map *map, void *state);
};
