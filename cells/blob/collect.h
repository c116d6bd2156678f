/* Removes the contents that have no name. client/rows.h says why that is safe. These wait. */
#pragma once

#include "names.h"

enum collect_scope {
	COLLECT_CONDEMNED,  /* only those of collect_condemned() */
	COLLECT_DUE,        /* deleted or pending for an hour */
	COLLECT_DELETED,    /* also all that are deleted */
	COLLECT_UNCOMMITTED /* also all that are pending */
};

/* Adds to COLLECTED. CELL_UNAVAILABLE if a server keeps its copies; the others are freed. */
int collect(struct blob *blob, struct cell_call *call, enum collect_scope scope,
	    struct blob_collected *collected);

/* Delete the object KEY, unless it is newer than UNTIL. Its content gets no hour of grace. */
int object_condemn(struct cell_call *call, const struct rows *rows,
		   const struct blob_key *key, cell_time until);

/*
 * Remove the contents of such objects of PROGRAM, and of all that it has deleted or replaced
 * up to UNTIL: their rows name no subject. Errors as for collect().
 */
int collect_condemned(struct blob *blob, struct cell_call *call, struct blob_program program,
		      cell_time until);

/* Delete all objects and buckets of PROGRAM, and remove their contents. */
int collect_program(struct blob *blob, struct cell_call *call, struct blob_program program);

/* ---- orphans.c ---- */

/* Which contents have a row in a table of this node. LIST is sorted by id. */
int rows_have_each(struct blob *blob, struct cell_call *call,
		   const struct blob_content_list *list, struct blob_presence *ret_presence);

/* Add this node's files that have no row on any server to FOUND. */
int orphans_find(struct blob *blob, struct cell_call *call, bool deletes,
		 struct blob_collected *found);
