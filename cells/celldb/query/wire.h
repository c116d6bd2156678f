/* The ranges of a query, as the scans that other nodes and commits take. Pure. */
#pragma once

#include "source.h"

/*
 * The first N columns of INDEX in VALUES, as a bound of a scan, in ARENA. It ends before a
 * NULL, or a value that no row can have: the scan then gets wider. Returns how many columns
 * it has, or -ENOMEM.
 */
int wire_bound(const struct catalog_table *table, size_t index, const struct value *values,
	       size_t n, struct cell_arena *arena, const uint8_t **ret, size_t *ret_len);

/* The number of INDEX for the caller's version of the table; -1 if it cannot name it. */
int wire_index(const struct source *source, size_t index);

/*
 * A scan that has all rows of RANGE, without its table, in ARENA. Returns 0, -ENOMEM, or
 * WIRE_ONE_KEY if it can have only the row whose primary key is ret->from.
 */
int wire_scan(const struct source *source, const struct source_range *range,
	      struct cell_arena *arena, struct table_scan_request *ret,
	      struct cell_error *err);
enum { WIRE_ONE_KEY = 1 };
