/* Variants of images. The cell `image` makes each at its first use, and this node keeps it.
 */
#pragma once

#include "../content.h"
#include "blob_web.cell.h"

#include <cell/internal/condition.h>
#include <cell/internal/list.h>

struct variants {
	struct list conversions; /* under way */
	unsigned n_conversions, n_waiting;
	struct condition conversion_ended;
	struct cell_error trouble; /* for the health: the last conversion failed, and why */
};

/*
 * Turn OBJECT, the original, into its variant by PERMIT. The content stays that of the
 * original, and *RET_RECIPE names the file. Waits. Returns 0, CELL_INVALID_ARGUMENT if the
 * object gives no image, or another error.
 */
int variant_find(struct blob *blob, struct cell_call *call, const struct blob_permit *permit,
		 struct blob_object *object, const char **ret_recipe);

/* Remove all variants of the content ID, also those that are being made. */
void variants_remove(struct blob *blob, struct cell_call *call, const char *id);
