/*
 * How `cell backup` saves and restores the replicated topics. This file is linked into that
 * command, and calls the service of backup.c.
 *
 * The member has the items of TopicsBackup.Save, each after its length in 4 bytes.
 */
#include <cell/internal/backup_hooks.h>

#include "stream.cell.h"
#include "topics_backup.cell.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_node.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <string.h>

#define HEAD_BYTES 4
/* The index and the hash of a Place. */
#define CURSOR_BYTES    16
#define ENTRY_MAX_BYTES ((size_t)64 << 20)

enum { FILE_HAS_ENDED = 1 };

static struct cell_call *to_stream(struct cell_call *call)
{
	return backup_own_cell(call, "stream");
}

/* ---- saving ---- */

static struct cell_stream *snapshot_open(struct cell_call *call, struct backup_scope)
{
	return topics_backup_save(to_stream(call)).stream;
}

static int snapshot_encode(const void *item, struct cell_arena *arena,
			   struct backup_piece *ret, struct cell_error *err)
{
	const struct cell_bytes entry = message_encode(arena, &topics_entry_type, item);
	uint8_t *bytes = cell_arena_alloc(arena, HEAD_BYTES + entry.len);

	if (!entry.at || !bytes)
		return no_memory(err, "topics");
	cell_store_u32(bytes, (uint32_t)entry.len);
	memcpy(bytes + HEAD_BYTES, entry.at, entry.len);
	*ret = (struct backup_piece){ .data = { .at = bytes,
						.len = HEAD_BYTES + entry.len } };
	return 0;
}

static struct cell_stream *changes_open(struct cell_call *call,
					const struct cell_bytes *cursor)
{
	struct topics_backup_place after = { 0 };

	if (cursor && cursor->len == CURSOR_BYTES) {
		after.index = cell_load_u64(cursor->at);
		after.hash = cell_load_u64(cursor->at + 8);
	}
	return topics_backup_save_changes(to_stream(call), &after).stream;
}

static int changes_encode(const void *item, struct cell_arena *arena,
			  struct backup_piece *ret, struct cell_error *err)
{
	const struct topics_backup_changes *changes = item;
	struct backup_piece piece = { 0 };
	const int r =
		changes->entry ? snapshot_encode(changes->entry, arena, &piece, err) : 0;

	if (r < 0)
		return r;
	if (changes->place) {
		uint8_t *cursor = cell_arena_alloc(arena, CURSOR_BYTES);

		if (!cursor)
			return no_memory(err, "topics");
		cell_store_u64(cursor, changes->place->index);
		cell_store_u64(cursor + 8, changes->place->hash);
		piece.cursor = (struct cell_bytes){ .len = CURSOR_BYTES, .at = cursor };
	}
	piece.is_anew = changes->is_anew;
	*ret = piece;
	return 0;
}

static struct cell_stream *hold_open(struct cell_call *call)
{
	return topics_backup_hold_open(to_stream(call)).stream;
}

static int hold_send(struct cell_stream *stream, enum backup_hold what, uint32_t settle_ms)
{
	struct topics_backup_holding holding = {
		.what = TOPICS_BACKUP_HOLDING_WHAT_DELIVERIES,
		.settle_ms = settle_ms,
	};

	if (what == BACKUP_HOLD_PUBLISHERS)
		holding.what = TOPICS_BACKUP_HOLDING_WHAT_PUBLISHERS;
	return cell_stream_send(stream, &holding);
}

static struct cell_stream *store_open(struct cell_call *call, const char *name)
{
	return topics_backup_save_store(to_stream(call),
					&(struct topics_backup_store){ .name = name })
		.stream;
}

static struct cell_bytes store_bytes(const void *item)
{
	const struct topics_backup_bytes *bytes = item;

	return (struct cell_bytes){ .len = bytes->n_data, .at = bytes->data };
}

/* ---- restoring ---- */

static const char *data_find(struct command *command, const char *)
{
	const struct stream_name all = { "", "" };
	struct stream_topic_list list;

	if (!node_runs(command_call(command), "stream"))
		return NULL;
	if (stream_topics(to_stream(command_call(command)), &all, &list) < 0 || list.n_topics)
		return "topics";
	return NULL;
}

/* Returns 0, FILE_HAS_ENDED or an error. An item may be empty. */
static int entry_send(struct command *command, int fd, struct cell_stream *stream)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct topics_entry entry;
	uint8_t head[HEAD_BYTES] = { 0 }, *bytes;
	const ssize_t n = fd_read_all(fd, head, sizeof head);
	const size_t len = cell_load_u32(head);
	int r;

	if (n == 0)
		return FILE_HAS_ENDED;
	bytes = len <= ENTRY_MAX_BYTES ? cell_arena_alloc(&arena, len + 1) : NULL;
	if (n != sizeof head || !bytes || fd_read_all(fd, bytes, len) != (ssize_t)len)
		return command_fail(command, CELL_DATA_LOSS, "cannot read the saved topics");
	r = message_decode(&arena, &topics_entry_type, (struct cell_bytes){ len, bytes },
			   &entry, &command->error);
	if (r < 0)
		return r;
	return cell_stream_send(stream, &entry);
}

/* The cell has no groups yet, so it only keeps its copy of the new log. */
static int load(struct command *command, const char *path)
{
	cell_cleanup(fd_close) int fd =
		path_open(path, SIZE_MAX, &(size_t){ 0 }, &command->error);
	struct cell_stream *stream;
	int end, r = 0;

	if (fd < 0)
		return fd;
	stream = topics_backup_load_open(
			 cell_within_ms(to_stream(command_call(command)), BACKUP_LONG_MS))
			 .stream;
	while (r == 0)
		r = entry_send(command, fd, stream);
	(void)cell_stream_close_send(stream);
	end = cell_stream_end(stream, &(struct common_empty){ 0 });
	return r < 0 ? r : end;
}

static int restored_topic_find(struct command *command, const char *folder, const char *topic)
{
	struct stream_topic_list list;

	/* A call would start the cell. */
	if (!path_exists(command_text(command, "%s/raft", folder)))
		return CELL_NOT_FOUND;
	return stream_topics(to_stream(command_call(command)),
			     &(struct stream_name){ .topic = topic }, &list);
}

const struct backup_hooks stream_backup_hooks = {
	.cell = "stream",
	.kind = BACKUP_TOPICS,
	.member = "online/topics",
	.snapshot_open = snapshot_open,
	.snapshot_encode = snapshot_encode,
	.hold_open = hold_open,
	.hold_send = hold_send,
	.stores = (const char *const[]){ "local", "raft", NULL },
	.store_open = store_open,
	.store_bytes = store_bytes,
	.changes_open = changes_open,
	.changes_encode = changes_encode,
	.data_find = data_find,
	.load = load,
	.topic_find = restored_topic_find,
};
