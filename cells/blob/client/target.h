/* One use of a bucket. A program has the names of its own buckets, and asks the cell for
 * others. */
#pragma once

#include "rows.h"

struct target {
	struct cell_call *call;
	struct blob_key key;
	struct rows rows; /* no table: the bucket is another program's */
};

/* Check NAME, and copy it into the call. Waits. */
int cell_blob_target(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char *name, struct target *ret_target);

int cell_blob_target_find(const struct target *target, struct blob_object *ret_object);

static inline struct cell_blob object_export(const struct blob_object *object)
{
	return (struct cell_blob){ .name = object->name,
				   .type = object->type,
				   .sha256 = object->sha256,
				   .size = object->size_bytes,
				   .stored = object->stored_us };
}
