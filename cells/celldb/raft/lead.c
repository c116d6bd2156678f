/*
 * The copy that writes. Its engine runs each transaction as any other does, but does not
 * commit it before the log has its changes. So readers never see what a majority lacks. One
 * transaction is on its way at a time, with all the jobs that have waited for it.
 */
#include "inside.h"

#include "../engine/shared_key.h"
#include "burst.h"
#include "fork.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/frame.h>
#include <cell/internal/memory.h>
#include <string.h>
#include <sys/param.h>

/* Between two tries to take the lead. */
#define AGAIN_MS 20
/* The store needs some times the bytes of its changes: pages are seldom full. */
#define ROOM_FACTOR 4
#define ROOM_BYTES  ((uint64_t)1 << 20)
/* The disk is asked for its room once for so many bytes of changes. */
#define ROOM_ASK_BYTES ((size_t)128 << 10)
/* A transaction of so many parts gets a line in the log, since other writers notice it. */
#define LARGE_PARTS 256

static_assert(BURST_PART_BYTES + 1024 <= FRAME_BODY_MAX,
	      "a part and its heads fit one frame");

static struct replica *replica_of(struct engine_log *log)
{
	return cell_container_of(log, struct replica, writer.log);
}

/* From either thread. A newer lead stays. */
static void lead_lose(struct replica *replica)
{
	uint64_t lead = replica->writer.lead;

	(void)atomic_compare_exchange_strong(&replica->lead, &lead, 0);
}

/* ---- on the loop: a transaction becomes entries ---- */

/* An entry with LEN bytes of the changes from OFFSET on, behind PREVIOUS. It lives in CALL.
 */
static int proposal_make(struct replica *replica, struct cell_call *call, size_t offset,
			 size_t len, uint64_t previous, struct logs_proposal *ret)
{
	const struct writer *writer = &replica->writer;
	struct entry entry = { .after = { writer->origin, writer->position.index },
			       .has_hashes = writer->has_hashes,
			       .has_pieces = writer->has_pieces };
	uint8_t *data;

	if (atomic_load(&replica->lead) != writer->lead)
		return cell_refuse(call, CELL_ABORTED, "this node leads no more");
	data = cell_arena_alloc(cell_arena(call), ENTRY_HEAD_BYTES + len);
	if (!data)
		return no_memory(cell_error_slot(call), "an entry");
	if (offset == 0)
		entry.flags |= ENTRY_FIRST;
	if (offset + len == writer->changes.len)
		entry.flags |= ENTRY_LAST;
	entry_head_encode(&entry, data);
	memcpy(data + ENTRY_HEAD_BYTES, writer->changes.at + offset, len);
	*ret = (struct logs_proposal){ replica->follower.log.log, replica->lead_term,
				       previous, ENTRY_HEAD_BYTES + len, data };
	replica->sent = previous + 1;
	return 0;
}

static int whole_send(struct replica *replica, struct cell_call *call)
{
	struct logs_proposal proposal;
	struct logs_position position;
	int r = proposal_make(replica, call, 0, replica->writer.changes.len,
			      replica->writer.last, &proposal);

	if (r == 0)
		r = logs_append(call, &proposal, &position);
	if (r == 0)
		replica->writer.last = position.index;
	return r;
}

/* Each part names the one before it. So the log takes none behind one that it lacks. */
static int burst_send(struct replica *replica, struct cell_call *call, size_t first, size_t n)
{
	struct logs_append_future futures[BURST_PARTS_MAX];
	struct writer *writer = &replica->writer;
	struct cell_error failure = { .code = 0 };
	size_t n_started = 0;

	while (!failure.code && n_started < n) {
		const size_t offset = (first + n_started) * BURST_PART_BYTES;
		const size_t len = MIN(writer->changes.len - offset, BURST_PART_BYTES);
		struct logs_proposal proposal;

		if (proposal_make(replica, call, offset, len, writer->last + n_started,
				  &proposal) < 0)
			failure = *cell_error(call);
		else
			futures[n_started++] = logs_append_start(call, &proposal);
	}
	/* Wait for all of them, since the caller frees their memory. */
	for (size_t i = 0; i < n_started; i++) {
		struct logs_position position;
		const int r = logs_append_wait(&futures[i], &position);

		if (r == 0)
			writer->last = position.index;
		else if (!failure.code)
			(void)cell_fail(&failure, r, "%s", cell_error(call)->text);
	}
	if (failure.code)
		*cell_error_slot(call) = failure;
	return failure.code;
}

