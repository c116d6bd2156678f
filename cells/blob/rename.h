/*
 * Renamed buckets. The rows of a bucket keep its first name, the stored name. Its other names
 * become aliases in its row. So nothing moves, and both versions of a rollout share the rows.
 *
 * The table of a renamed cell is under one of the cell's names, and its engine moves it. Rows
 * in this cell's own table keep the first name as their owner.
 *
 * Buckets move to another cell in the same way, all at once: their table moves.
 */
#pragma once

#include "program.h"

struct ops_release;

/* "photos" for the item "bucket shop/photos". NULL for an item of another kind. */
const char *item_bucket_name(const char *item);

/*
 * Store the renames of RELEASE, in place of its program's earlier ones. A start needs them
 * if the cell could not find or write the table when the release came. Never waits.
 */
int renames_note(struct blob *blob, struct cell_call *call,
		 const struct ops_release *release);

int renames_forget(struct blob *blob, struct cell_call *call, const char *program);
int renames_load(struct blob *blob, struct cell_call *call);
void renames_free(struct blob *blob);

bool program_is_renamed(const struct blob *blob, const char *name);

/* Whether A and B are names of one cell. */
bool programs_are_same(const struct blob *blob, const char *a, const char *b);

/* The name that the cell NAME had first. It lives in CALL, and is NULL without memory. */
const char *program_first_name(const struct blob *blob, struct cell_call *call,
			       const char *name);

/* For people: a name of the cell NAME that is deployed. It lasts until the next wait. */
const char *program_present_name(const struct blob *blob, const char *name);

/* Whether KEY's bucket has been in two cells, and not only under two names of one. */
bool bucket_is_moved(const struct blob *blob, const struct blob_key *key);

/* Whether KEY's bucket may be in the table of the cell NAME. */
bool program_may_have(const struct blob *blob, const char *name, const struct blob_key *key);

/* Whether the cell NAME needs no grant. A moved bucket must be in that cell's release. */
bool program_owns(struct blob *blob, const char *name, const struct blob_key *key);

/* List all cells under whose name the table of the cell NAME may be. Never waits. */
int aliases_add(struct blob *blob, struct cell_call *call, const char *name);

/*
 * Give the buckets in PROGRAM's table the remembered names. CELL_FAILED_PRECONDITION if a new
 * version takes the name of another bucket that is in use. Waits.
 */
int renames_apply(struct blob *blob, struct cell_call *call, struct blob_program program);
