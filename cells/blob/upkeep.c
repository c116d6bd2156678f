/* Decides when to repair, collect and verify. Without a program, the cell never wakes. */
#include "collect.h"
#include "disk.h"
#include "release.h"
#include "repair.h"
#include "s3/s3.h"

#include "core.cell.h"

#include <cell/internal/backoff.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define ROUND_MS       (3600 * 1000)
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS   (60 * 1000)
/* News comes in bursts. */
#define SETTLE_MS 200
/* A server that only restarts is back by then, with its copies. */
#define ABSENCE_NS (UINT64_C(60) * 1000000000)
#define VERIFY_S   (7 * 24 * 3600)

/* ---- verifying: it may take hours, so repairs do not wait for it ---- */

static void verify_if_due(struct cell_call *call, void *userdata)
{
	struct blob *blob = userdata;
	char path[PATH_MAX], why[CELL_ERROR_TEXT_MAX + 8];
	struct stat stamp;

	(void)snprintf(path, sizeof path, "%s/verified", blob->state);
	if (blob->is_verifying ||
	    (stat(path, &stamp) == 0 && llabs(time(NULL) - stamp.st_mtime) < VERIFY_S))
		return;
	blob->is_verifying = true;
	cell_idle_begin(call);
	if (disk_verify(blob, call) == 0)
		(void)path_put(path, "", 0, 0600, 0);
	else if (!cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "disk", "verify_failed", "reason=\"%s\"",
			 cell_log_quote(why, sizeof why, cell_error(call)->text));
	cell_idle_end(call);
	blob->is_verifying = false;
}

/* ---- rounds ---- */

/* Copying may take hours, as after a restore. Health shows the count meanwhile. */
static int count_and_repair(struct blob *blob, struct cell_call *call,
			    const struct peers *peers)
{
	const int err = repair(blob, call, peers, true, &(struct blob_repaired){ 0 });

	if (blob->absence.code && cell_now_ns() - blob->absent_since_ns < ABSENCE_NS)
		return err;
	/* A table that cannot be read must not hold up the others. */
	if (!err && !repair_is_needed(blob))
		return 0;
	return repair(blob, call, peers, false, &(struct blob_repaired){ 0 });
}

static int round_run(struct blob *blob, struct cell_call *call)
{
	struct blob_collected collected = { 0 };
	struct cell_error failure = { 0 };
	struct peers peers;
	int err = peers_greet(blob, call, &peers);

	if (err)
		return err;
	undeclared_find(blob, call);
	if (count_and_repair(blob, call, &peers) < 0 ||
	    buckets_compare(blob, call, &peers) < 0)
		failure = *cell_error(call);
	(void)cell_spawn_task(blob->root, verify_if_due, blob);
	(void)s3_health_check(blob, call);
	err = collect(blob, call, COLLECT_DUE, &collected);
	if (failure.code)
		return cell_refuse(call, failure.code, "%s", failure.text);
	/* A backup or an absent server only puts the collection off. */
	if (err == CELL_ABORTED || (err == CELL_UNAVAILABLE && blob->absence.code))
		return 0;
	return err;
}

static bool needs_retry(const struct blob *blob)
{
	return blob->trouble.code || blob->s3_trouble.code || blob->absence.code ||
	       (blob->has_peers && blob->n_single);
}

static int work_await(struct blob *blob, struct cell_call *call)
{
	while (!programs_have(blob, NULL) && !blob->s3_trouble.code &&
	       !cell_call_is_cancelled(call)) {
		blob->trouble = blob->undeclared = (struct cell_error){ 0 };
		blob->n_objects = blob->n_single = blob->n_lost = 0;
		(void)cell_event_wait(call, &blob->has_work);
	}
	return cell_sleep_ms(call, SETTLE_MS);
}

void upkeep_wake_all(struct blob *blob)
{
	blob->may_lack_copies = true;
	cell_event_set(&blob->has_work);
}

static void rounds_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct blob *blob = userdata;
	uint64_t retry_ms = 0;

	cell_idle_begin(call);
	while (work_await(blob, call) == 0) {
		blob->has_work.has_happened = false;
		if (round_run(blob, call) < 0)
			blob->trouble = *cell_error(call);
		else
			blob->trouble.code = 0;
		cell_rewind(call, mark);
		retry_ms = needs_retry(blob)
				   ? backoff_next(retry_ms, RETRY_FIRST_MS, RETRY_MAX_MS)
				   : 0;
		if (cell_event_wait(cell_within_ms(call, retry_ms ?: ROUND_MS),
				    &blob->has_work) == 0)
			retry_ms = 0;
	}
	cell_idle_end(call);
}

/* ---- news of the mesh ---- */

/* The state may have been lost. Then the other servers know the programs. */
static int catch_up(struct cell_call *call, struct member *member)
{
	struct blob *blob = member->membership->userdata;

	/* With a program, the rounds greet all. */
	if (!member->is_listed || blob->n_programs)
		return 0;
	return peer_greet(blob, call, member->name, true);
}

static void on_change(struct member *member, enum member_change change)
{
	struct blob *blob = member->membership->userdata;

	/* Each greeting of an absent server brings one more such notice. */
	if (change == MEMBER_DOWN && blob->absence.code)
		return;
	if (change == MEMBER_UP && !blob->absence.code)
		return;
	cell_event_set(&blob->has_work);
}

const struct membership_rules blob_membership_rules = {
	.cell = BLOB_CELL,
	.has_replicas = true,
	.member_size = sizeof(struct member),
	.catch_up = catch_up,
	.on_change = on_change,
};

static void on_instance(void *userdata, const struct core_instance_info *info,
			const char *cell)
{
	struct blob *blob = userdata;

	membership_on_instance(blob->membership, info, cell);
	if (info && info->state == CORE_INSTANCE_STATE_READY)
		release_note_ready(blob, info);
}

int upkeep_start(struct blob *blob, struct cell_call *call)
{
	struct core_replicas replicas;
	int err = core_get_replicas(call, &replicas);

	if (err)
		return err;
	for (size_t i = 0; i < replicas.n_nodes; i++)
		if (strcmp(replicas.nodes[i], blob->node) != 0)
			blob->awaits_count = programs_have(blob, NULL);
	blob->may_lack_copies = true;
	err = membership_start(blob->membership);
	if (err)
		return err;
	cell_on_instance(call, on_instance, blob);
	err = core_watch(call, &(struct core_watch_request){ .cell = "" });
	if (err)
		return err;
	return cell_spawn_task(call, rounds_run, blob);
}
