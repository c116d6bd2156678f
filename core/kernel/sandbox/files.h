/* The files of a cell on this machine: its program, its state directory, what it may read. */
#pragma once

#include <stdbool.h>

#include <cell/arena.h>
#include <cell/error.h>

#include "argv.h"
#include "libraries.h"
#include "mounts.h"

struct user;

struct files {
	const char *program; /* NULL once it has to be copied */
	int program_fd;
	const char *state; /* NULL: none */
	const char *state_path; /* the same with links resolved, wherever it is staged */
	int state_fd;
	const char *etc; /* as in struct sandbox_plan */
	struct mounts mounts;
	struct libraries libraries;
	int libraries_fd; /* of their folder, after files_enter(); -1: none */
	struct sandbox_link *links;
	size_t n_links;
};

/*
 * Find and open everything: PROGRAM (NULL: the manifest's, or cell-host for it), the state
 * directory STATE (made if it is missing; NULL: none), the mounts, Cell's libraries, and the
 * links at the root of the system.
 *
 * Returns 0; -ENOENT, naming what is missing; CELL_PERMISSION_DENIED for a mount that is not
 * allowed; -errno. files_close() ends it in any case.
 */
int files_open(struct files *files, const struct cell_manifest *manifest, const char *program,
	       const char *state, struct cell_arena *arena, struct cell_error *err);

/*
 * Make program, libraries, state and `files` reachable for USER where folders above are closed
 * to it: in a mount namespace of our own they get a second place, below /sys. A program or
 * library that USER may not read, or that cannot be moved, is left to be copied: its path is
 * NULL then.
 *
 * Returns 0, CELL_PERMISSION_DENIED or -errno.
 */
int files_stage(struct files *files, const struct user *user, struct cell_arena *arena,
		struct cell_error *err);

/*
 * Without bwrap there is neither /app nor /state: change to the manifest's folder or the
 * state directory instead. Open the libraries' folder while we may. If we are root, let USER
 * pass through the node's state directory. Returns 0 or -errno.
 */
int files_enter(struct files *files, const struct user *user, struct cell_arena *arena,
		struct cell_error *err);

void files_close(struct files *files);

/* TEXT in a memfd without CLOEXEC, at its start. Returns the descriptor or -errno. */
int files_memfd(const char *name, const char *text);
