/*
 * Records go into memory from the first call on. A task offers that memory to the collector,
 * which then needs no message. If it refuses, as an older one does, we read the memory
 * ourselves and post what we find. Only a new record starts a new try, so an idle program
 * neither wakes nor starts the collector.
 */
#include "recorder.h"

#include "../base/clock.h"
#include "client.h"
#include "hooks.h"
#include "share.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/facts.h>
#include <cell/internal/fd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>

#include <intake.cell.h>

/* A measured call waits so long for the collector, and a program that ends. */
#define CALL_WAIT_MS  20
#define CLOSE_WAIT_MS 1000
/* The collector may have to start first. */
#define OFFER_TIMEOUT_MS 5000
#define PAUSE_NS         UINT64_C(1000000000)
/* A message has one sample for each call that a histogram has timed. */
#define SAMPLES_MAX 4096

/* A method of the service Shared, which goes where RECORD goes. */
static struct cell_method method_of(const struct recorder *recorder, const char *full_name)
{
	struct cell_method method = recorder->record;

	method.name = strchr(full_name, '/') + 1;
	method.full_name = full_name;
	method.hash = cell_method_hash(full_name);
	method.in = &common_empty_type;
	return method;
}

/* A call that has nothing of the measured one: no deadline, trace, user or transaction. */
static struct cell_call *own_call_init(struct call_root *root, struct runtime *rt)
{
	*root = (struct call_root){ 0 };
	cell_arena_init(&root->arena, 0);
	call_root_init(root, rt, &rt->self, UINT64_MAX);
	return &root->call;
}

/* The measured code may not turn the loop for a long time, so the message leaves now. */
static int post(struct recorder *recorder, struct cell_call *call,
		const struct cell_method *method, const void *in)
{
	int r = client_post(recorder->conn, call, method, in, 0);

	if (r == 0 && recorder->conn)
		(void)carrier_flush(&recorder->conn->carrier);
	return r;
}

void recorder_wake(struct recorder *recorder, uint64_t wake_at)
{
	const struct cell_method wake = method_of(recorder, "cell.figures.v1.Shared/Wake");
	struct call_root root;

	recorder->woke_at = wake_at;
	(void)post(recorder, own_call_init(&root, recorder->rt), &wake,
		   &(struct common_empty){ 0 });
	call_root_deinit(&root);
}

/* ---- records as messages ---- */

struct batch {
	struct cell_call *call;
	struct intake_records message;
	uint64_t n_records; /* calls, of which a counter's sample may stand for many */
};

static void batch_add_samples(void *userdata, const struct records_samples *samples)
{
	struct batch *batch = userdata;
	struct intake_records *message = &batch->message;
	const bool is_observed = samples->kind == RECORDS_HISTOGRAM;
	const uint64_t each = is_observed ? 1 : samples->count;
	/* The mean of a bucket lies within it, so the buckets and the sum stay exact. */
	const double mean_s = (double)samples->ns / (double)samples->count / 1e9;
	const struct intake_sample sample = {
		.name = cell_arena_strdup(cell_arena(batch->call), samples->name),
		.is_observed = is_observed,
		.value = is_observed ? mean_s : (double)samples->count,
		.failed = samples->failed,
	};
	uint64_t left = samples->count;

	while (left > 0 && sample.name &&
	       (!is_observed || message->n_samples < SAMPLES_MAX) &&
	       cell_append(batch->call, message->n_samples, message->samples, sample) == 0)
		left -= each;
	batch->n_records += samples->count - left;
	message->dropped += left;
}

static int batch_add_span(struct batch *batch, const struct records_cursor *cursor)
{
	struct cell_arena *arena = cell_arena(batch->call);
	struct records_span *span = cell_arena_alloc(arena, sizeof *span);
	const char *name = cell_arena_strdup(arena, cursor->name);

	if (!span || !name)
		return -ENOMEM;
	*span = cursor->span;
	return cell_append(batch->call, batch->message.n_spans, batch->message.spans,
			   (struct intake_span){
				   .n_trace_id = sizeof span->trace_id,
				   .trace_id = span->trace_id,
				   .n_span_id = sizeof span->span_id,
				   .span_id = span->span_id,
				   .n_parent_id =
					   span->has_parent ? sizeof span->parent_id : 0,
				   .parent_id = span->parent_id,
				   .name = name,
				   .start_ns = span->start_ns,
				   .duration_ns = span->duration_ns,
				   .status = span->status,
			   });
}

static void post_records(struct recorder *recorder)
{
	struct records *records = recorder->records;
	struct records_cursor cursor;
	struct call_root root;
	struct batch batch = { .call = own_call_init(&root, recorder->rt) };
	uint64_t n_dropped = records_read_samples(records, batch_add_samples, &batch);

	records_cursor_init(&cursor, records);
	while (records_cursor_next(&cursor))
		if (batch_add_span(&batch, &cursor) < 0)
			n_dropped++;
	batch.n_records += batch.message.n_spans;
	batch.message.dropped += n_dropped + cursor.n_refused + records_read_dropped(records);
	if (post(recorder, batch.call, &recorder->record, &batch.message) < 0)
		records_add(&records->dropped, batch.n_records + batch.message.dropped);
	call_root_deinit(&root);
}

/* ---- connecting ---- */

