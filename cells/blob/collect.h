/* Removes the contents that have no name. client/rows.h says why that is safe. These wait. */
#pragma once

#include "names.h"

enum collect_scope {
	COLLECT_DUE,        /* deleted or pending for an hour */
	COLLECT_DELETED,    /* also all that are deleted */
	COLLECT_UNCOMMITTED /* also all that are pending */
};

/* Adds to COLLECTED. CELL_UNAVAILABLE if a server keeps its copies; the others are freed. */
int collect(struct blob *blob, struct cell_call *call, enum collect_scope scope,
	    struct blob_collected *collected);

/* Delete all objects and buckets of PROGRAM, and remove their contents. */
int collect_program(struct blob *blob, struct cell_call *call, struct blob_program program);
