/* A release's tree on its way from git to a folder. These functions block. */
#pragma once

#include "../git/tree.h"

/*
 * Read and check the tree of COMMIT. Returns 0, CELL_PERMISSION_DENIED or an error of git.h.
 */
int files_read(const char *repo, const char *commit, struct tree *ret_tree,
	       struct cell_error *err);

/* The same for FOLDER; or -errno. */
int files_read_folder(const char *folder, struct tree *ret_tree, struct cell_error *err);

/* Write such a tree into FOLDER, which is missing or empty. Returns 0 or -errno. */
int files_write(const struct tree *tree, const char *folder, struct cell_error *err);
