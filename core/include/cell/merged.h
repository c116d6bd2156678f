/*
 * Custom tables. Programs use the generated functions; see db-custom(7).
 *
 * The struct cell_table of such a table describes a *stored row*: the user's struct, then a
 * struct cell_bytes with the row's versions. These functions merge them for a read, and tell
 * the database which of them a put replaces.
 */
#pragma once

#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls --- */

/* Places in a stored row whose struct has SIZE bytes. */
#define CELL_MERGED_VERSIONS(size) (((size) + 7) & ~(size_t)7)
#define CELL_MERGED_AT(size, member)                                                         \
	(CELL_MERGED_VERSIONS(size) + __builtin_offsetof(struct cell_bytes, member))
#define CELL_MERGED_SIZE(size) (CELL_MERGED_VERSIONS(size) + sizeof(struct cell_bytes))

struct cell_merged_table {
	const struct cell_table *table;
	size_t size;            /* of the user's struct */
	const char *merge_name; /* for messages */
	int (*merge)(struct cell_call *call, void *into, const void *other);
};

/* As the cell_table functions of these names. Reads also fail as `merge` does. */
int cell_merged_get(struct cell_call *call, const struct cell_merged_table *merged,
		    unsigned key, const void *row, void *ret_row);
int cell_merged_put(struct cell_call *call, const struct cell_merged_table *merged,
		    const void *row);
int cell_merged_insert(struct cell_call *call, const struct cell_merged_table *merged,
		       void *row);
int cell_merged_update(struct cell_call *call, const struct cell_merged_table *merged,
		       const void *row);
int cell_merged_put_all(struct cell_call *call, const struct cell_merged_table *merged,
			const void *rows, size_t n);
int cell_merged_delete(struct cell_call *call, const struct cell_merged_table *merged,
		       const void *row);
struct cell_cursor cell_merged_scan(struct cell_call *call,
				    const struct cell_merged_table *merged,
				    const struct cell_scan *scan);
struct cell_cursor cell_merged_watch(struct cell_call *call,
				     const struct cell_merged_table *merged, uint64_t after);

#ifdef __cplusplus
}
#endif
