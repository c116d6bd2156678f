/*
 * What this user keeps of one index: a clone and a snapshot in the cache, and a checkpoint
 * among the data. They belong to the address, so a new name for an index forgets nothing.
 * These functions block, and return 0, an error of git.h or ledger.h, or -errno.
 */
#pragma once

#include "snapshot.h"

#define MIRROR_REF "refs/heads/main"

struct mirror {
	const char *address;
	const char *repo;
	const char *lock_path;
	const char *snapshot_path;
	const char *checkpoint_path;
};

struct mirror mirror_of(const char *address);

/* The last snapshot; NULL if there is none. */
const struct snapshot *mirror_snapshot(const struct mirror *mirror);

/* Whether SNAPSHOT is probably up to date. Starts no process. */
bool mirror_is_recent(const struct mirror *mirror, const struct snapshot *snapshot);

/* Fetch the index. If it has changed, verify it and write a new snapshot. */
int mirror_refresh(const struct mirror *mirror, const struct snapshot **ret_snapshot,
		   struct cell_error *err);

/* Remove the cache, and with FORGETS the checkpoint. */
int mirror_remove(const char *address, bool forgets, struct cell_error *err);

/* The steps of a refresh. The caller holds the lock. An empty repository's COMMIT is NULL. */
int mirror_fetch(const struct mirror *mirror, const char **ret_commit,
		 struct cell_error *err);
int mirror_load(const struct mirror *mirror, const char *commit, struct ledger *ret_ledger,
		struct cell_error *err);
int mirror_save(const struct mirror *mirror, const char *commit, struct ledger *ledger,
		struct cell_error *err);
