/* The files of this folder share these declarations. */
#pragma once

#include <cell/internal/memory.h>
#include <cell/internal/table/merge.h>

/* ---- node.c ---- */

/* Any order in which equal values are neighbours. */
int merge_node_compare(const struct merge_node *a, const struct merge_node *b);
/* The entry for the member NAME of a struct or map SHAPE; NULL if it is unknown or dropped.
 */
const struct cell_nested *merge_shape_below(const struct cell_nested *shape,
					    const char *name);
/* The name of a member within STORED that SHAPE does not know; or NULL. */
const char *merge_unknown_find(const struct merge_node *stored,
			       const struct cell_nested *shape);
/* Whether both have the same members, in the same order and with the same types. */
bool merge_form_is_same(const struct merge_node *a, const struct merge_node *b);
/* The number of scalars that are equal, and in the same place. */
size_t merge_count_shared(const struct merge_node *a, const struct merge_node *b);

/* ---- object.c: as merge_value() ---- */

int merge_object(const struct merge *merge, const struct merge_part *object,
		 struct merge_node *ret);

/* ---- match.c ---- */

/*
 * Find the old item that each new item of LIST comes from. *RET has its index, or
 * MERGE_FRESH. Returns as merge_value().
 */
#define MERGE_FRESH SIZE_MAX
int merge_match(const struct merge *merge, const struct merge_part *list, size_t **ret);
