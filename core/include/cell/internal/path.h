/*
 * Whole files, folders and trees of them. Each function may block, and returns 0 or -errno.
 * The text in ERR names the path. A caller with words of its own passes NULL.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>
#include <sys/stat.h>

/* Fail with CODE (-errno) and the text "cannot VERB 'PATH': reason". */
int path_fail(struct cell_error *err, int code, const char *verb, const char *path);

/* Whether PATH exists. A link counts even if its target is missing. */
bool path_exists(const char *path);

/* ---- reading ---- */

/*
 * Open PATH to read it, and return the descriptor. -EINVAL if it is not a regular file, so a
 * FIFO hangs nobody. -EFBIG if it has more than MAX_BYTES; *ret_size is set then, too.
 */
int path_open(const char *path, size_t max_bytes, size_t *ret_size, struct cell_error *err);

/* Read such a file into ARENA, and add a NUL. */
int path_read(const char *path, size_t max_bytes, struct cell_arena *arena, char **ret_bytes,
	      size_t *ret_len, struct cell_error *err);

/* The same for a file that people edit: the result is UTF-8, and '\n' ends its lines. */
int path_read_text(const char *path, size_t max_bytes, struct cell_arena *arena,
		   char **ret_text, size_t *ret_len, struct cell_error *err);

/* ---- writing ---- */

enum path_put_flags {
	PUT_SYNC = 1 << 0,        /* the bytes are on the disk before they get the name */
	PUT_SYNC_NAME = 1 << 1,   /* the name is on the disk, too, on return */
	PUT_NEW = 1 << 2,         /* a file that exists stays: -EEXIST */
	PUT_EXACT_MODE = 1 << 3,  /* ignore the umask */
	PUT_SAME_TIME = 1 << 4,   /* keep the old file's times, so that make sees no change */
	PUT_ONLY_WRITER = 1 << 5, /* go by PATH.new, so that crashes leave one file at most */
	PUT_SECRET = 1 << 6,      /* never reuse that file: somebody may have it open */
};

/* Make the LEN BYTES the file PATH, with MODE. Readers find the old file or the new one. */
int path_put(const char *path, const void *bytes, size_t len, mode_t mode, unsigned flags);

/*
 * The same for a user's file, durably. It keeps its mode, and a link to it stays a link.
 * Creates missing folders.
 */
int path_write(const char *path, const void *bytes, size_t len, struct cell_error *err);

/* Make PATH a symbolic link to TARGET, atomically and durably. */
int path_link(const char *path, const char *target, struct cell_error *err);

/* Rename, durably. */
int path_rename(const char *from, const char *to, struct cell_error *err);

/* ---- folders ---- */

/* Create the folder PATH and those above it, with mode 0755. It may exist. */
int folder_create(const char *path, struct cell_error *err);

/*
 * Create the folders above the last name of PATH, with MODE. A failure cuts PATH after the
 * folder that could not be made.
 */
int folder_create_above(char *path, mode_t mode);

/* Make the names in the folder PATH durable; or those in the folder that holds PATH. */
int folder_flush(const char *path);
int folder_flush_above(const char *path);

/* folder_flush() for a user's files, which may be on a file system that cannot do it. */
int folder_sync(const char *path, struct cell_error *err);

/*
 * The names in the folder PATH that match the shell's PATTERN, sorted by bytes, in ARENA.
 * "*" also matches a leading dot. A missing folder is empty.
 */
int folder_list(const char *path, const char *pattern, struct cell_arena *arena,
		const char ***ret_names, size_t *ret_n, struct cell_error *err);

/* ---- trees: none of these follows a link ---- */

/* STATUS is NULL if PATH cannot be read; errno says why. A result other than 0 ends the walk.
 */
typedef int path_walk_fn(void *userdata, const char *path, const struct stat *status);

/*
 * Call FN for PATH and all below it: a folder before its content, names sorted by bytes.
 * Returns what ended the walk.
 */
int path_walk(const char *path, path_walk_fn *fn, void *userdata);

/* The bytes of all files below PATH that can be seen. */
size_t folder_size(const char *path);

/* Copy the file, link or folder FROM to the new path TO, durably. */
int path_copy(const char *from, const char *to, struct cell_error *err);

/* Remove PATH and all below it. It need not exist. */
int path_remove(const char *path, struct cell_error *err);

/* For cell_cleanup(): remove *PATH unless it is NULL. */
void path_removep(const char **path);
