/*
 * A note has the key "jobs/PROGRAM/NAME/runs/NODE/ID", and the value
 * "STATE ENDED ATTEMPTS ERROR".
 */
#include "notes.h"

#include "gateway.cell.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <stdlib.h>

/* ---- keys ---- */

int note_encode(struct cell_call *call, const struct job *job, const struct note *note,
		struct kv_operation *ret_put)
{
	const char *key = cell_arena_printf(cell_arena(call), "jobs/%s/runs/%s/%s",
					    job->first_name, note->node, note->id);
	const char *value =
		cell_arena_printf(cell_arena(call), "%" PRIu32 " %" PRId64 " %" PRIu32 " %s",
				  note->state, note->ended, note->attempts, note->error);

	if (!key || !value)
		return no_memory(cell_error_slot(call), "a note");
	*ret_put = (struct kv_operation){ .action = KV_ACTION_PUT,
					  .n_key = strlen(key),
					  .key = (const uint8_t *)key,
					  .n_value = strlen(value),
					  .value = (const uint8_t *)value };
	return 0;
}

static int note_decode(struct cell_call *call, const struct kv_pair *pair, size_t n_prefix,
		       struct notes *notes)
{
	char *id = cell_arena_printf(cell_arena(call), "%.*s", (int)(pair->n_key - n_prefix),
				     (const char *)pair->key + n_prefix);
	char *rest = cell_arena_printf(cell_arena(call), "%.*s", (int)pair->n_value,
				       pair->n_value ? (const char *)pair->value : "");
	struct note note = { .revision = pair->modified };

	if (!id || !rest)
		return no_memory(cell_error_slot(call), "a note");
	note.node = strsep(&id, "/");
	note.id = id;
	note.state = (uint32_t)strtoul(rest, &rest, 10);
	note.ended = strtoll(rest, &rest, 10);
	note.attempts = (uint32_t)strtoul(rest, &rest, 10);
	if (!id || *rest != ' ')
		return cell_refuse(call, CELL_DATA_LOSS,
				   "the key %.*s of consensus is damaged; delete it",
				   (int)pair->n_key, (const char *)pair->key);
	note.error = rest + 1;
	return cell_append(call, notes->n, notes->items, note);
}

int notes_read(struct cell_call *call, const struct job *job, bool may_be_stale,
	       struct notes *ret_notes)
{
	const char *prefix =
		cell_arena_printf(cell_arena(call), "jobs/%s/runs/", job->first_name);
	struct kv_range_request request = { .key = (const uint8_t *)prefix, .prefix = true };
	struct kv_range_reply reply;
	int err;

	*ret_notes = (struct notes){ 0 };
	if (!prefix)
		return no_memory(cell_error_slot(call), "a key");
	request.n_key = strlen(prefix);
	err = kv_key_value_range(cell_within_ms(call, MESH_ASK_MS), &request, &reply);
	if (err == CELL_FAILED_PRECONDITION)
		return 0;
	request.stale = true;
	if (err && may_be_stale)
		err = kv_key_value_range(cell_within_ms(call, MESH_ASK_MS), &request, &reply);
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "asking for its runs on other nodes");
	if (reply.more)
		return cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"too many of its runs have failed; cancel some on each node");
	for (size_t i = 0; !err && i < reply.n_pairs; i++)
		err = note_decode(call, &reply.pairs[i], request.n_key, ret_notes);
	return err;
}

/* Put NEW in the place of OLD, unless that has changed. One of them may be NULL. */
static int note_replace(struct cell_call *call, const struct job *job, const struct note *old,
			const struct note *new)
{
	struct kv_operation changes[2];
	struct kv_comparison same = { .field = KV_FIELD_MODIFIED };
	struct kv_transaction swap = { .comparisons = &same, .then = changes };
	struct kv_outcome outcome;
	int err = note_encode(call, job, old ?: new, &changes[0]);

	if (err)
		return err;
	same.key = changes[0].key;
	same.n_key = changes[0].n_key;
	same.number = old ? old->revision : 0;
	swap.n_comparisons = 1;
	if (old && (!new || strcmp(old->node, new->node) != 0))
		changes[swap.n_then++] = (struct kv_operation){ .action = KV_ACTION_DELETE,
								.n_key = same.n_key,
								.key = same.key };
	if (new)
		err = note_encode(call, job, new, &changes[swap.n_then++]);
	if (err)
		return err;
	if (kv_key_value_commit(cell_within_ms(call, MESH_ASK_MS), &swap, &outcome) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "telling the other nodes of its runs");
	if (!outcome.held)
		return cell_refuse(call, CELL_ABORTED, "another node was first");
	return 0;
}

