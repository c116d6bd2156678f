/*
 * Versions by Semantic Versioning 2.0.0: MAJOR.MINOR.PATCH[-PRERELEASE]. Build metadata ("+…")
 * is refused, so two versions are equal only if their texts are.
 */
#pragma once

#include <stdbool.h>

#define VERSION_MAX 63

bool version_is_valid(const char *text);

/* The other functions take valid versions. This one orders them as strcmp() does. */
int version_compare(const char *a, const char *b);

/* Whether the newer can replace the older: the same MAJOR, and below 1.0.0 the same MINOR. */
bool version_is_compatible(const char *a, const char *b);

/* A name for all versions of NAME that are compatible with VERSION: "json 1.x". */
const char *version_series(const char *name, const char *version);

bool version_is_prerelease(const char *version);