static int parts_send(struct replica *replica, struct cell_call *call)
{
	const size_t n_parts = howmany(replica->writer.changes.len, BURST_PART_BYTES);
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);
	unsigned burst = BURST_PARTS_MIN, n_bursts = 0;

	for (size_t i = 0; i < n_parts; n_bursts++) {
		const uint64_t sent_ms = clock_ms(CLOCK_MONOTONIC);
		const size_t n = MIN(burst, n_parts - i);
		const int r = burst_send(replica, call, i, n);

		cell_rewind(call, mark);
		if (r < 0) {
			replica->has_lost_burst = true;
			return r;
		}
		i += n;
		if (!replica->has_lost_burst)
			burst = burst_next(burst, clock_ms(CLOCK_MONOTONIC) - sent_ms);
	}
	replica->has_lost_burst = false;
	if (n_parts >= LARGE_PARTS)
		cell_log(CELL_LOG_INFO, "raft", "large_commit",
			 "database=%s parts=%zu round_trips=%u took_ms=%" PRIu64,
			 replica->name, n_parts, n_bursts,
			 clock_ms(CLOCK_MONOTONIC) - began_ms);
	return 0;
}

/* The writer waits meanwhile. After an error the log may have the transaction or not. */
static int transaction_send(struct cell_call *call, void *userdata)
{
	struct replica *replica = userdata;
	const uint64_t number = ++replica->n_appends;
	const struct cell_arena_mark mark = cell_mark(call);
	int r;

	if (replica->writer.changes.len > ENTRY_PART_BYTES)
		r = parts_send(replica, call);
	else
		r = whole_send(replica, call);
	cell_rewind(call, mark);
	if (r == 0) {
		replica->confirmed = number;
		return 0;
	}
	lead_lose(replica);
	condition_wake(&replica->news);
	lead_take(replica);
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "the log of '%s'",
			 replica->name);
}

/* A handler whose client gives up must not end the lead. */
static int handler_send(struct replica *replica, struct cell_call *call,
			struct cell_error *err)
{
	int r = cell_call_apart(call, transaction_send, replica);

	if (r < 0)
		*err = *cell_error(call);
	return r;
}

static void parcel_set(struct parcel *parcel, int state)
{
	(void)pthread_mutex_lock(&parcel->lock);
	parcel->state = state;
	(void)pthread_mutex_unlock(&parcel->lock);
	(void)pthread_cond_signal(&parcel->changed);
}

static void parcel_task(struct cell_call *call, void *userdata)
{
	struct replica *replica = userdata;

	replica->parcel.status = transaction_send(call, replica);
	if (replica->parcel.status < 0)
		replica->parcel.err = *cell_error(call);
	parcel_set(&replica->parcel, PARCEL_DONE);
}

static void on_parcel(struct ev_loop *, ev_async *async, int)
{
	struct replica *replica = cell_container_of(async, struct replica, parcel.posted);
	struct parcel *parcel = &replica->parcel;
	bool is_posted;
	int r;

	(void)pthread_mutex_lock(&parcel->lock);
	is_posted = parcel->state == PARCEL_POSTED;
	if (is_posted)
		parcel->state = PARCEL_TAKEN;
	(void)pthread_mutex_unlock(&parcel->lock);
	r = is_posted ? cell_spawn_task(replica->context->call, parcel_task, replica) : 0;
	if (r < 0) {
		parcel->status = cell_fail(&parcel->err, r, "no task to append to the log");
		parcel_set(parcel, PARCEL_DONE);
	}
}

/* ---- on the writer ---- */

