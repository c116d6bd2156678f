/*
 * Renamed buckets. The rows of a bucket keep its first name, the stored name. Its other names
 * become aliases in its row. So nothing moves, and both versions of a rollout share the rows.
 */
#pragma once

#include "program.h"

struct ops_release;

/* "photos" for the item "bucket shop/photos". NULL for an item of another kind. */
const char *item_bucket_name(const char *item);

/*
 * Remember the renames of RELEASE, in place of its program's earlier ones. A start needs them
 * if the cell could not find or write the table when the release came. Never waits.
 */
int renames_note(struct blob *blob, struct cell_call *call,
		 const struct ops_release *release);

void renames_free(struct blob *blob);

/*
 * Give the buckets in PROGRAM's table the remembered names. CELL_FAILED_PRECONDITION if a new
 * version takes the name of another bucket that is in use. Waits.
 */
int renames_apply(struct blob *blob, struct cell_call *call, struct blob_program program);