static const struct note *note_find(struct notes notes, const char *node, const char *id)
{
	for (size_t i = 0; i < notes.n; i++)
		if (strcmp(notes.items[i].node, node) == 0 &&
		    strcmp(notes.items[i].id, id) == 0)
			return &notes.items[i];
	return NULL;
}

/* ---- this node's notes ---- */

/* What this node's table says. */
struct local {
	struct notes wanted;
	/* Of the last run that has succeeded, if that makes failed ones good; or 0. */
	int64_t done_created, done_at;
};

static struct note note_of(const struct job *job, const struct run *run, uint32_t state)
{
	const bool has_failed = state == JOBS_STATE_FAILED;

	return (struct note){ .node = job->queue->all->node,
			      .id = run->id,
			      .state = state,
			      .ended = has_failed ? run->due : 0,
			      .attempts = run->attempts,
			      .error = has_failed ? run->error : "" };
}

static int wanted_add(struct cell_call *call, const struct job *job, uint32_t state,
		      uint64_t limit, enum reading how, struct local *local)
{
	struct runs runs = { 0 };
	int err = runs_read(call, job, state, limit, how, &runs);

	for (size_t i = 0; !err && i < runs.n; i++) {
		const struct note note = note_of(job, &runs.items[i], state);

		if (state != JOBS_STATE_FAILED || note.ended > local->done_at)
			err = cell_append(call, local->wanted.n, local->wanted.items, note);
	}
	return err;
}

static int local_read(struct cell_call *call, const struct job *job,
		      const struct job_policy *policy, struct local *local)
{
	const enum reading last = READ_BACKWARDS | READ_PAST;
	struct runs done;
	int err = wanted_add(call, job, JOBS_STATE_WAITING, NOTES_MAX, READ_HEADS, local)
			  ?: wanted_add(call, job, JOBS_STATE_RUNNING, 0, READ_HEADS, local);

	if (err)
		return err;
	if (policy->missed == MISSED_ALL)
		return wanted_add(call, job, JOBS_STATE_FAILED, NOTES_MAX, READ_HEADS, local);
	err = runs_read(call, job, JOBS_STATE_DONE, 1, last, &done);
	if (err)
		return err;
	if (done.n) {
		local->done_created = done.items->created;
		local->done_at = done.items->due;
	}
	return wanted_add(call, job, JOBS_STATE_FAILED, NOTES_MAX, last, local);
}

static int note_update(struct cell_call *call, struct job *job, const struct note *old,
		       const struct note *wanted)
{
	if (!old || old->ended != wanted->ended)
		return note_replace(call, job, old, wanted);
	if (old->state == JOBS_STATE_DONE && wanted->state == JOBS_STATE_FAILED) {
		job->made_good_at = old->ended;
		return 0;
	}
	if (old->state == wanted->state && old->attempts == wanted->attempts)
		return 0;
	return note_replace(call, job, old, wanted);
}

int note_announce(struct cell_call *call, struct job *job, const struct run *run)
{
	const struct note note = note_of(job, run, JOBS_STATE_WAITING);
	uint64_t n_waiting = 0;
	int err;

	if (!job->queue->all->has_cluster || !policy_is_schedule(&job->policy))
		return 0;
	err = runs_count(call, job, JOBS_STATE_WAITING, &n_waiting);
	if (!err && n_waiting <= NOTES_MAX)
		err = note_replace(call, job, NULL, &note);
	/* The run may have ended meanwhile. */
	job_wake(job, 0);
	if (!err || err == CELL_ABORTED)
		return 0;
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
			 "run '%s' is stored and will start, but only this node knows of it",
			 run->id);
}

/* The error of the run of NOTE, once its node is gone. */
static const char *loss_explain(const struct note *note)
{
	if (note->state == JOBS_STATE_WAITING)
		return "its node is gone; a retry starts it at once, and may repeat what it has done";
	if (note->state == JOBS_STATE_RUNNING)
		return "its node is gone, so a retry may repeat what it has done";
	return note->error;
}

