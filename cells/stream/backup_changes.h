/* The replicated topics, for a continuous backup. */
#pragma once

#include "raft.h"

#include "topics_backup.cell.h"

/* Answer TopicsBackup.SaveChanges from the copy, which has caught up and stays open. Waits.
 */
int backup_changes_send(struct raft *raft, struct cell_call *call,
			const struct topics_backup_place *after,
			struct topics_backup_changes_sink *out);
