/*
 * The folders of a key-value store are DIR/1, DIR/2 and so on. The lowest one is in use, and
 * a snapshot is built in the next one. So one rename, of the lowest to DIR/0, puts the
 * snapshot in its place. All functions wait for the disk, and return 0 or an error.
 */
#pragma once

#include "map.h"

/* The number of the folder in use. Creates DIR if it is missing. */
int kv_folder_find(const char *dir, uint64_t *ret_number, struct cell_error *err);
int kv_folder_open(struct kv_map **ret_map, const char *dir, uint64_t number,
		   struct cell_error *err);
/* Rename it to DIR/0, durably. After an error it may have either name. */
int kv_folder_retire(const char *dir, uint64_t number, struct cell_error *err);
/* Remove it with its files, if it is there. */
int kv_folder_remove(const char *dir, uint64_t number, struct cell_error *err);
