/*
 * Each node keeps the times of its schedules. In a mesh, one key of consensus for each
 * schedule says up to when its times are taken. Its value is "COVERED DUE NODE", of the last
 * claim.
 */
#include "jobs.h"
#include "notes.h"

#include "gateway.cell.h"
#include "kv.cell.h"

#include <cell/extend.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/zone.h>
#include <cell/internal/kv_swap.h>
#include <stdio.h>
#include <stdlib.h>

/* A node may need this long to claim a time that has come. */
#define CLAIM_US (5 * CELL_TIME_SECOND)

static int others_count(const struct jobs *all, struct cell_call *call, size_t *ret_n)
{
	struct gateway_member_list list;
	int err;

	*ret_n = 0;
	if (!all->has_gateway)
		return 0;
	err = gateway_list_members(call, &list);
	if (err)
		return err;
	for (size_t i = 0; i < list.n_members; i++)
		if (!list.members[i].removed && strcmp(list.members[i].node, all->node) != 0)
			++*ret_n;
	return 0;
}

static int key_read(struct cell_call *call, const char *key, struct kv_range_reply *ret)
{
	const struct kv_range_request request = { .n_key = strlen(key),
						  .key = (const uint8_t *)key };

	return kv_key_value_range(cell_within_ms(call, MESH_ASK_MS), &request, ret);
}

int mesh_refresh(struct jobs *all, struct cell_call *call)
{
	struct kv_range_reply reply;
	size_t n = 0;
	int err = others_count(all, cell_within_ms(call, MESH_ASK_MS), &n);

	if (!err && n && !all->has_cluster)
		err = key_read(call, "jobs/", &reply);
	if (err && err != CELL_FAILED_PRECONDITION)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "asking the mesh");
	all->has_cluster = n && !err;
	all->mesh_trouble.code = 0;
	if (err)
		(void)cell_fail(
			&all->mesh_trouble, err,
			"without a consensus cluster, each node of the mesh starts its own "
			"runs of a schedule; run: cell deploy consensus --instances %d",
			n < 2 ? 1 : 3);
	return 0;
}

static void jobs_wake(struct jobs *all)
{
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			if (job_has_notes(job) || job->is_held)
				job_wake(job, 0);
}

static int on_list(struct cell_call *, struct membership *membership)
{
	jobs_wake(membership->userdata);
	return 0;
}

/* This node may have missed a release while the link was down. */
static int catch_up(struct cell_call *call, struct member *member)
{
	return on_list(call, member->membership);
}

int mesh_watch(struct jobs *all)
{
	static const struct membership_rules rules = { .cell = JOBS_CELL,
						       .member_size = sizeof(struct member),
						       .catch_up = catch_up,
						       .on_list = on_list };

	return membership_init(&all->membership, all->root, &rules, all)
		       ?: membership_start(&all->membership);
}

int mesh_erase(struct cell_call *call, struct jobs *all, const char *prefix)
{
	char key[sizeof "jobs/" + JOB_NAME_SIZE];
	struct kv_operation erase = { .action = KV_ACTION_DELETE,
				      .key = (const uint8_t *)key,
				      .prefix = true };
	const struct kv_transaction transaction = { .n_then = 1, .then = &erase };
	int err = mesh_refresh(all, call);

	if (err || (!all->has_cluster && !all->membership.is_server))
		return err;
	(void)snprintf(key, sizeof key, "jobs/%s", prefix);
	erase.n_key = strlen(key);
	err = kv_key_value_commit(cell_within_ms(call, MESH_ASK_MS), &transaction,
				  &(struct kv_outcome){ 0 });
	if (err && err != CELL_FAILED_PRECONDITION)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "deleting the keys %s", key);
	return 0;
}

/* ALSO, which may be NULL, is done in the same commit. */
static int key_swap(struct cell_call *call, const char *key, uint64_t modified,
		    const char *value, const struct kv_operation *also)
{
	const struct kv_swap swap = {
		.key = { .at = (const uint8_t *)key, .len = strlen(key) },
		.value = { .at = (const uint8_t *)value, .len = strlen(value) },
		.modified = modified,
		.also = also,
	};
	struct kv_outcome outcome;
	int err = kv_swap_commit(cell_within_ms(call, MESH_ASK_MS), swap, &outcome);

	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "claiming its time");
	if (!outcome.held)
		return cell_refuse(call, CELL_ABORTED, "another node was first");
	return 0;
}

static int64_t skew_age_us(const struct job *job)
{
	return (int64_t)(cell_now_ns() - job->skew_seen_ns) / 1000;
}

/*
 * A node has claimed the times up to COVERED, which is far ahead. Our own clock may be the
 * wrong one. So the claim holds as long as others follow it, as the schedule demands.
 */
static bool is_abandoned(struct job *job, int64_t covered, uint64_t revision)
{
	const int64_t period_us = policy_next(&job->policy, covered, zone_offset) - covered;

	if (job->skew_revision != revision) {
		job->skew_revision = revision;
		job->skew_seen_ns = cell_now_ns();
	}
	return skew_age_us(job) - CLAIM_US > period_us;
}

