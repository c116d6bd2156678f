/*
 * The clocks that a document has. They keep two things away from yrs. Pure.
 *
 * A block that needs a missing one would wait inside yrs, unstored and unchecked, until the
 * update of some other client lets it in.
 *
 * An edit may split a surrogate pair. Yjs then replaces both halves by U+FFFD. yrs keeps the
 * character, and miscounts all later clocks.
 */
#pragma once

#include "update.h"

#include <cell/internal/hash.h>

/* A zeroed one is empty. */
struct clocks {
	struct hash clients;
};

void clocks_deinit(struct clocks *clocks);

/* Remove from UPDATE all that needs a missing block. Returns whether there was any. */
bool clocks_trim(const struct clocks *clocks, struct update *update);

/* Count a trimmed UPDATE. False without memory. */
bool clocks_add(struct clocks *clocks, const struct update *update);

/* Note the pairs that an added UPDATE splits. Returns whether any of them was whole. */
bool clocks_split(struct clocks *clocks, const struct update *update);

/* Replace all split pairs in the texts of UPDATE, as Yjs does. False without memory. */
bool clocks_repair(const struct clocks *clocks, struct update *update,
		   struct cell_arena *arena);

/* Whether each run of UPDATE ends at the last clock of its client. */
bool clocks_match(const struct clocks *clocks, const struct update *update);
