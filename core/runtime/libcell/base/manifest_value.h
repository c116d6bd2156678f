/* Single words of a manifest. The public checks are in cell/internal/manifest.h. */
#pragma once

#include <cell/internal/manifest.h>

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  UINT64_C(1000000000)

/*
 * Whether WORD has 1 to MAX bytes: lower-case letters and those of FIRST, and after the
 * first byte also those of REST.
 */
bool manifest_is_word(const char *word, const char *first, const char *rest, size_t max);

/* Whether a part of PATH is "..". */
bool manifest_path_leaves(const char *path);
