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
	/* Only from `changes_encode`: */
	struct cell_bytes cursor; /* where the next changes begin */
	bool is_anew;             /* for `load`: the data replaces all that came before */
};

/*
 * A restore gives the changes to `restore_verb` as one file. It begins so. Then each round
 * follows, after its length in 8 bytes, little-endian.
 */
#define BACKUP_CHANGES_MAGIC "cell-changes 1\n"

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
	/* Running deliveries get SETTLE_MS to end. */
	int (*hold_send)(struct cell_stream *stream, enum backup_hold what,
			 uint32_t settle_ms);

	/*
	 * Optional, all three. STORES names folders in FOLDER, and ends with NULL. The
	 * running cell sends the file data.mdb of each, so it is not drained. The name ""
	 * only asks whether it can. CELL_NOT_FOUND: it does not use that folder now.
	 * A replicated one must be up to date once `snapshot_open` has given an item.
	 */
	const char *const *stores;
	struct cell_stream *(*store_open)(struct cell_call *call, const char *name);
	struct cell_bytes (*store_bytes)(const void *item);

	/*
	 * A continuous backup uses these two for what is replicated. Without CURSOR, they
	 * give the same as a snapshot, and a cursor. Else they give what has changed since.
	 * CURSOR may be empty. For a cell with `load`, changes are more bytes of `member`.
	 */
	struct cell_stream *(*changes_open)(struct cell_call *call,
					    const struct cell_bytes *cursor);
	int (*changes_encode)(const void *item, struct cell_arena *arena,
			      struct backup_piece *ret, struct cell_error *err);

	/*
	 * Optional. Add a key "PLACE THING" to the object SET for each thing that could move
	 * between this node and the cluster. The backup of a mesh fails if one is gone after
	 * the snapshots.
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

	/* Optional. After the restore of a mesh: 0 if it has TOPIC, or CELL_NOT_FOUND. */
	int (*topic_find)(struct command *command, const char *folder, const char *topic);
};

/*
 * CALL, for the instance of CELL on this node. By its name alone, another node's would answer
 * for a disabled one. If the node does not tell its name, the call fails.
 */
struct cell_call *backup_own_cell(struct cell_call *call, const char *cell);
