/* The folders of --keep: which backups go, and which one a restore takes. */
#pragma once

#include "maker.h"

/* This node is saved. Let any earlier copy of its state raise the alarm older-state. */
void keep_mark(struct command *command);

/* Whether the node in STATEDIR has the alarm older-state, even if its gateway does not run.
 */
bool keep_is_older(struct command *command, const char *statedir);

/*
 * names_expired() for those of the *N NAMES in TARGET's folder that this node has made.
 * Warns of those that a namesake or an earlier server may have left.
 * None expires while a saved node is older: they may have the data that it has lost.
 * One that MADE_FILE lacks never expires.
 */
void keep_find_expired(const struct target *target, const char **names, size_t *n);

/*
 * names_newest() for the N sorted NAMES in PLACE. Unless all backups have one maker, it
 * fails, and warns with the newest of each.
 */
int keep_find_newest(const struct place *place, const char *const *names, size_t n,
		     const char **ret_name);
