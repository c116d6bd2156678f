/* Finds a nested member whose new values would get another type than the owner's have. Pure.
 */
#pragma once

#include "document.h"

/* The caller sets the first two. */
struct tally {
	const struct layout *layout;
	struct cell_arena *arena;
	struct tally_counts **columns; /* each has one for each entry of its shape */
};

/* Both return false without memory. */
bool tally_add(struct tally *tally, const bson_t *doc);
/* *RET names the member and gives advice, in the arena; or it is NULL. */
bool tally_find_misfit(const struct tally *tally, const char **ret);
