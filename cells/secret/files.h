/* The files in the state folder, for store.c and rotate.c. */
#pragma once

#include "secret.h"

#define KEY_FILE       "master.key"
#define SUFFIX         ".sealed"
#define FILE_MAX_BYTES (2 * VALUE_MAX_BYTES)

/* In CALL; "" without memory. */
const char *store_path(const struct secrets *secrets, struct cell_call *call,
		       const char *name, const char *suffix);
/* Atomically, and durably. */
int store_write_file(struct cell_call *call, const char *path, struct cell_bytes bytes);
/* The key is in CALL. Wipe it. */
int store_create_key(struct cell_call *call, const char *path, struct cell_bytes *ret_key);
int store_read_key(struct cell_call *call, const char *path, struct cell_bytes *ret_key);
