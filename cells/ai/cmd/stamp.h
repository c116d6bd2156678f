/*
 * A finding also depends on the callees, types and macros of its function. So the stamp has a
 * hash of each source file, and names the records that were made from exactly those files.
 */
#pragma once

#include "project.h"

/* Set `is_current` of the functions. A missing or damaged stamp names none. */
void stamp_check(struct project *project);

/* The hashes of the units' files. The caller owns them. */
json_t *stamp_hash_files(const struct project *project);
/* Store FILES, with the functions that have `is_current`. */
int stamp_save(struct project *project, json_t *files);
