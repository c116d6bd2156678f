/*
 * The times in the names that this state has given to backups, one a line. The first line
 * stands for all earlier times too. A backup of this node with another time is from a state
 * that the node has lost.
 */
#pragma once

#include "backup.h"

#define MADE_FILE "backup" SHIPPED_STATE_SUFFIX "/made"

/* Add TARGET's time. Call it before the node is saved, so that a restore knows the backup. */
void made_add(struct target *target);

/* The list; or NULL if it cannot be read. */
const char *made_read(const struct target *target);

/* The time in NAME, which --keep has given. */
const char *made_time(const struct target *target, const char *name);

bool made_has(const char *list, const char *time);
