/*
 * Copies into and out of a build. Modes become 644 or 755, whatever the umask. No copy reads
 * outside its source folder, or writes through a link. Nothing else may change the folders
 * meanwhile.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stdint.h>

#define COPY_BYTES_MAX (UINT64_C(1) << 30)
#define COPY_FILES_MAX 200000
#define COPY_DEPTH_MAX 64

struct copy {
	const char *from; /* folders; `to` is created if its parent exists */
	const char *to;
	const char *noun; /* for messages: "product" */
	bool is_input;    /* its links are checked already, and it gets the date of builds */
	bool may_overlap; /* a path that exists is skipped, not refused */
	struct cell_error *err;

	uint64_t n_bytes;
	unsigned n_files;
};

/*
 * Copy the file or folder PATH to the path AS. Both are relative, and have no "..". Folders
 * merge. If PATH itself is a link, its target is copied.
 *
 * Returns 0, CELL_NOT_FOUND, CELL_ALREADY_EXISTS, CELL_PERMISSION_DENIED or -errno.
 */
int copy_path(struct copy *copy, const char *path, const char *as);