/* NOTE names this node, which lacks the run. A person decides whether it may run again. */
static int run_restore(struct cell_call *call, struct job *job, const struct note *note)
{
	struct run run = { .job = job->stored,
			   .id = note->id,
			   .state = JOBS_STATE_FAILED,
			   .attempts = note->attempts,
			   .due = cell_time_now(),
			   .key = cell_jobs_key_new(call),
			   .node = "",
			   .created = cell_time_now(),
			   .waits_for = "" };

	if (!run.key)
		return cell_error(call)->code;
	run_set_error(&run, CELL_ABORTED, loss_explain(note));
	return cell_table_put(call, job->queue->tables.runs, &run);
}

static bool run_keeps_note(const struct job *job, const struct run *run)
{
	if (run->state != JOBS_STATE_FAILED)
		return !run_has_ended(run);
	return job->policy.missed == MISSED_ALL || job->policy.kind == KIND_GONE;
}

/* NOTE is ours, but was not among the wanted ones. */
static int note_retire(struct cell_call *call, struct job *job, const struct note *note)
{
	struct note current;
	struct run run;
	const int err = job_run_get(call, job, note->id, &run);

	if (err == CELL_NOT_FOUND && note->state != JOBS_STATE_DONE)
		return run_restore(call, job, note);
	if (err && err != CELL_NOT_FOUND)
		return err;
	if (err || !run_keeps_note(job, &run))
		return note_replace(call, job, note, NULL);
	current = note_of(job, &run, run.state);
	return note_update(call, job, note, &current);
}

/* ---- those of other nodes ---- */

/* A node that was never a member is of the mesh from which this one was restored. */
enum standing { NEVER_MEMBER, REMOVED, MEMBER };

static enum standing standing_of(const struct gateway_member_list *list, const char *node)
{
	enum standing standing = NEVER_MEMBER;

	for (size_t i = 0; i < list->n_members; i++) {
		if (strcmp(list->members[i].node, node) != 0)
			continue;
		if (!list->members[i].removed)
			return MEMBER;
		standing = REMOVED;
	}
	return standing;
}

static int members_read(struct cell_call *call, struct gateway_member_list *ret_list)
{
	if (gateway_list_members(cell_within_ms(call, MESH_ASK_MS), ret_list) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "asking the mesh");
	return 0;
}

/* Only one node gets NOTE. Its next dispatch restores the run. */
static int note_take(struct cell_call *call, struct job *job, const struct note *note,
		     struct note *ret_taken)
{
	struct note taken = *note;
	struct run twin;
	const int err = job_run_get(call, job, note->id, &twin);

	if (err && err != CELL_NOT_FOUND)
		return err;
	taken.node = job->queue->all->node;
	/* A person may have given the same id to runs on two nodes. */
	if (!err)
		taken.id = cell_jobs_key_new(call);
	if (!taken.id)
		return cell_error(call)->code;
	job_wake(job, 0);
	*ret_taken = taken;
	return note_replace(call, job, note, &taken);
}

/*
 * NOTE is from before a restore. The node that has got its run has a note of its own now.
 * CELL_NOT_FOUND: this is not that node.
 */
static int note_drop_restored(struct cell_call *call, const struct job *job,
			      const struct note *note)
{
	struct run run;
	const int err = job_run_get(call, job, note->id, &run);

	if (err)
		return err;
	/* A person may have given the same id to runs on two nodes. */
	if (run.state == JOBS_STATE_FAILED && note->ended && note->ended != run.due)
		return CELL_NOT_FOUND;
	return note_replace(call, job, note, NULL);
}

/* The id of a scheduled run is its time. */
static bool is_scheduled_before(const struct note *note, cell_time limit)
{
	cell_time due;

	return time_parse(&due, note->id) && due < limit;
}

/*
 * Sets *ORPHANED_ON to its node if NOTE is from before a restore, and this node lacks its
 * run. No node takes it by itself, since another one may still be restored with that run.
 */
