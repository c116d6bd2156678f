/* Makes the inventory of a cell's folder. Blocks. */
#pragma once

#include "inventory.h"

typedef void pack_progress_fn(void *userdata, uint64_t done_bytes);

/*
 * Read the manifest at the real path MANIFEST, its program and its files. The file
 * SUBSTITUTE, unless that is NULL, has the text to use in place of the manifest's.
 * ON_PROGRESS is called after each piece. Returns 0, CELL_ABORTED if a file changed
 * meanwhile, or another error. SECRETS gets the paths of packed files that look like secrets.
 */
int pack_cell(const char *manifest, const char *substitute, pack_progress_fn *on_progress,
	      void *userdata, struct strings *secrets, struct inventory *ret_inventory,
	      struct cell_error *err);
