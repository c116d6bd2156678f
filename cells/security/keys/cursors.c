/*
 * The file `cursors`. Without it, a node reads the files of its peers again. A voter that has
 * left stays in it until this node has read a majority, so a restart does not hide that.
 */
#include "state.h"

#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/thread.h>
#include <limits.h>
#include <stdio.h>

#define FILE_MAX_BYTES (1 << 20)

struct file {
	char path[PATH_MAX];
	struct cell_bytes bytes;
};

static void file_name(struct file *file, const struct keys *keys)
{
	(void)snprintf(file->path, sizeof file->path, "%s/cursors", keys->folder);
}

bool cursors_load(struct cell_call *call, struct keys *keys)
{
	struct keys_cursors saved;
	struct file file;
	char *bytes;

	file_name(&file, keys);
	if (path_read(file.path, FILE_MAX_BYTES, cell_arena(call), &bytes, &file.bytes.len,
		      NULL) < 0)
		return false;
	file.bytes.at = (const uint8_t *)bytes;
	if (message_decode(cell_arena(call), &keys_cursors_type, file.bytes, &saved, NULL) <
	    0)
		return false;
	/* The machine may be a clone, or the key file an older one. */
	if (strcmp(saved.node, keys->membership.node) != 0 ||
	    !store_has_cursor(&keys->store, saved.own))
		return false;
	keys->has_joined = saved.has_joined;
	for (size_t i = 0; i < saved.n_peers; i++) {
		struct member *member =
			membership_get(&keys->membership, saved.peers[i].node);
		struct peer *peer;

		if (!member || !saved.peers[i].cursor)
			continue;
		peer = peer_of(member);
		/* An older file does not say. If the peer is gone, this is the safe guess. */
		peer->votes = true;
		peer->has_left = saved.peers[i].has_voted; /* on_list() checks that */
		peer->cursor = peer->notice_cursor = *saved.peers[i].cursor;
	}
	return true;
}

static int file_write(void *userdata)
{
	const struct file *file = userdata;

	return path_put(file->path, file->bytes.at, file->bytes.len, 0600,
			PUT_SYNC | PUT_ONLY_WRITER);
}

static int save(struct cell_call *call, struct keys *keys)
{
	const struct personal_cursor own = store_cursor(&keys->store, keys->store.n_slots);
	struct keys_cursors saved = { .node = keys->membership.node,
				      .own = &own,
				      .has_joined = keys->has_joined && keys->votes };
	struct peer *peer;
	struct file file;
	int err;

	peers_walk(peer, keys) {
		const struct keys_peer_cursor row = { .node = peer->member.name,
						      .cursor = &peer->cursor,
						      .has_voted =
							      peer->votes || peer->has_left };

		if (!peer->member.is_listed && !peer->has_left)
			continue;
		if (cell_append(call, saved.n_peers, saved.peers, row) < 0)
			return -ENOMEM;
	}
	file_name(&file, keys);
	file.bytes = message_encode(cell_arena(call), &keys_cursors_type, &saved);
	if (!file.bytes.at)
		return no_memory(cell_error_slot(call), "the cursors");
	err = keys_sync(call, keys);
	if (err)
		return err;
	err = thread_run(call, file_write, &file);
	return err ? path_fail(cell_error_slot(call), err, "write", file.path) : 0;
}

int cursors_save(struct cell_call *call, struct keys *keys)
{
	int err = task_lock_take(&keys->saving, call);

	if (err)
		return err;
	err = save(call, keys);
	task_lock_release(&keys->saving);
	return err;
}