static int parcel_post(struct replica *replica, struct cell_error *err)
{
	struct parcel *parcel = &replica->parcel;
	bool is_done;

	(void)pthread_mutex_lock(&parcel->lock);
	parcel->state = PARCEL_POSTED;
	if (!parcel->is_closed)
		ev_async_send(cell_loop_ev(replica->context->call), &parcel->posted);
	while (parcel->state == PARCEL_TAKEN ||
	       (parcel->state == PARCEL_POSTED && !parcel->is_closed))
		(void)pthread_cond_wait(&parcel->changed, &parcel->lock);
	is_done = parcel->state == PARCEL_DONE;
	parcel->state = PARCEL_NONE;
	(void)pthread_mutex_unlock(&parcel->lock);
	if (!is_done)
		return cell_fail(err, CELL_UNAVAILABLE, "celldb stops");
	if (parcel->status < 0)
		*err = parcel->err;
	return parcel->status;
}

static int on_begin(struct engine_log *log, struct engine *engine, struct cell_error *err)
{
	struct replica *replica = replica_of(log);
	struct writer *writer = &replica->writer;

	if (writer->engine != engine || !writer->lead ||
	    atomic_load(&replica->lead) != writer->lead)
		return cell_fail(err, CELL_UNAVAILABLE, "this node does not lead '%s'",
				 replica->name);
	writer->is_recording = true;
	cell_store_on_change(engine->store, change_add, &writer->spool);
	return shared_key_follow(engine, err);
}

/* What the log has, every copy must take. So a full store refuses before that. */
static int room_check(struct replica *replica, struct engine *engine, struct cell_error *err)
{
	struct writer *writer = &replica->writer;

	writer->unchecked_bytes += writer->changes.len;
	if (!engine->grows || writer->unchecked_bytes < ROOM_ASK_BYTES)
		return 0;
	if (cell_store_room(engine->store) <
	    ROOM_FACTOR * (uint64_t)writer->changes.len + ROOM_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the store in '%s', or its disk, is full", replica->dir);
	writer->unchecked_bytes = 0;
	return 0;
}

static int on_append(struct engine_log *log, struct engine *engine, struct cell_error *err)
{
	struct replica *replica = replica_of(log);
	struct writer *writer = &replica->writer;
	uint8_t random[16];
	int r = 0;

	if (!writer->has_committed)
		r = fork_note(&engine->txn, writer->term, writer->position.index, err);
	if (r == 0)
		r = spool_read(&writer->spool, &writer->changes, err);
	cell_store_on_change(engine->store, NULL, NULL);
	writer->has_hashes = engine->meta.has_hashes;
	writer->has_pieces = engine->branch != NULL;
	if (r == 0)
		r = room_check(replica, engine, err);
	for (writer->origin = writer->position.origin; !writer->origin;) {
		engine->options.fill_random(random);
		writer->origin = cell_load_u64(random);
	}
	if (r == 0) {
		if (log->call)
			r = handler_send(replica, log->call, err);
		else
			r = parcel_post(replica, err);
	}
	if (r < 0)
		return r;
	writer->has_appended = true;
	cell_store_make_room(&engine->txn);
	return position_write(&engine->txn, (struct position){ writer->origin, writer->last },
			      err);
}

static void on_end(struct engine_log *log, struct engine *engine, bool is_committed)
{
	struct replica *replica = replica_of(log);
	struct writer *writer = &replica->writer;

	if (writer->engine != engine || !writer->is_recording)
		return;
	cell_assert(!is_committed || writer->has_appended);
	cell_store_on_change(engine->store, NULL, NULL);
	if (is_committed && changes_are_audit(writer->changes))
		audit_pin(replica, engine);
	spool_reset(&writer->spool);
	if (is_committed) {
		writer->position = (struct position){ writer->origin, writer->last };
		writer->has_committed = true;
		atomic_store(&replica->stored, writer->last);
	} else if (writer->has_appended) {
		/* The log has it, and the store not: the follower applies it. */
		lead_lose(replica);
	}
	writer->is_recording = writer->has_appended = false;
}

/* ---- taking the lead ---- */

/* JOB->in is a Proposal: the number of the lead, its term, and the log's last entry. */
static int run_take(struct engine *engine, struct job *job)
{
	struct writer *writer = &replica_of(engine->options.log)->writer;
	const struct logs_proposal *in = job->in;

	spool_reset(&writer->spool);
	writer->has_parts = false;
	writer->engine = engine;
	writer->lead = in->log;
	writer->term = in->term;
	writer->has_committed = false;
	writer->last = in->previous;
	return engine_reload(engine, &job->err);
}

static int engine_take(struct replica *replica, struct cell_call *call, uint64_t lead,
		       const struct logs_leadership *leadership)
{
	const struct logs_proposal in = { .log = lead,
					  .term = leadership->term,
					  .previous = leadership->last };
	cell_cleanup(database_unrefp) struct database *db = database_ref(replica->copy);
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = job_new(&job, call, run_take, &logs_proposal_type, &in, 0);

	if (r < 0)
		return r;
	job->is_raw = job->is_solo = true;
	return job_wait(&job, db->group, call);
}

static bool may_lead(const struct replica *replica)
{
	return replica->follower.is_following && !replica->audit.differs &&
	       replica_is_self(replica, replica->follower.place.leader);
}

static int try_lead(struct replica *replica, struct cell_call *call)
{
	uint64_t lead = ++replica->n_leads;
	struct logs_leadership leadership;
	int r = logs_lead(call, &replica->follower.log, &leadership);

	if (r < 0 || !leadership.term)
		return r;
	while (r == 0 && replica->n_leads == lead &&
	       replica->follower.applied < leadership.last)
		r = condition_wait(&replica->news, call);
	if (r < 0 || replica->n_leads != lead || replica->follower.term != leadership.term ||
	    replica->follower.applied != leadership.last)
		return r;
	replica->is_loading = true;
	r = engine_take(replica, call, lead, &leadership);
	replica->is_loading = false;
	if (r < 0 || replica->n_leads != lead)
		return r;
	replica->lead_term = leadership.term;
	replica->sent = 0;
	replica->traffic = (struct traffic){ .began_ms = clock_ms(CLOCK_MONOTONIC) };
	atomic_store(&replica->lead, lead);
	cell_event_set(&replica->follower.upkeep_due);
	condition_wake(&replica->news);
	cell_log(CELL_LOG_DEBUG, "raft", "leads", "database=%s term=%" PRIu64, replica->name,
		 leadership.term);
	return 0;
}

static void candidate_task(struct cell_call *call, void *userdata)
{
	struct replica *replica = userdata;

	while (may_lead(replica) && !replica_leads(replica) &&
	       !cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);

		if (try_lead(replica, call) < 0)
			cell_log(CELL_LOG_DEBUG, "raft", "no_lead", "database=%s status=%s",
				 replica->name, cell_status_name(cell_error(call)->code));
		cell_rewind(call, mark);
		if (!replica_leads(replica))
			(void)cell_sleep_ms(call, AGAIN_MS);
	}
	replica->has_candidate = false;
}

