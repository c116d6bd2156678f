#include "agree.h"

#include <assert.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "key.h"
#include "txn.h"

/* Nobody keeps a lease. New transactions get it at first, while the next one is asked for. */
#define LEASE_RENEW_MS 10000
#define LEASE_USE_MS   20000
#define LEASE_MS       120000
static_assert(LEASE_MS > LEASE_USE_MS + DECIDE_TIMEOUT_MAX_MS + DECIDE_KEEP_MS,
	      "a repeated Commit finds its key");

/* A node without a majority refuses a write within a second. */
#define GRANT_TIMEOUT_MS 800
#define TIMEOUT_MS       2000
#define RETRY_MS         50
/* Requests under way at once; consensus syncs them together. */
#define BATCH_MAX 64

struct job {
	struct list link;
	uint8_t id[DECIDE_ID_BYTES];
	uint64_t lease;
	bool has_ended; /* the lease */
};

struct sending {
	struct job *job;
	struct key_change change;
	struct kv_key_value_commit_future future;
};

static int unavailable(struct cell_call *call)
{
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
			 "txn cannot use the consensus cluster");
}

/* ---- Proposals and releases ---- */

static void queue_init(struct agree_queue *queue, struct txn *txn)
{
	queue->txn = txn;
	list_init(&queue->jobs);
}

void agree_init(struct agree *agree, struct txn *txn)
{
	queue_init(&agree->proposals, txn);
	queue_init(&agree->releases, txn);
}

void agree_deinit(struct agree *agree)
{
	struct job *job;

	list_move_all(&agree->proposals.jobs, &agree->releases.jobs);
	while ((job = list_first(&agree->proposals.jobs, struct job, link))) {
		list_unlink(&job->link);
		free(job);
	}
}

void agree_add(struct agree *agree, const struct decide_effect *effect)
{
	struct job *job = calloc(1, sizeof *job);

	/* The log has the transaction, so the next instance goes on with it. */
	if (!job) {
		cell_log(CELL_LOG_ERR, "agree", "no_memory", "reason=\"a key to change\"");
		_exit(1);
	}
	memcpy(job->id, effect->id, sizeof job->id);
	job->lease = effect->lease;
	list_append(effect->kind == DECIDE_PROPOSE ? &agree->proposals.jobs
						   : &agree->releases.jobs,
		    &job->link);
}

static bool is_proposals(const struct agree_queue *queue)
{
	return queue == &queue->txn->agree.proposals;
}

static void send_start(struct agree_queue *queue, struct cell_call *call, struct sending *it)
{
	struct decide_view view;

	if (is_proposals(queue)) {
		cell_assert(decide_find(queue->txn->decide, it->job->id, &view));
		key_commit(&it->change, &view);
	} else {
		key_release(&it->change, it->job->id, it->job->lease, it->job->has_ended);
	}
	it->future = kv_key_value_commit_start(call, &it->change.request);
}

/* Returns 0, or why consensus has not answered: then the job is queued again. */
static int send_wait(struct agree_queue *queue, struct sending *it)
{
	struct agree *agree = &queue->txn->agree;
	struct decide_event event = { .kind = DECIDE_RELEASED, .id = it->job->id };
	struct kv_outcome outcome;
	int r = kv_key_value_commit_wait(&it->future, &outcome);

	if (r == CELL_NOT_FOUND) {
		it->job->has_ended = true;
		if (agree->lease == it->job->lease)
			agree->lease = 0;
	}
	if (r < 0 && !(r == CELL_NOT_FOUND && is_proposals(queue))) {
		list_append(&queue->jobs, &it->job->link);
		return r == CELL_NOT_FOUND ? 0 : r;
	}
	if (is_proposals(queue)) {
		event.kind = DECIDE_PROPOSED;
		event.is_commit = r == 0 && key_says_commit(&it->change, &outcome);
	}
	(void)txn_step(queue->txn, NULL, &event);
	free(it->job);
	return 0;
}

static int send_batch(struct agree_queue *queue, struct cell_call *call)
{
	struct cell_call *soon = cell_within_ms(call, TIMEOUT_MS);
	struct sending *batch[BATCH_MAX];
	size_t n = 0;
	int r = 0;

	while (n < BATCH_MAX && !list_is_empty(&queue->jobs) &&
	       (batch[n] = cell_arena_alloc(cell_arena(call), sizeof **batch))) {
		batch[n]->job = list_first(&queue->jobs, struct job, link);
		list_unlink(&batch[n]->job->link);
		send_start(queue, soon, batch[n++]);
	}
	for (size_t i = 0; i < n; i++) {
		int each = send_wait(queue, batch[i]);

		r = each ? each : r;
	}
	return n ? r : cell_refuse(call, -ENOMEM, "no memory for a request to consensus");
}

