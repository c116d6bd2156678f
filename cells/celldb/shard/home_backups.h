/*
 * A backup has the rows of one region. So shard 0 records when each home was saved, and which
 * homes a restore has not brought back.
 */
#pragma once

#include "shards.h"

struct checks;
struct locator_homes;
struct shard_state;

/* Locator.NoteBackup. */
int home_backups_note(struct shards *shards, struct cell_call *call);
/* The rows of a folder come into the cluster. FOLDER is the state of its shard 0. */
int home_backups_take(struct shards *shards, struct cell_call *call,
		      const struct shard_state *folder);
/* All those rows have arrived. */
int home_backups_finish(struct shards *shards, struct cell_call *call,
			const struct shard_state *folder);
/* The text HOME if its rows are missing, else NULL. NULL or VALUE_NULL finds any region. */
const char *home_backups_missing(const struct shard_state *state, const struct value *home);
/* CELL_UNAVAILABLE if that finds one. The caller has just got the map. */
int home_backups_admit(struct shards *shards, struct cell_call *call,
		       const struct value *home);
/* Add all such regions to HOMES. */
int home_backups_list_missing(struct shards *shards, struct cell_call *call,
			      struct locator_homes *homes);
/* The rows of REGION are missing from now on. */
int home_backups_await(struct shards *shards, struct cell_call *call, const char *region);
/* Stop waiting for a restore of REGION. CELL_NOT_FOUND: its rows are not missing. */
int home_backups_give_up(struct shards *shards, struct cell_call *call, const char *region);

/* Bring the cell's health up to date. */
void home_backups_report(struct shards *shards, struct cell_call *call);
/* The check "backup" of `cell health --mesh --redundancy`. */
void home_backups_check(struct shards *shards, struct checks *checks);
