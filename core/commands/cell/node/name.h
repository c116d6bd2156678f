/* A node's name, as the commands find it while the node does not run. */
#pragma once

#include <cell/internal/command_setup.h>

/* 0, or CELL_INVALID_ARGUMENT with the rule. */
int name_check(const char *name, struct cell_error *err);

/*
 * The name that the node has: by its node.conf, its state directory, or its list of members.
 * False if it has none yet, and so takes the host's.
 */
bool name_find(const struct setup *setup, char out[SETUP_NAME_SIZE]);

/* The same without node.conf. */
bool name_find_in_state(const struct setup *setup, char out[SETUP_NAME_SIZE]);

/* Store NAME in the state directory, where cellcore finds it. */
int name_store(const struct setup *setup, const char *name, struct cell_error *err);

/* Release 0.1.0 kept the name only in the list of members. Store it for cellcore, too. */
int name_recover(const struct setup *setup, struct cell_error *err);
