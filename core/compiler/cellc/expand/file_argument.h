/*
 * Reads the files that attributes name, and adds them to the request. A provider runs in a
 * sandbox, and cannot see the project.
 */
#pragma once

#include "../source/scan.h"

/* Of all files of one declaration. In base64, they still fit into one message. */
#define FILE_ARGUMENTS_MAX_BYTES (8 * 1024 * 1024)
/* Of a file that goes into the program. Code reaches only 2 GiB of data. */
#define FILE_EMBEDDED_MAX_BYTES (1024 * 1024 * 1024)

struct file_argument {
	const char *path; /* from the current folder, as make needs it */
	const char *name; /* from the project's root, behind all links */
	const char *hash; /* 64 digits */
	size_t size_bytes;
	bool is_embedded; /* see `embeds` in cell-facts(5) */
};

/* The files of one declaration, each once. */
struct file_arguments {
	struct file_argument *list;
	size_t n;
	size_t size_bytes;
};

/*
 * Give each value of the kind FILE in ATTRIBUTE its content, and add it to FILES. SOURCE is
 * that attribute in the source. Only files below ROOT are read. Results live in ARENA.
 *
 * Returns 0, or -EINVAL after reporting errors.
 */
int file_arguments_read(struct file_arguments *files, struct macro_attribute *attribute,
			const struct attribute *source, const char *root,
			struct cell_arena *arena, struct diag *diag);
