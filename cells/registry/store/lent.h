/*
 * Indexes and sources that a node shares, in place of those from git. Each function blocks,
 * and returns 0 or an error for command_end().
 */
#pragma once

#include "../index/index.h"
#include "../resolve/lock.h"

#include <cell/internal/command.h>

/* NODE's owner has verified them. We cannot: they have no log. */
int lent_indexes(struct command *command, const char *node, struct indexes *ret_indexes);

/* Verify PIN's source, and put it into the cache. */
int lent_source(struct command *command, const char *node, const struct pin *pin);
