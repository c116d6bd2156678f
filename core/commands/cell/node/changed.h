/* When a cell's files last changed, to tell whether an instance runs old code. */
#pragma once

#include <cell/internal/manifest.h>

/*
 * The last change of MANIFEST, of its overrides in the folder OVERRIDES, of its program and
 * of its [sandbox] files, in milliseconds of CLOCK_REALTIME. Missing files do not count.
 */
uint64_t changed_last_ms(const struct cell_manifest *manifest, const char *overrides);