/* That node has started the times that came while it still claimed. Free only later ones. */
static int claim_shorten(struct cell_call *call, const struct job *job, const char *key,
			 struct firing *firing)
{
	const int64_t covered = cell_time_now() - skew_age_us(job);
	char value[128];

	(void)snprintf(value, sizeof value, "%" PRId64 " 0 %s", covered,
		       job->queue->all->node);
	*firing = (struct firing){ .next = policy_next(&job->policy, covered, zone_offset) };
	return key_swap(call, key, job->skew_revision, value, NULL);
}

static void skew_note(struct job *job, const char *node, int64_t covered)
{
	char time[TEXT_TIME_SIZE];

	(void)time_print(time, covered - covered % CELL_TIME_SECOND);
	(void)cell_fail(&job->skew, CELL_FAILED_PRECONDITION,
			"node %s has started %s at %s by its clock, which is ahead of this "
			"node's; set the clock that is wrong",
			node, job->name, time);
}

int mesh_claim(struct cell_call *call, struct job *job, int64_t due, struct firing *firing)
{
	char key[sizeof "jobs/" + JOB_NAME_SIZE], mine[128], stored[128] = "", *rest;
	struct jobs *all = job->queue->all;
	struct kv_range_reply reply;
	char node[sizeof stored] = "";
	char id[TEXT_TIME_SIZE];
	const struct note note = { .node = all->node,
				   .id = time_print(id, due),
				   .state = JOBS_STATE_WAITING,
				   .error = "" };
	struct kv_operation noting;
	int64_t covered, next;
	int err = mesh_refresh(all, call);

	if (err || !all->has_cluster) {
		job->skew.code = 0;
		return err;
	}
	err = note_encode(call, job, &note, &noting);
	if (err)
		return err;
	(void)snprintf(key, sizeof key, "jobs/%s", job->first_name);
	(void)snprintf(mine, sizeof mine, "%" PRId64 " %" PRId64 " %s", firing->covered, due,
		       all->node);
	err = key_read(call, key, &reply);
	job->skew.code = 0;
	all->has_cluster = err != CELL_FAILED_PRECONDITION;
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "claiming its time");
	if (reply.n_pairs)
		(void)snprintf(stored, sizeof stored, "%.*s", (int)reply.pairs->n_value,
			       (const char *)reply.pairs->value);
	covered = strtoll(stored, &rest, 10);
	/* We may have claimed it before a crash. */
	if (covered < due || !cell_time_is_valid(covered) ||
	    strcmp(rest, strchr(mine, ' ')) == 0)
		return key_swap(call, key, reply.n_pairs ? reply.pairs->modified : 0, mine,
				&noting);
	next = policy_next(&job->policy, covered, zone_offset);
	if (!policy_is_ahead(&job->policy, next, cell_time_now(), zone_offset)) {
		*firing = (struct firing){ .next = next };
		return 0;
	}
	(void)sscanf(rest, "%*s %127s", node);
	if (strcmp(node, all->node) == 0)
		return key_swap(call, key, reply.pairs->modified, mine, &noting);
	if (is_abandoned(job, covered, reply.pairs->modified))
		return claim_shorten(call, job, key, firing);
	skew_note(job, node, covered);
	return 0;
}

/* ---- holds ---- */

/* The value of the key of a hold. It is empty while the job is held. */
#define RELEASED      "released"
#define HOLD_KEY_SIZE (sizeof "jobs//hold" + JOB_NAME_SIZE)

static const char *hold_key(const struct job *job, char out[static HOLD_KEY_SIZE])
{
	(void)snprintf(out, HOLD_KEY_SIZE, "jobs/%s/hold", job->first_name);
	return out;
}

int mesh_hold_write(struct cell_call *call, const struct job *job, bool is_held)
{
	char key[HOLD_KEY_SIZE];
	const struct kv_operation change = { .action = KV_ACTION_PUT,
					     .n_key = strlen(hold_key(job, key)),
					     .key = (const uint8_t *)key,
					     .n_value = is_held ? 0 : strlen(RELEASED),
					     .value = (const uint8_t *)RELEASED };
	const struct kv_transaction transaction = { .n_then = 1, .then = &change };

	if (kv_key_value_commit(cell_within_ms(call, MESH_ASK_MS), &transaction,
				&(struct kv_outcome){ 0 }) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "telling the servers");
	return 0;
}

int mesh_hold_read(struct cell_call *call, const struct job *job, bool is_stale,
		   struct mesh_hold *ret_hold)
{
	char key[HOLD_KEY_SIZE];
	const struct kv_range_request request = { .n_key = strlen(hold_key(job, key)),
						  .key = (const uint8_t *)key,
						  .stale = is_stale };
	struct kv_range_reply reply;
	const int err =
		kv_key_value_range(cell_within_ms(call, MESH_ASK_MS), &request, &reply);

	if (err == CELL_FAILED_PRECONDITION)
		return err;
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "asking the servers whether it is held");
	*ret_hold = (struct mesh_hold){ 0 };
	if (reply.n_pairs)
		*ret_hold = (struct mesh_hold){ .is_held = !reply.pairs->n_value,
						.revision = reply.pairs->modified };
	return 0;
}
