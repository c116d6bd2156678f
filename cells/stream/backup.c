/*
 * A backup holds the deliveries and then the publishers of all nodes. It takes a snapshot of
 * the topics, and then one of the tables. No position moves between the two, and nobody
 * learns of a message that the first one lacks. So both are as of one moment.
 */
#include "backup.h"

#include "backup_changes.h"
#include "backup_store.h"
#include "raft.h"
#include "stream.h"

#include "topics_backup.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>

/* A handler that takes longer gets its message again after a restore. */
#define SETTLE_MS 3000
#define LOOK_MS   5
/* Of one entry of the log, unless a single record is larger. */
#define ENTRY_BYTES ((size_t)512 << 10)

static int owner_check(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner may back up or restore topics");
}

/* ---- holding ---- */

static bool is_settled(struct stream *self)
{
	struct group *group;
	struct lane *lane;

	groups_walk(group, self) {
		if (group->n_running)
			return false;
		lanes_walk(lane, group)
			if (lane->is_open && lane->commits)
				return false;
	}
	return true;
}

static int deliveries_settle(struct stream *self, struct cell_call *call, uint32_t settle_ms)
{
	const uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + settle_ms;
	int r = 0;

	while (r == 0 && !is_settled(self) && clock_ms(CLOCK_MONOTONIC) < end_ms)
		r = cell_sleep_ms(call, LOOK_MS);
	return r;
}

static void release(struct stream *self)
{
	struct group *group;

	self->holds_deliveries = self->holds_publishers = false;
	condition_wake(&self->released);
	groups_walk(group, self)
		deliver_due(group);
}

static int on_hold(struct cell_call *call, void *userdata,
		   struct topics_backup_holding_source *in, struct common_empty_sink *out)
{
	const struct topics_backup_holding *holding;
	struct stream *self = userdata;
	int r = owner_check(call);

	if (r < 0)
		return r;
	r = task_lock_take(&self->holding, call);
	if (r < 0)
		return r;
	while (r == 0 && (holding = topics_backup_holding_recv(in))) {
		if (holding->what == TOPICS_BACKUP_HOLDING_WHAT_PUBLISHERS) {
			self->holds_publishers = true;
		} else {
			self->holds_deliveries = true;
			r = deliveries_settle(self, call, holding->settle_ms ?: SETTLE_MS);
		}
		if (r == 0)
			r = common_empty_send(out, &(struct common_empty){ 0 });
	}
	release(self);
	task_lock_release(&self->holding);
	return r;
}

int backup_await_release(struct stream *self, struct cell_call *call)
{
	int r = 0;

	while (r == 0 && self->holds_publishers)
		r = condition_wait(&self->released, call);
	return r;
}

/* ---- saving and loading ---- */

enum { NO_LOG = 1 };

/* Bring the copy up to date. After 0, it stays open until sending_end(). */
static int sending_begin(struct raft *raft, struct cell_call *call)
{
	struct logs_location where;
	int r = owner_check(call);

	if (r < 0)
		return r;
	/* A mesh without replicated topics must not get their log. etcd has no logs. */
	r = logs_find(call, &raft->follower.name, &where);
	if (r == CELL_NOT_FOUND || r == CELL_UNIMPLEMENTED)
		return NO_LOG;
	if (r < 0)
		return r;
	r = raft->copy.catch_up(&raft->copy, call);
	if (r < 0)
		return r;
	raft->n_senders++;
	return 0;
}

/* Returns STATUS. */
static int sending_end(struct raft *raft, int status)
{
	raft->n_senders--;
	condition_wake(&raft->copy.changed);
	return status;
}

static int on_save(struct cell_call *call, void *userdata, struct topics_entry_sink *out)
{
	const struct stream *self = userdata;
	const int r = sending_begin(self->raft, call);

	if (r == NO_LOG)
		return 0;
	if (r < 0)
		return r;
	return sending_end(self->raft, store_send(&self->raft->copy.store, call, out));
}

static int on_save_changes(struct cell_call *call, void *userdata,
			   const struct topics_backup_place *in,
			   struct topics_backup_changes_sink *out)
{
	const struct stream *self = userdata;
	const int r = sending_begin(self->raft, call);

	if (r == NO_LOG)
		return topics_backup_changes_send(out,
						  &(struct topics_backup_changes){ .is_anew = true });
	if (r < 0)
		return r;
	return sending_end(self->raft, backup_changes_send(self->raft, call, in, out));
}

static int on_save_store(struct cell_call *call, void *userdata,
			 const struct topics_backup_store *in,
			 struct topics_backup_bytes_sink *out)
{
	const struct stream *self = userdata;
	struct raft *raft = self->raft;
	int r = owner_check(call);

	if (r < 0 || !*in->name)
		return r;
	if (strcmp(in->name, "local") == 0)
		return backup_store_send(self->local.store.map, call, out);
	if (strcmp(in->name, "raft") != 0 || !raft->copy.store.map)
		return cell_refuse(call, CELL_NOT_FOUND, "no such store is open");
	raft->n_senders++;
	return sending_end(raft, backup_store_send(raft->copy.store.map, call, out));
}

static int changes_append(struct raft *raft, struct cell_call *call,
			  const struct topics_change *changes, size_t n)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct topics_entry entry = { .changes = changes, .n_changes = n };
	const struct cell_bytes bytes = message_encode(&arena, &topics_entry_type, &entry);
	uint64_t *results = cell_arena_calloc(&arena, n, sizeof *results);

	if (!bytes.at || !results)
		return no_memory(cell_error_slot(call), "%zu changes", n);
	return raft_propose(raft, call, bytes, true, n, results);
}

static int entry_load(struct raft *raft, struct cell_call *call,
		      const struct topics_entry *entry)
{
	size_t first = 0, bytes = 0;

	for (size_t i = 0; i < entry->n_changes; i++) {
		const size_t size = entry->changes[i].n_expected + entry->changes[i].n_value;

		if (i > first && bytes + size > ENTRY_BYTES) {
			int r = changes_append(raft, call, entry->changes + first, i - first);

			if (r < 0)
				return r;
			first = i;
			bytes = 0;
		}
		bytes += size;
	}
	if (first == entry->n_changes)
		return 0;
	return changes_append(raft, call, entry->changes + first, entry->n_changes - first);
}

static int on_load(struct cell_call *call, void *userdata, struct topics_entry_source *in)
{
	const struct topics_entry *entry;
	const struct stream *self = userdata;
	int r = owner_check(call);

	while (r == 0 && (entry = topics_entry_recv(in)))
		r = entry_load(self->raft, call, entry);
	return r;
}

int backup_serve(struct stream *self, struct cell_call *call)
{
	static const struct topics_backup_handlers handlers = {
		.hold = on_hold,
		.save = on_save,
		.save_changes = on_save_changes,
		.save_store = on_save_store,
		.load = on_load,
	};

	return cell_serve(call, &topics_backup_service, &handlers, self);
}
