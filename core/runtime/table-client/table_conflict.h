/* ON CONFLICT: the database finds the stored rows. This finds those of the same statement. */
#pragma once

#include <cell/arena.h>
#include <cell/codec.h>
#include <cell/internal/hash.h>
#include <stdbool.h>

/* The caller sets the first two, and zeroes the rest. */
struct conflicts {
	const uint32_t *results; /* each key: 0, and then the results with its columns */
	size_t n_results;
	bool has_null; /* a key of a row had a NULL */
	struct hash seen;
	struct cell_arena arena;
};

/* Whether an earlier row had a key of ROW. If not, they are noted. Returns 0 or -ENOMEM. */
int conflicts_add(struct conflicts *conflicts, struct cell_bytes row, bool *ret_is_taken);
/* Forget all rows. */
void conflicts_clear(struct conflicts *conflicts);