static int note_check(struct cell_call *call, struct job *job, const struct note *note,
		      const struct local *local, const struct gateway_member_list *members,
		      const char **orphaned_on)
{
	const enum standing standing = standing_of(members, note->node);
	struct note made_good = *note;
	int err;

	if (strcmp(note->node, job->queue->all->node) == 0) {
		if (note_find(local->wanted, note->node, note->id))
			return 0;
		return note_retire(call, job, note);
	}
	if (note->state == JOBS_STATE_FAILED && note->ended < local->done_at) {
		made_good.state = JOBS_STATE_DONE;
		return note_replace(call, job, note, &made_good);
	}
	if (standing == MEMBER)
		return 0;
	if (note->state == JOBS_STATE_DONE)
		return note_replace(call, job, note, NULL);
	if (standing == REMOVED)
		return note_take(call, job, note, &(struct note){ 0 });
	err = note_drop_restored(call, job, note);
	if (err != CELL_NOT_FOUND)
		return err;
	if (is_scheduled_before(note, local->done_created))
		return note_replace(call, job, note, NULL);
	*orphaned_on = note->node;
	return 0;
}

int notes_read_others(struct cell_call *call, const struct job *job, bool may_be_stale,
		      struct notes *out)
{
	struct gateway_member_list members;
	struct notes notes = { 0 };
	int err = members_read(call, &members) ?: notes_read(call, job, may_be_stale, &notes);

	for (size_t i = 0; !err && i < notes.n; i++) {
		struct note note = notes.items[i];

		note.is_orphan = standing_of(&members, note.node) == NEVER_MEMBER;
		if (note.is_orphan)
			note.error = loss_explain(&note);
		if (note.is_orphan || note.state == JOBS_STATE_DONE)
			note.state = JOBS_STATE_FAILED;
		if (strcmp(note.node, job->queue->all->node) != 0)
			err = cell_append(call, out->n, out->items, note);
	}
	return err;
}

int notes_adopt(struct cell_call *call, struct job *job)
{
	struct gateway_member_list members;
	struct notes notes = { 0 };
	int err;

	if (!job->queue->all->has_gateway || !job->orphans.code)
		return 0;
	err = members_read(call, &members) ?: notes_read(call, job, false, &notes);
	for (size_t i = 0; !err && i < notes.n; i++) {
		const struct note *note = &notes.items[i];
		struct note taken;

		if (note->state == JOBS_STATE_DONE ||
		    standing_of(&members, note->node) != NEVER_MEMBER)
			continue;
		err = note_drop_restored(call, job, note);
		if (err == CELL_NOT_FOUND)
			err = note_take(call, job, note, &taken)
				      ?: note_retire(call, job, &taken);
	}
	return err;
}

static void orphans_report(struct job *job, const char *node)
{
	job->orphans.code = 0;
	if (node)
		(void)cell_fail(
			&job->orphans, CELL_DATA_LOSS,
			"%s had runs on %s that the restore lacks; see `cell jobs list --state failed %s`, then retry or cancel",
			job->name, node, job->name);
}

bool job_has_notes(const struct job *job)
{
	/* The cell's own queue has only schedules. */
	return policy_is_schedule(&job->policy) ||
	       (job->policy.kind == KIND_GONE && !*job->queue->program);
}

static bool has_server(const struct gateway_member_list *list)
{
	for (size_t i = 0; i < list->n_members; i++)
		if (list->members[i].server)
			return true;
	return false;
}

int notes_dispatch(struct cell_call *call, struct job *job, const struct job_policy *policy)
{
	struct jobs *all = job->queue->all;
	struct gateway_member_list members;
	struct local local = { 0 };
	const char *orphaned_on = NULL;
	struct notes notes;
	int err;

	if (!all->has_gateway || !job_has_notes(job))
		return 0;
	err = members_read(call, &members);
	if (err || (members.n_members <= 1 && !has_server(&members)))
		return err;
	if (policy_is_schedule(policy))
		err = local_read(call, job, policy, &local);
	if (err)
		return err;
	err = mesh_refresh(all, call) ?: notes_read(call, job, false, &notes);
	if (err)
		return err;
	/* No event tells that a note has changed, or that a cluster is founded. */
	if (notes.n || all->mesh_trouble.code)
		job_wake(job, cell_time_now() + MESH_POLL_US);
	/* The newest failed run comes last, so `made_good_at` is about that one. */
	for (size_t i = local.wanted.n; !err && all->has_cluster && i > 0; i--) {
		const struct note *wanted = &local.wanted.items[i - 1];

		if (note_find(local.wanted, all->node, wanted->id) == wanted)
			err = note_update(call, job, note_find(notes, all->node, wanted->id),
					  wanted);
	}
	for (size_t i = 0; !err && i < notes.n; i++)
		err = note_check(call, job, &notes.items[i], &local, &members, &orphaned_on);
	if (!err)
		orphans_report(job, orphaned_on);
	return err;
}
