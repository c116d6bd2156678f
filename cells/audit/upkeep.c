/* The work between calls: the spool, expiry, and the health. */
#include "auditor.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>

#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   3000
/* A node knows when its own entries expire. It looks so often for those of a lost one. */
#define LOOK_US (86400 * CELL_TIME_SECOND)

int trouble_note(struct auditor *auditor, struct cell_call *call, struct cell_error *trouble,
		 int err)
{
	struct cell_error health = auditor->damage;

	*trouble = *cell_error(call);
	trouble->code = err;
	if (auditor->spool_trouble.code)
		(void)cell_fail(&health, CELL_UNAVAILABLE, "audited calls fail: %s",
				auditor->spool_trouble.text);
	else if (auditor->chain_trouble.code || auditor->upkeep_trouble.code)
		(void)cell_fail(
			&health, CELL_UNAVAILABLE,
			"audit entries cannot enter the chain: %.150s; see `cell health celldb`",
			auditor->chain_trouble.code ? auditor->chain_trouble.text
						    : auditor->upkeep_trouble.text);
	else if (auditor->copy_trouble.code && !auditor->is_started)
		health = auditor->copy_trouble;
	cell_set_health(call, health.text);
	return err;
}

static int upkeep_run(struct cell_call *call, void *userdata)
{
	struct auditor *auditor = userdata;
	const cell_time now = cell_time_now();
	int err = spool_drain(auditor, call);

	if (err)
		return err;
	if (auditor->due <= now || auditor->chain_trouble.code) {
		auditor->due = now + LOOK_US;
		err = store_expire(call, &auditor->due);
		if (err) {
			auditor->due = 0;
			return err;
		}
		/* The tables answer again, and the writer that failed may never come back. */
		auditor->chain_trouble.code = 0;
	}
	return 0;
}

static void upkeep_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct auditor *auditor = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms) == 0) {
		const int err = trouble_note(auditor, call, &auditor->upkeep_trouble,
					     cell_call_apart(call, upkeep_run, auditor));
		const cell_time left = auditor->due - cell_time_now();

		pause_ms = err ? backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS) : 0;
		/* Entries that expire within a second share a commit. */
		if (!err && left > 0)
			(void)cell_event_wait(cell_within_ms(call,
							     (uint64_t)left / 1000 + 1000),
					      &auditor->wake);
		if (!err && auditor->chain_trouble.code)
			pause_ms = PAUSE_MAX_MS;
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

static const char *state_path(char path[static PATH_MAX], const char *name)
{
	(void)snprintf(path, PATH_MAX, "%s/%s", cell_state_folder(), name);
	return path;
}

static int key_load(struct identity *identity, struct cell_call *call)
{
	char path[PATH_MAX], hex[CHAIN_KEY_DIGITS + 1];
	const int err = identity_load(identity, state_path(path, "signing-key"),
				      cell_error_slot(call));
	const char *key =
		sodium_bin2hex(hex, sizeof hex, identity->key, sizeof identity->key);

	return err ?: signers_add(call, &key, 1);
}

int upkeep_start(struct auditor *auditor, struct cell_call *call)
{
	char path[PATH_MAX];
	int err;

	if (auditor->is_started)
		return 0;
	err = key_load(&auditor->signer.identity, call);
	if (!err && !path_exists(state_path(path, CELL_DEPLOYED_FILE)))
		err = path_write(path, "", 0, cell_error_slot(call));
	/* An outbox keeps trying after this status. */
	if (trouble_note(auditor, call, &auditor->spool_trouble, err) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "starting the trail");
	err = cell_spawn_task(call, upkeep_task, auditor);
	if (err)
		return err;
	auditor->is_started = true;
	membership_wake(&auditor->membership);
	return 0;
}

int upkeep_resume(struct auditor *auditor)
{
	struct membership *membership = &auditor->membership;
	char path[PATH_MAX];
	int err = membership_init(membership, auditor->root, &copies_rules, auditor);

	if (err)
		return err;
	(void)snprintf(auditor->signer.node, sizeof auditor->signer.node, "%s",
		       membership->node);
	if (path_exists(state_path(path, CELL_DEPLOYED_FILE)))
		err = upkeep_start(auditor, auditor->root);
	return err ?: membership_start(membership);
}
