/* The tags of articles. */
#pragma once

#include "tables.h"

/*
 * Sort the tags of ARTICLE, and drop those that repeat. The new list is in the call's memory.
 * Returns 0 or -ENOMEM.
 */
int tags_normalize(struct cell_call *call, struct article *article);

/*
 * Write a row for each tag of ARTICLE, which must have its id. Searches use these rows.
 * Returns 0, or an error of the database.
 */
int tags_store(struct cell_call *call, const struct article *article);

/*
 * Give ARTICLE other tags, and replace their rows. The caller writes the article itself.
 * Returns 0, or an error of the database.
 */
int tags_replace(struct cell_call *call, struct article *article, size_t n_names,
		 const char *const *names);
