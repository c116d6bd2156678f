/*
 * The contract between `cell backup` and a cell whose state is more than its files.
 *
 * The facts of most cells say all that a backup needs; see cell-facts(5). A cell with
 * replicated data also defines NAME_backup_hooks in cells/NAME/backup_hooks.c. The build
 * links that file into the command, and not into the cell. The running cell may be of an
 * older release.
 *
 * All hooks may block. FOLDER is the cell's state folder. An error is in the command, or else
 * in its call. The restore of a mesh drops the cell's named logs in consensus before it
 * begins.
 */
#pragma once

#include <cell/codec.h>
#include <cell/internal/command.h>
#include <cell/stream.h>

/* For the session of a node, and for other calls that move all its data. */
#define BACKUP_LONG_MS (24 * UINT64_C(3600000))

/* A mesh takes its snapshots in this order. */
enum backup_kind {
	/* Only replicated data, which one server of a mesh saves. Files have the rest. */
	BACKUP_TOPICS,
	/* Each node saves its own data. One server of a mesh adds what is replicated. */
	BACKUP_TABLES,
};

/* A backup stops these on all nodes during the snapshots, in this order. */
enum backup_hold { BACKUP_HOLD_DELIVERIES, BACKUP_HOLD_PUBLISHERS };

struct backup_scope {
	bool has_replicated;
	bool has_keys; /* of encrypted columns */
};

/* The next bytes of `member` and of `keys_member`. */
struct backup_piece {
	struct cell_bytes data, keys;
};

/* A region that keeps rows of its own. */
struct backup_home {
	const char *region;
	bool is_here; /* this node's snapshot has its rows */
};

/* A member may be NULL if its comment says "optional". */
struct backup_hooks {
	const char *cell;
	enum backup_kind kind;
	/* Names in the tar file, below "online/". Released backups have them, so they stay.
	 */
	const char *member;
	const char *keys_member; /* optional */

	/* ---- saving ---- */

	/* Optional. Without it, the cell is always asked for a snapshot. */
	bool (*has_database)(struct command *command, const char *folder);

	/* The snapshot is taken when the first item arrives. The caller ends the stream. */
	struct cell_stream *(*snapshot_open)(struct cell_call *call,
					     struct backup_scope scope);
	/* Make bytes of one ITEM of that stream. They lie in the item, or in ARENA. */
	int (*snapshot_encode)(const void *item, struct cell_arena *arena,
			       struct backup_piece *ret, struct cell_error *err);

	/*
	 * Optional, as a pair. The cell answers each hold with one item, and keeps it until
	 * the stream ends. Such a cell runs on all servers during the backup of a mesh.
	 */
	struct cell_stream *(*hold_open)(struct cell_call *call);
	int (*hold_send)(struct cell_stream *stream, enum backup_hold what);

	/*
	 * Optional. Add a key to the object SET for each thing that could move between this
	 * node and the cluster. The backup of a mesh fails if one is gone after the
	 * snapshots.
	 */
	int (*movables_list)(struct command *command, struct cell_call *call, json_t *set);

	/* Optional, as a pair. The second tells the cell that this node's backup is stored.
	 */
	int (*homes_list)(struct command *command, const struct backup_home **ret_homes,
			  size_t *ret_n);
	int (*homes_record)(struct command *command);

	/* ---- restoring: a cell has either `restore_verb` or `load` ---- */

	/* A few words about data that the running node has, or NULL if a restore loses none.
	 */
	const char *(*data_find)(struct command *command, const char *folder);

	/* `cell VERB restore -q --into FOLDER MEMBER` gets `--keys FILE`, or else `--force`.
	 */
	const char *restore_verb;
	/* Give the member at PATH to the cell. It runs on all servers, with empty folders. */
	int (*load)(struct command *command, const char *path);

	/* Optional. FOLDER is restored for a single node, which has not started yet. */
	int (*node_prepare)(struct command *command, const char *folder);
	/*
	 * Optional. The cell runs on its FOLDER in a restored mesh. *RET_WAITS is NULL if its
	 * data is in place. Else it says what is left to do, and the hook is called again.
	 */
	int (*mesh_poll)(struct command *command, const char *folder, const char **ret_waits);
};
