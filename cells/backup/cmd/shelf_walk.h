/* Reads all backups of a folder, with their rounds of changes. All functions block. */
#pragma once

#include "shelf.h"

#define SHELF_WALK_DONE 1

/* FD is a checked backup or round. Returns 0, SHELF_WALK_DONE or an error. */
typedef int shelf_walk_fn(void *userdata, int fd, const json_t *contents);

/*
 * *RET stays usable in another current folder. CELL_NOT_FOUND: PATH is a folder without
 * backups. If PATH is no folder of backups, *RET_IS_FOLDER is false.
 */
int shelf_walk_open(struct shelf *ret, struct command *command, const char *secret,
		    const char *path, bool *ret_is_folder);

/* Call FN for each file, the newest first. A damaged or missing one is a warning. */
int shelf_walk(const struct shelf *shelf, shelf_walk_fn *fn, void *userdata);

/* ---- missing.c ---- */

/* As missing_restore(), from all files on SHELF. */
int missing_restore_shelf(const struct shelf *shelf);
