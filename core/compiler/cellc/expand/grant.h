/*
 * Adds missing lines to [uses] in a program's manifest, for --fix. Comments, order and
 * spacing stay unchanged.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/internal/manifest.h>

/*
 * TEXT, a manifest that is right, with CHANNELS ("app macro") granted for CELL: behind what
 * its line under [uses] has, else on a new line at the end of the section, else in a new
 * section at the end. Lives in ARENA.
 */
const char *grant_text(const char *text, const char *cell, const char *channels,
		       struct cell_arena *arena);

/* The channels of SET that MANIFEST does not grant for CELL: "app macro", "" if none. */
const char *grant_missing(const struct cell_manifest *manifest, const char *cell,
			  const struct cell_channels *set, struct cell_arena *arena);

/* The channels SET of the cell KEY; or without SET, WORD in the list KEY of [sandbox]. */
struct grant {
	const char *key, *word;
	const struct cell_channels *set;
};

/* Whether MANIFEST has a GRANT of "secrets" or "files". A folder includes those below it. */
bool grant_is_in_sandbox(const struct cell_manifest *manifest, struct grant grant);

/*
 * Add GRANT to the manifest PATH, under the lock of FOLDER, which is .cell: others add at
 * the same time. *RET_ADDED is what was added, "" if all was there by then. Returns 0 or
 * negative.
 */
int grant_add(const char *folder, const char *path, struct grant grant,
	      struct cell_arena *arena, const char **ret_added, struct cell_error *err);
