/*
 * What the registry adds to cell/internal/path.h, by the same rules. Results live in the
 * memory of memory.h.
 */
#pragma once

#include "memory.h"

#include <cell/internal/path.h>

/* The folder that holds PATH. */
const char *path_parent(const char *path);

/*
 * Wait for an exclusive lock on PATH: a folder, or a file that is created with its folders.
 * Closing *ret_fd releases the lock.
 */
int path_lock(const char *path, int *ret_fd, struct cell_error *err);

/* Create a folder PARENT/.tmp-XXXXXX, and remove those older than a day. PARENT is ours. */
int folder_create_temporary(const char *parent, const char **ret_path,
			    struct cell_error *err);

/* The names in the folder PATH, sorted. A missing folder is empty. */
int folder_names(const char *path, struct strings *ret_names, struct cell_error *err);

/* Those of them that match the shell's PATTERN; none if the folder cannot be read. */
struct strings folder_matches(const char *path, const char *pattern);
