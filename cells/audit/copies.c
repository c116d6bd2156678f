/*
 * Until the trail starts, each server gets a copy of the files that wait. So a deploy
 * outlives its node, and yet starts no database. The chain later takes each entry once.
 *
 * From then on, each server is told to start the trail, since its commands write entries,
 * too.
 */
#include "auditor.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>

#define COPY_MS 10000
#define SYNC_MS 3000

/* ---- before the trail ---- */

/* A file that is damaged or gone must not hold up the others. */
static int file_send(struct cell_call *call, const char *node, const char *name)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct audit_file file = { .name = name };
	char path[PATH_MAX], *bytes;
	int err = 0;

	(void)snprintf(path, sizeof path, "%s/%s", cell_state_folder(), name);
	if (path_read(path, SPOOL_FILE_BYTES, cell_arena(call), &bytes, &file.n_batch,
		      NULL) == 0) {
		file.batch = (const uint8_t *)bytes;
		err = audit_keep(member_call(call, AUDIT_CELL, node, COPY_MS), &file);
	}
	cell_rewind(call, mark);
	return err;
}

/* Fails if NODE may lack an entry. */
static int server_supply(struct auditor *auditor, struct cell_call *call, const char *node)
{
	struct audit_files own, theirs;
	size_t k = 0;
	int err = spool_list(call, &own.names, &own.n_names);

	if (err)
		return err;
	err = audit_list_files(member_call(call, AUDIT_CELL, node, COPY_MS), &theirs);
	if (err)
		return own.n_names ? err : 0;
	if (theirs.is_started)
		return upkeep_start(auditor, call);
	for (size_t i = 0; !err && i < own.n_names; i++) {
		while (k < theirs.n_names && strcmp(theirs.names[k], own.names[i]) < 0)
			k++;
		if (k == theirs.n_names || strcmp(theirs.names[k], own.names[i]) != 0)
			err = file_send(call, node, own.names[i]);
	}
	return err;
}

/* ---- once it has started ---- */

static int server_sync(struct cell_call *call, const char *node)
{
	struct audit_sync_request request = { 0 };
	struct audit_synced answer;
	int err = signers_list(call, &request.keys, &request.n_keys);

	if (err)
		return err;
	err = audit_sync(member_call(call, AUDIT_CELL, node, SYNC_MS), &request, &answer)
		      ?: signers_add(call, answer.keys, answer.n_keys);
	if (err || !answer.n_delays)
		return err;
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", answer.delays->reason);
}

int delay_add(struct audit_synced *synced, struct cell_call *call, const char *node)
{
	const struct audit_delay delay = {
		.node = node,
		.reason = cell_arena_strdup(cell_arena(call), cell_error(call)->text),
	};

	return cell_append(call, synced->n_delays, synced->delays, delay);
}

int servers_sync(struct auditor *auditor, struct cell_call *call, struct audit_synced *synced)
{
	const struct member *member;
	int err = membership_update(call, &auditor->membership);

	list_walk(member, &auditor->membership.members, struct member, node)
		if (!err && member->is_listed && server_sync(call, member->name) < 0)
			err = delay_add(synced, call, member->name);
	return err;
}

/* ---- catching up ---- */

static int catch_up(struct cell_call *call, struct member *member)
{
	struct auditor *auditor = member->membership->userdata;

	if (!member->is_listed)
		return 0;
	if (auditor->is_started)
		return server_sync(call, member->name);
	return server_supply(auditor, call, member->name);
}

static void on_try(struct cell_call *call, struct membership *membership)
{
	const struct member *behind = membership_find_behind(membership);
	struct auditor *auditor = membership->userdata;
	int err = 0;

	if (behind)
		err = cell_refuse(
			call, CELL_UNAVAILABLE,
			"waiting audit entries are not copied to %s; bring it back, or remove it from the mesh: %s",
			behind->name, behind->error.text);
	(void)trouble_note(auditor, call, &auditor->copy_trouble, err);
}

const struct membership_rules copies_rules = {
	.cell = AUDIT_CELL,
	.member_size = sizeof(struct member),
	.catch_up = catch_up,
	.on_try = on_try,
};