static void send_task(struct cell_call *call, void *userdata)
{
	struct agree_queue *queue = userdata;
	struct agree *agree = &queue->txn->agree;
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	while (!list_is_empty(&queue->jobs) && !cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		int r = send_batch(queue, call);

		if (r < 0 && !agree->is_failing)
			cell_log(CELL_LOG_WARN, "agree", "consensus_failed",
				 "status=%s reason=\"%s\"", cell_status_name(r),
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
		agree->is_failing = r < 0;
		cell_rewind(call, mark);
		if (r < 0)
			(void)cell_sleep_ms(call, RETRY_MS);
	}
	queue->is_running = false;
}

static void queue_run(struct agree_queue *queue)
{
	if (queue->is_running || list_is_empty(&queue->jobs))
		return;
	queue->is_running = true;
	if (cell_spawn_task(queue->txn->call, send_task, queue) < 0)
		queue->is_running = false;
}

void agree_run(struct agree *agree)
{
	queue_run(&agree->proposals);
	queue_run(&agree->releases);
}

/* ---- Commits of nodes that are lost ---- */

static void adopt(struct txn *txn, const struct key_orphan *orphan)
{
	const struct decide_event event = { .kind = DECIDE_RECOVER,
					    .id = orphan->id,
					    .owner = "celldb",
					    .n_participants = orphan->n_participants,
					    .participants = orphan->participants,
					    .lease = orphan->lease };

	(void)txn_step(txn, NULL, &event);
}

/* The clock only saves work: it is safe to finish a commit whose coordinator lives. */
static void sweep_task(struct cell_call *call, void *userdata)
{
	struct txn *txn = userdata;
	struct key_orphan *orphan = cell_arena_alloc(cell_arena(call), sizeof *orphan);
	char end[KEY_SIZE];
	const struct kv_range_request request = {
		.n_key = strlen(KEY_DECISIONS),
		.key = (const uint8_t *)KEY_DECISIONS,
		.n_end = key_end(end, (clock_ms(CLOCK_REALTIME) - LEASE_MS) / 1000),
		.end = (const uint8_t *)end,
	};
	struct kv_range_reply reply;

	if (orphan &&
	    kv_key_value_range(cell_within_ms(call, TIMEOUT_MS), &request, &reply) == 0)
		for (size_t i = 0; i < reply.n_pairs; i++)
			if (key_read_orphan(&reply.pairs[i], orphan))
				adopt(txn, orphan);
	txn->agree.is_sweeping = false;
}

/* ---- For handlers ---- */

/* Each try names a new lease: a late copy of a request must not bring an ended one back. */
static int grant(struct cell_call *caller, uint64_t *ret_lease)
{
	struct cell_call *call = cell_within_ms(caller, GRANT_TIMEOUT_MS);

	for (;;) {
		const struct kv_grant_request request = {
			.ttl_ms = LEASE_MS,
			.lease = key_lease(clock_ms(CLOCK_REALTIME) / 1000,
					   randombytes_random()),
		};
		int r = kv_key_value_grant(call, &request, &(struct kv_lease){ 0 });

		if (r == 0) {
			*ret_lease = request.lease;
			return 0;
		}
		if (cell_call_left_ns(call) / 1000000 < 2 * RETRY_MS ||
		    cell_sleep_ms(call, RETRY_MS) < 0)
			return unavailable(caller);
	}
}

static bool is_younger(const struct agree *agree, uint64_t age_ms)
{
	return agree->lease && clock_ms(CLOCK_MONOTONIC) - agree->granted_ms < age_ms;
}

int agree_lease(struct txn *txn, struct cell_call *call, uint64_t *ret_lease)
{
	struct agree *agree = &txn->agree;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	int r;

	if (is_younger(agree, agree->is_granting ? LEASE_USE_MS : LEASE_RENEW_MS)) {
		*ret_lease = agree->lease;
		return 0;
	}
	agree->is_granting = true;
	r = grant(call, ret_lease);
	agree->is_granting = false;
	if (r < 0)
		return r;
	agree->lease = *ret_lease;
	agree->granted_ms = now_ms;
	if (!agree->is_sweeping)
		agree->is_sweeping = cell_spawn_task(txn->call, sweep_task, txn) == 0;
	return 0;
}

int agree_resolve(struct cell_call *call, const uint8_t *id, uint64_t lease,
		  bool *ret_is_commit)
{
	struct key_change change;
	struct kv_outcome outcome;
	int r;

	key_abort(&change, id, lease);
	r = kv_key_value_commit(cell_within_ms(call, TIMEOUT_MS), &change.request, &outcome);
	if (r < 0 && r != CELL_NOT_FOUND)
		return unavailable(call);
	*ret_is_commit = r == 0 && key_says_commit(&change, &outcome);
	return 0;
}
