/*
 * A project's packages, as `cell registry prepare` leaves them for other commands. A build in
 * the sandbox finds its dependencies at the same place. See cell-package-build(7).
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <limits.h>
#include <stdbool.h>

/* Below the project's root. It holds include, lib and proto, and the two lists below. */
#define PACKAGES_FOLDER ".cell/state/packages"
/* The linker's options, on one line. */
#define PACKAGES_LIBS "libs"
/* The manifests, one a line. */
#define PACKAGES_CELLS "cells"

/* The date of every sandboxed build: 1980-01-02, since zip files know no year before. */
#define PACKAGES_EPOCH "315619200"

struct command;

/* The variables that name a folder below PACKAGES_FOLDER. A NULL name ends the list. */
extern const struct packages_variable {
	const char *name;
	const char *folder;
} packages_variables[];

/* Whether the current folder is in a project with a cell.package, and the project's root. */
bool packages_find(char ret_root[PATH_MAX]);

/* Those variables and LDLIBS, as NAME=VALUE in ARENA. Returns 0 or an error. */
#define PACKAGES_ENVIRON_SIZE 4
int packages_environ(const char *root, struct cell_arena *arena,
		     const char *ret[PACKAGES_ENVIRON_SIZE], struct cell_error *err);

/* Make their cells known to the node, in place of other versions. Blocks. 0 or an error. */
int packages_load(struct command *command, const char *root);