void lead_take(struct replica *replica)
{
	if (!replica->has_candidate && !replica_leads(replica) && may_lead(replica) &&
	    !replica->all->is_stopped)
		replica->has_candidate =
			cell_spawn_task(replica->context->call, candidate_task, replica) == 0;
}

void lead_end(struct replica *replica)
{
	replica->n_leads++;
	atomic_store(&replica->lead, 0);
	condition_wake(&replica->news);
}

/* ---- life ---- */

void lead_init(struct replica *replica)
{
	struct parcel *parcel = &replica->parcel;

	replica->writer.log = (struct engine_log){ on_begin, on_append, on_end, NULL };
	spool_init(&replica->writer.spool, replica->dir);
	(void)pthread_mutex_init(&parcel->lock, NULL);
	(void)pthread_cond_init(&parcel->changed, NULL);
	ev_async_init(&parcel->posted, on_parcel);
	parcel->is_closed = replica->all->is_stopped;
	if (!parcel->is_closed)
		ev_async_start(cell_loop_ev(replica->context->call), &parcel->posted);
}

void lead_close(struct replica *replica)
{
	struct parcel *parcel = &replica->parcel;

	lead_end(replica);
	(void)pthread_mutex_lock(&parcel->lock);
	parcel->is_closed = true;
	(void)pthread_mutex_unlock(&parcel->lock);
	(void)pthread_cond_signal(&parcel->changed);
	ev_async_stop(cell_loop_ev(replica->context->call), &parcel->posted);
}

void lead_deinit(struct replica *replica)
{
	spool_deinit(&replica->writer.spool);
	(void)pthread_cond_destroy(&replica->parcel.changed);
	(void)pthread_mutex_destroy(&replica->parcel.lock);
}
