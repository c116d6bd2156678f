/* Writing to an index. */
#pragma once

#include "entry.h"
#include "index.h"

/*
 * Sign ENTRY with the ssh key KEY, append it to INDEX and push. After a lost push it fetches
 * and tries again. An entry that would change nothing is a success. If ENTRY names a signer,
 * KEY must be that one. Blocks.
 *
 * Returns 0, CELL_ABORTED if others always came first, or an error of change.h or mirror.h.
 */
int index_submit(const struct index *index, const struct entry *entry, const char *key,
		 struct cell_error *err);

/*
 * The same for a package that is published, in the user's index INDEX_NAME or with NULL in
 * the only one that has it. A KEY of NULL is the user's default.
 */
int indexes_submit(const char *index_name, const struct entry *entry, const char *key,
		   struct cell_error *err);