static void on_broken(void *userdata, const char *)
{
	struct recorder *recorder = userdata;

	recorder->conn = NULL;
	recorder->is_shared = false;
	for (struct known *site = recorder->sites.places;
	     site < recorder->sites.places + ADDRESSES_SIZE; site++)
		if (site->counter)
			site->counter = NULL;
}

static void say(enum cell_log_level level, const char *event, struct cell_call *call)
{
	char reason[CELL_ERROR_TEXT_MAX];

	cell_log(level, "measure", event, "reason=\"%s\"",
		 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
}

/* Returns 0 if the collector reads the records, or has refused to. */
static int offer(struct recorder *recorder, struct cell_call *call, struct connection *conn,
		 const struct cell_method *attach)
{
	int r = share_offer(conn, call, attach, recorder->fd, sizeof *recorder->records);

	/* An offer that was given up may still arrive. */
	if (conn->is_broken || r == CELL_DEADLINE_EXCEEDED || r == CELL_CANCELLED ||
	    r == CELL_UNAVAILABLE)
		return r ?: CELL_UNAVAILABLE;
	conn->on_broken = on_broken;
	conn->userdata = recorder;
	recorder->conn = conn;
	recorder->is_shared = r == 0 || r == CELL_ALREADY_EXISTS;
	recorder->woke_at = 0;
	if (!recorder->is_shared) {
		say(CELL_LOG_INFO, "records_not_shared", call);
		post_records(recorder);
	}
	return 0;
}

static void connect_task(struct cell_call *task, void *userdata)
{
	static struct cell_ref ref;
	struct recorder *recorder = userdata;
	const struct cell_method attach =
		method_of(recorder, "cell.figures.v1.Shared/Attach");
	struct cell_call *call =
		cell_to(cell_within_ms(task, OFFER_TIMEOUT_MS), intake_ref.cell, 0);
	struct connection *conn;
	int r;

	cell_idle_begin(task);
	r = call_connect_unhooked(call, &ref, &attach, call->deadline_ns, &conn);
	if (r == 0) {
		connection_ref(conn);
		r = offer(recorder, call, conn, &attach);
		connection_unref(conn);
	}
	cell_idle_end(task);
	/* A program outside may well run without a node. */
	if (r < 0 && !recorder->has_failed && recorder->rt->is_spawned &&
	    !recorder->rt->is_closing)
		say(CELL_LOG_WARN, "records_wait", call);
	recorder->has_failed = r < 0;
	recorder->next_try_ns = r < 0 ? clock_coarse_ns() + PAUSE_NS : 0;
	recorder->is_connecting = false;
	condition_wake(&recorder->connected);
}

static void connect_within(struct recorder *recorder, uint64_t ms)
{
	struct call_root root;
	struct cell_call *call = own_call_init(&root, recorder->rt);

	recorder->next_try_ns = clock_coarse_ns() + PAUSE_NS;
	if (!recorder->is_connecting)
		recorder->is_connecting = cell_spawn_task(call, connect_task, recorder) == 0;
	if (recorder->is_connecting)
		(void)condition_wait_ms(&recorder->connected, call, ms);
	call_root_deinit(&root);
}

void recorder_deliver(struct recorder *recorder)
{
	if (!recorder->conn) {
		if (clock_coarse_ns() >= recorder->next_try_ns)
			connect_within(recorder, CALL_WAIT_MS);
		return;
	}
	/* If the collector is behind, the records go with a later one. */
	if (recorder->conn->n_outgoing < CONNECTION_OUTGOING_MAX / 2)
		post_records(recorder);
}

/* ---- life ---- */

static void recorder_free(struct recorder *recorder)
{
	if (recorder->records != MAP_FAILED)
		(void)munmap(recorder->records, sizeof *recorder->records);
	fd_close(&recorder->fd);
	free(recorder);
}

static bool seed(struct recorder *recorder)
{
	uint64_t words[4];

	if (getrandom(words, sizeof words, 0) != sizeof words)
		return false;
	recorder->random[0] = words[0];
	recorder->random[1] = words[1];
	recorder->choice = words[2];
	recorder->salt = words[3] | 1;
	return true;
}

struct recorder *recorder_of(struct runtime *rt, const struct cell_method *record)
{
	struct recorder *recorder = rt->recorder;

	if (recorder)
		return recorder;
	recorder = calloc(1, sizeof *recorder);
	if (!recorder)
		return NULL;
	recorder->rt = rt;
	recorder->record = *record;
	recorder->record.in = &intake_records_type;
	recorder->record.out = &common_empty_type;
	recorder->fd = share_create(sizeof *recorder->records);
	recorder->records = mmap(NULL, sizeof *recorder->records, PROT_READ | PROT_WRITE,
				 recorder->fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED,
				 recorder->fd, 0);
	if (recorder->records == MAP_FAILED || !seed(recorder)) {
		recorder_free(recorder);
		return NULL;
	}
	recorder->records->version = RECORDS_VERSION;
	rt->recorder = recorder;
	return recorder;
}

static void hook_close(struct runtime *rt)
{
	struct recorder *recorder = rt->recorder;

	if (recorder->is_shared || !records_have_news(recorder->records))
		return;
	if (recorder->conn)
		post_records(recorder);
	else
		connect_within(recorder, CLOSE_WAIT_MS);
}

static void hook_free(struct runtime *rt)
{
	recorder_free(rt->recorder);
}

const struct recorder_hook recorder_hook = { .close = hook_close, .free = hook_free };
