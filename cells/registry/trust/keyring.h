/* Changes to the user's trust list, and the question at a key's first use. These block. */
#pragma once

#include "../base/memory.h"
#include "key.h"

/* ARGUMENT is what public_key_parse() takes, or a file that holds it. */
int keyring_read_key(const char *argument, const char **ret_key, struct cell_error *err);

/* The list lives until the command ends. */
int keyring_read(struct trust_list *ret, struct cell_error *err);

/* Trust KEY. If it is listed already, it gets the new NAME. */
int keyring_add(const char *name, const char *key, struct cell_error *err);

/* Remove all keys whose name, spelling or fingerprint is WHICH. CELL_NOT_FOUND: none is. */
int keyring_remove(const char *which, struct strings *ret_keys, struct cell_error *err);

/*
 * Returns 0 if the user trusts KEY, which signed WHAT ("json 1.2.0"). On a terminal it asks
 * about a new key. Otherwise it returns CELL_PERMISSION_DENIED with the command to run.
 */
int keyring_require(const char *key, const char *what, struct cell_error *err);

/* Record beside an installed MANIFEST that KEY signed its package; see trust_signer_of(). */
int keyring_mark(const char *manifest, const char *key, struct cell_error *err);
