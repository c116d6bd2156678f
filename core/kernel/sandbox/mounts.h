/*
 * The files that a manifest shows to its cell: `read-only`, `files`, and the program and
 * configuration of its language. Links are resolved and checked here.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <limits.h>

#include "argv.h"

struct mounts {
	struct sandbox_mount *at;
	size_t n;
	const char *folder;  /* the manifest's, if the cell has /app; else NULL */
	const char *command; /* for cell-host to start in that folder; NULL for C */
};

/*
 * $CELL_RUNDIR and $CELL_STATEDIR name the node's folders. The result lives in ARENA.
 *
 * Returns 0; -ENOENT, naming what is missing; CELL_PERMISSION_DENIED for a mount that is not
 * allowed; -errno.
 */
int mounts_find(struct mounts *ret, const struct cell_manifest *manifest,
		struct cell_arena *arena, struct cell_error *err);

/* The real path of the folder that VARIABLE names, in RET, if this user finds it in /usr. */
bool mounts_folder_in_usr(const char *variable, char ret[static PATH_MAX]);

/* Set `hidden` of PLAN, in ARENA. Returns 0 or -ENOMEM. */
int mounts_hide_node(struct sandbox_plan *plan, struct cell_arena *arena,
		     struct cell_error *err);

/* Returns 0, or -ENOENT if the command is a link to a file that the sandbox does not show. */
int mounts_check_command(const struct mounts *mounts, const struct cell_manifest *manifest,
			 struct cell_error *err);
