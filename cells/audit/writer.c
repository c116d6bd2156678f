/* Group commit: the entries that come during one commit share the next. */
#include "auditor.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>

#define GROUP_BYTES (4 << 20)
#define COMMIT_MS   5000

/* It has its own copies, since a caller may give up during the commit. */
struct group {
	struct auditor *auditor;
	unsigned refs;
	struct cell_arena arena;
	struct entry *entries;
	size_t n_entries, bytes;
	struct condition ended;
	struct cell_error error;
};

int entry_read(struct cell_call *call, struct cell_bytes bytes, struct entry *ret_entry,
	       struct trail_entry *ret_fields)
{
	const int err = message_decode(cell_arena(call), &trail_entry_type, bytes, ret_fields,
				       cell_error_slot(call));

	if (err)
		return err;
	if (!ret_fields->origin || !*ret_fields->action)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "an entry needs an origin and an action");
	*ret_entry = (struct entry){ .origin = ret_fields->origin,
				     .number = ret_fields->number,
				     .retention_s = ret_fields->retention_s,
				     .bytes = bytes };
	return 0;
}

static void group_unref(struct group *group)
{
	if (--group->refs)
		return;
	cell_arena_deinit(&group->arena);
	free(group);
}

static int group_commit(struct cell_call *call, void *userdata)
{
	const struct group *group = userdata;

	return store_append(cell_within_ms(call, COMMIT_MS), &group->auditor->signer,
			    group->entries, group->n_entries, &group->auditor->due);
}

static void commit_task(struct cell_call *call, void *userdata)
{
	struct auditor *auditor = userdata;
	struct group *group;

	while ((group = cell_steal(&auditor->gathering))) {
		const cell_time due = auditor->due;

		(void)trouble_note(auditor, call, &auditor->chain_trouble,
				   cell_call_apart(call, group_commit, group));
		group->error = auditor->chain_trouble;
		condition_wake(&group->ended);
		group_unref(group);
		if (auditor->due != due || auditor->chain_trouble.code)
			cell_event_set(&auditor->wake);
	}
	auditor->is_committing = false;
}

static int group_open(struct auditor *auditor, struct cell_call *call)
{
	if (!auditor->is_committing) {
		const int err = cell_spawn_task(call, commit_task, auditor);

		if (err)
			return err;
		auditor->is_committing = true;
	}
	auditor->gathering = malloc(sizeof *auditor->gathering);
	if (!auditor->gathering)
		return no_memory(cell_error_slot(call), "entries");
	*auditor->gathering = (struct group){ .auditor = auditor, .refs = 1 };
	cell_arena_init(&auditor->gathering->arena, 0);
	return 0;
}

static int group_add(struct group *group, struct cell_call *call, struct entry entry)
{
	if (group->bytes >= GROUP_BYTES)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "over %d bytes of entries wait for a commit", GROUP_BYTES);
	entry.bytes.at = arena_copy(&group->arena, entry.bytes.at, entry.bytes.len);
	if (!entry.bytes.at || !array_push(&group->arena, group->entries, group->n_entries))
		return no_memory(cell_error_slot(call), "entries");
	group->entries[group->n_entries - 1] = entry;
	group->bytes += entry.bytes.len + sizeof(struct audit_link);
	return 0;
}

int writer_append(struct auditor *auditor, struct cell_call *call,
		  const struct entry *entries, size_t n)
{
	int err = auditor->gathering ? 0 : group_open(auditor, call);
	struct group *group = auditor->gathering;

	for (size_t i = 0; !err && i < n; i++)
		err = group_add(group, call, entries[i]);
	if (err)
		return err;
	group->refs++;
	err = condition_wait(&group->ended, call);
	/* An outbox keeps trying after this status. */
	if (!err && group->error.code)
		err = cell_refuse(call, CELL_UNAVAILABLE, "%s", group->error.text);
	group_unref(group);
	return err;
}
