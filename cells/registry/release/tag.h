/* The text of a release's tag object. Pure. */
#pragma once

#include "release.h"

/* The SSHSIG namespace that git uses. */
#define TAG_NAMESPACE "git"

/* "vVERSION". The spare name, "cell-vVERSION", serves if the project has taken that one. */
const char *tag_name(const char *version, bool is_spare);

/* "refs/tags/NAME". */
const char *tag_ref(const char *name);

/* Whether the tag object TEXT is meant as a release, good or bad. */
bool tag_claims_release(const char *text);

/* The text to sign. The tag object is this text followed by the signature. */
const char *tag_format(const struct tag *tag, const char *tagger);

/*
 * Verify the signature of the tag object TEXT, and parse it.
 * Returns 0, CELL_UNAUTHENTICATED, or CELL_PERMISSION_DENIED if it is not a release.
 */
int tag_parse(const char *text, struct tag *ret_tag, struct cell_error *err);

/* Check that TAG was made for this release. Returns 0 or CELL_PERMISSION_DENIED. */
int tag_check_names(const struct tag *tag, const char *package, const char *version,
		    struct cell_error *err);
