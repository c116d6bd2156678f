/*
 * The files that a cell gets beside those of `files`: the bytecode of a Python module, and
 * the packages of an npm workspace, to which node_modules has links.
 */
#pragma once

#include <cell/arena.h>
#include <cell/internal/manifest.h>

/*
 * This finds the implied files that exist in FOLDER, the manifest's. Their paths are below
 * it, and live in ARENA. `files` may have some of them already. Blocks. Returns 0 or -ENOMEM.
 */
int implied_files_find(const struct cell_manifest *manifest, const char *folder,
		       struct cell_arena *arena, const char ***ret_names, size_t *ret_n);
