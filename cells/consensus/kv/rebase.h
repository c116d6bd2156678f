/*
 * Makes a backup safe to restore. The store that it came from has lived on: clients have seen
 * later revisions, and locks have passed to other holders. So the revision leaps ahead, and
 * coord's locks are left out with their leases.
 *
 * This happens before the items reach a store. Members of any version then apply the same.
 */
#pragma once

#include "backup.h"

/*
 * A revision above all that a store can have reached since it was at LAST. It follows the
 * wall clock, so two restores of one backup differ. No store makes a million changes a
 * second.
 */
uint64_t kv_rebase_revision(uint64_t last, uint64_t now_us);

/* Set the first three, and zero the rest. */
struct kv_rebase {
	uint64_t now_us; /* of the wall clock */
	/* Gets the items of the new backup. A lease comes before its first key. */
	int (*emit)(void *userdata, const struct kv_backup_item *item);
	void *userdata;

	uint64_t revision;       /* of the backup; 0 = it has not begun */
	struct kv_buffer leases; /* they wait until their keys are known */
	bool has_pairs, has_ended;
};

/* The next item of a backup. Returns 0, an error of emit(), CELL_DATA_LOSS or -ENOMEM. */
int kv_rebase_take(struct kv_rebase *rebase, const struct kv_backup_item *item,
		   struct cell_error *err);
void kv_rebase_deinit(struct kv_rebase *rebase);
