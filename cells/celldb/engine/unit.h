/* Rows that only seem expired, as their times are in seconds or milliseconds. Pure. */
#pragma once

#include "../storage/rows.h"

#include <cell/internal/table/unit.h>

/* Whether the stored row BYTES is one. Reads hide it, but nothing may delete it for that. */
static inline bool unit_is_coarse(const struct catalog_table *table,
				  struct cell_store_bytes bytes)
{
	return rows_is_expired(table, bytes, UNIT_COARSE.last) &&
	       !rows_is_expired(table, bytes, UNIT_COARSE.first - 1);
}

/* CELL_FAILED_PRECONDITION, for such rows of TABLE. */
static inline int unit_fail(struct cell_error *err, const struct catalog_table *table)
{
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "'%s' of %s/%s has times that look like %s: remove the attribute "
			 "`expires`, convert them to microseconds, and add it again",
			 table->schema->columns[expiry_column(table->schema)].told->name,
			 table->store, table->name, UNIT_COARSE.unit);
}
