/* The own table with the rows of all buckets of a program. No release declares it. Pure. */
#pragma once

#include <cell/internal/text.h>

#define BUCKETS_TABLE "cell_blobs"

/* ITEM is as in ops_inventory.proto. */
static inline bool is_buckets_table(const char *item)
{
	return starts_with(item, "table ") && len_before(item, "/" BUCKETS_TABLE);
}
