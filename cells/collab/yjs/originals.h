/*
 * The values of a document, in the bytes in which their clients wrote them. Pure.
 *
 * yrs orders the blocks of a document, but it does not keep their values: it reorders keys,
 * changes numbers, and drops the options of a subdocument. So each update that yrs writes
 * gets the original bytes back. A text is UTF-8, which yrs keeps.
 */
#pragma once

#include "update.h"

#include <cell/internal/hash.h>

/* A zeroed one is empty. */
struct originals {
	struct hash clients;
};

void originals_deinit(struct originals *originals);

/* Copy the new values of UPDATE, which needs no missing block. False without memory. */
bool originals_add(struct originals *originals, const struct update *update);

/* Point UPDATE's values into ORIGINALS, until those change. False if one is unknown. */
bool originals_restore(const struct originals *originals, struct update *update);
