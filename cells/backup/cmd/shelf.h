/* A folder with whole files, on a disk or on S3. All functions block. */
#pragma once

#include "remote.h"

struct shelf {
	struct command *command;
	const char *folder;    /* on a disk; else NULL */
	struct remote *remote; /* on S3; else NULL */
};

/* PATH is a folder or its URL. The node must run for S3. */
int shelf_open(struct shelf *ret, struct command *command, const char *secret,
	       const char *path);
/* The folder that has TARGET's file. */
struct shelf shelf_of_target(const struct target *target);
/* The folder NAME in SHELF. It need not exist. */
struct shelf shelf_below(const struct shelf *shelf, const char *name);

/* The names that begin with PREFIX, sorted. A folder that is missing has none. */
int shelf_list(const struct shelf *shelf, const char *prefix, const char ***ret_names,
	       size_t *ret_n);
/* Returns a file that has NAME's bytes. CELL_NOT_FOUND: there is none. */
int shelf_get(const struct shelf *shelf, const char *name);
/* Begin the file NAME. target_finish() replaces an older one. *RET is for target_close(). */
int shelf_begin(const struct shelf *shelf, const char *name, struct target *ret);
/* NAME need not exist. A folder on a disk goes with its files. */
int shelf_remove(const struct shelf *shelf, const char *name);
