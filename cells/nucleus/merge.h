/*
 * One list of this mesh's instances and the offers of other meshes. Pure.
 */
#pragma once

#include "mesh.cell.h"
#include "nucleus.cell.h"

/*
 * Put OFFERS among the *N *ENTRIES that directory_find() gave for QUERY. Both lists have the
 * best first, and so has the result: healthy instances, of these OWN_NODE's, then by round
 * trip. The query's `passing`, `nearby` and `limit` hold for the result.
 *
 * The result lives in ARENA, and points into both lists. 0 or -ENOMEM.
 */
int merge_offers(struct nucleus_entry **entries, size_t *n, const struct mesh_offers *offers,
		 const struct nucleus_query *query, const char *own_node,
		 struct cell_arena *arena);
