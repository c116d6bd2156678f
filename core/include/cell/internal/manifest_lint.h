/*
 * Lines of a manifest that parse, but do not mean what they seem to. The parser cannot refuse
 * them, since a node must still start what is deployed. So commands check a new manifest.
 */
#pragma once

#include <cell/internal/manifest.h>

/*
 * Check TEXT, from which MANIFEST was parsed. Returns 0 and *RET_WARNING, or
 * CELL_INVALID_ARGUMENT with the place and a remedy in ERR, or -ENOMEM. Pure.
 */
int manifest_lint(const struct cell_manifest *manifest, const char *text, size_t len,
		  struct inifile_warning *ret_warning, struct cell_error *err);

/* The same for the manifest's own file. */
int manifest_lint_file(const struct cell_manifest *manifest,
		       struct inifile_warning *ret_warning, struct cell_error *err);
