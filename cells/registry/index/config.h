/*
 * The user's list of indexes: a file with lines of "NAME = ADDRESS". Edits keep its comments.
 */
#pragma once

#include "index.h"

/* PATH is for messages. Returns 0 or CELL_INVALID_ARGUMENT. */
int indexes_parse(const char *text, const char *path, struct indexes *ret_indexes,
		  struct cell_error *err);

/* The list, which may be empty. No index is open. Returns as above, or -errno. */
int indexes_read(struct indexes *ret_indexes, struct cell_error *err);

/* Narrow INDEXES to the one called NAME; NULL keeps all. Returns 0 or CELL_NOT_FOUND. */
int indexes_select(struct indexes *indexes, const char *name, struct cell_error *err);

/*
 * Returns 0, CELL_ALREADY_EXISTS if another index has the name or the address, or as above.
 */
int indexes_add(const struct index *index, struct cell_error *err);

/* Returns 0, CELL_NOT_FOUND, or as above. */
int indexes_remove(const char *name, struct index *ret_index, struct cell_error *err);
