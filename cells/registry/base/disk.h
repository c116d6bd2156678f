/*
 * Whole files and folders. Each function may block, and returns 0 or -errno with a text that
 * names the path. Results live in the memory of memory.h.
 */
#pragma once

#include "memory.h"

#include <cell/error.h>

/* Whether PATH exists. A link counts even if its target is missing. */
bool path_exists(const char *path);

/* The folder that holds PATH. */
const char *path_parent(const char *path);

/* Read the regular file at PATH and add a NUL. -EFBIG if it has more than MAX_BYTES. */
int path_read(const char *path, size_t max_bytes, char **ret_bytes, size_t *ret_len,
	      struct cell_error *err);

/* The same for a file that people edit: the result is UTF-8, and '\n' ends its lines. */
int path_read_text(const char *path, size_t max_bytes, char **ret_text, size_t *ret_len,
		   struct cell_error *err);

/*
 * Replace the file at PATH, atomically and durably. It keeps its mode; a link to it stays a
 * link. Creates missing folders.
 */
int path_write(const char *path, const void *bytes, size_t len, struct cell_error *err);

/* Make PATH a symbolic link to TARGET, atomically and durably. */
int path_link(const char *path, const char *target, struct cell_error *err);

/* Rename, durably. */
int path_rename(const char *from, const char *to, struct cell_error *err);

/* Remove PATH and all below it, without following links. It need not exist. */
int path_remove(const char *path, struct cell_error *err);

/* For cell_cleanup(): remove *PATH unless it is NULL. */
void path_removep(const char **path);

/* Copy the file, link or folder FROM to the new path TO, durably. */
int path_copy(const char *from, const char *to, struct cell_error *err);

/*
 * Wait for an exclusive lock on PATH: a folder, or a file that is created with its folders.
 * Closing *ret_fd releases the lock.
 */
int path_lock(const char *path, int *ret_fd, struct cell_error *err);

/* Create the folder PATH and those above it. It may exist. */
int folder_create(const char *path, struct cell_error *err);

/* Create a folder PARENT/.tmp-XXXXXX, and remove those older than a day. PARENT is ours. */
int folder_create_temporary(const char *parent, const char **ret_path,
			    struct cell_error *err);

/* Make the names in the folder PATH durable. */
int folder_sync(const char *path, struct cell_error *err);

/* The bytes of all files below PATH that can be seen. */
size_t folder_size(const char *path);

/* The names in the folder PATH, sorted. A missing folder is empty. */
int folder_names(const char *path, struct strings *ret_names, struct cell_error *err);

/* Those of them that match the shell's PATTERN; none if the folder cannot be read. */
struct strings folder_matches(const char *path, const char *pattern);
