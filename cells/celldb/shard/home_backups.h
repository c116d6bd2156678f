/*
 * A backup has the rows of one region. So shard 0 records when each home was saved, and which
 * homes a restore has not brought back.
 */
#pragma once

#include "shards.h"

struct checks;
struct shard_state;

/* Locator.NoteBackup. */
int home_backups_note(struct shards *shards, struct cell_call *call);
/* The rows of a folder come into the cluster. FOLDER is the state of its shard 0. */
int home_backups_take(struct shards *shards, struct cell_call *call,
		      const struct shard_state *folder);
/* Stop waiting for a restore of REGION. CELL_NOT_FOUND: its rows are not missing. */
int home_backups_give_up(struct shards *shards, struct cell_call *call, const char *region);

/* Bring the cell's health up to date. */
void home_backups_report(struct shards *shards, struct cell_call *call);
/* The check "backup" of `cell health --mesh --redundancy`. */
void home_backups_check(struct shards *shards, struct checks *checks);
