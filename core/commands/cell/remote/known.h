/*
 * The file APP.ENV.known of a project. It has the key of one node that has run the
 * environment. An emptied node makes a new key, and a mesh remembers its removed members. So
 * a node that does not list this key is in another mesh.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/identity.h>
#include <stdbool.h>

/* Copy the key with which TEXT begins to OUT. False if there is none. */
bool known_key_take(const char *text, char out[IDENTITY_TEXT_SIZE]);

/* OUT is "" if the file PATH does not exist. Returns 0, -errno or CELL_DATA_LOSS. */
int known_read(const char *path, char out[IDENTITY_TEXT_SIZE], struct cell_error *err);

/* Returns 0 or -errno. */
int known_write(const char *path, const char *key);
