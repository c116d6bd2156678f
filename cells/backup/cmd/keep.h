/* --keep removes only what this node has made. A namesake may share its folder. */
#pragma once

#include "backup.h"

/* In the state directory: a random word. Backups have it, also those without keys. */
#define MAKER_FILE "backup" SHIPPED_STATE_SUFFIX "/maker"

/* Give the node that file, unless it has one. Call it before the node is saved. */
void keep_prepare(const struct target *target);

/*
 * plan_expired() for those of the *N NAMES in TARGET's folder that this node has made.
 * Warns of those that a namesake or an earlier server may have left.
 */
void keep_find_expired(const struct target *target, const char **names, size_t *n);
