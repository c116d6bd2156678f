/*
 * The first cell of a trace decides whether it is sampled, and all others follow. A call that
 * is not sampled gets an id, too: so no later cell starts half a trace, and log lines have
 * it.
 *
 * A handler only copies its span into a batch. One task sends the batches, and lives only
 * while there are some, so an idle cell does not wake. A drain waits for it as for any task.
 */
#include "tracer.h"

#include "../base/clock.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include <core.cell.h>
#include <intake.cell.h>

/* Two batches take 240 KiB, once a cell has recorded that many spans. */
#define BATCH_SPANS 512
/* A batch leaves after this time, or when it is half full. */
#define GATHER_MS 20
/* The receiver may have to start first. */
#define SEND_TIMEOUT_MS 3000
/* After a failure, spans are dropped for so long. */
#define PAUSE_NS UINT64_C(1000000000)

#define NAME_MAX_BYTES 128

/* The layout of call_root.trace. */
struct trace {
	uint8_t id[16], span[8], flags;
};

struct trace_span {
	struct trace own;
	bool has_parent;
	uint8_t parent[8];
	uint64_t wall_ns, began_ns;
};

struct batch {
	size_t n;
	struct intake_span spans[BATCH_SPANS];
	struct {
		struct trace_span ids;
		char name[NAME_MAX_BYTES + 1];
	} texts[BATCH_SPANS]; /* what SPANS point to */
};

struct tracer {
	double rate;
	uint64_t random[4];
	struct batch *filling, *leaving; /* NULL until a span needs it */
	struct cell_event half_full;
	bool has_sender;
	uint64_t n_dropped, paused_until_ns;
};

/* xoshiro256++. Ids must be unique, not secret, and a system call would double a call's cost.
 */
static uint64_t draw(struct tracer *tracer)
{
	uint64_t *s = tracer->random, sum = s[0] + s[3], shifted = s[1] << 17;
	uint64_t result = (sum << 23 | sum >> 41) + s[0];

	s[2] ^= s[0];
	s[3] ^= s[1];
	s[1] ^= s[2];
	s[0] ^= s[3];
	s[2] ^= shifted;
	s[3] = s[3] << 45 | s[3] >> 19;
	return result;
}

/* W3C forbids an id of zeros. */
static void draw_id(struct tracer *tracer, uint8_t out[static 8])
{
	uint64_t id = draw(tracer) ?: 1;

	memcpy(out, &id, sizeof id);
}

/* NULL without memory or randomness. */
static struct tracer *tracer_of(struct runtime *rt)
{
	struct tracer *tracer = rt->tracer;

	if (tracer)
		return tracer;
	tracer = calloc(1, sizeof *tracer);
	if (tracer && getrandom(tracer->random, sizeof tracer->random, 0) > 0)
		return rt->tracer = tracer;
	free(tracer);
	return NULL;
}

void tracer_free(struct runtime *rt)
{
	if (!rt->tracer)
		return;
	free(rt->tracer->filling);
	free(rt->tracer->leaving);
	free(rt->tracer);
}

int tracer_note(struct cell_call *, void *self, const struct core_tracing_note *in)
{
	struct runtime *rt = self;

	if (!tracer_of(rt))
		return -ENOMEM;
	rt->tracer->rate = in->rate;
	rt->starts_traces = in->rate > 0 && !in->not_for_handlers;
	return 0;
}

/* --- sending ------------------------------------------------------------------------- */

static void send_batch(struct cell_call *call, struct tracer *tracer)
{
	struct batch *batch = tracer->filling;
	const struct intake_spans message = { .n_spans = batch->n,
					      .spans = batch->spans,
					      .dropped = tracer->n_dropped };
	char reason[CELL_ERROR_TEXT_MAX];

	tracer->filling = tracer->leaving;
	tracer->leaving = batch;
	if (intake_keep(cell_within_ms(call, SEND_TIMEOUT_MS), &message) == 0) {
		tracer->n_dropped -= message.dropped;
		tracer->paused_until_ns = 0;
	} else {
		if (!tracer->paused_until_ns)
			cell_log(CELL_LOG_WARN, "trace", "spans_lost", "reason=\"%s\"",
				 cell_log_quote(reason, sizeof reason,
						cell_error(call)->text));
		tracer->n_dropped += batch->n;
		/* A drain would wait once more for what came meanwhile. */
		if (tracer->filling) {
			tracer->n_dropped += tracer->filling->n;
			tracer->filling->n = 0;
		}
		tracer->paused_until_ns = clock_coarse_ns() + PAUSE_NS;
	}
	batch->n = 0;
}

static void sender(struct cell_call *call, void *userdata)
{
	struct tracer *tracer = userdata;
	const struct cell_arena_mark mark = cell_mark(call);

	while (tracer->filling && tracer->filling->n && !cell_call_is_cancelled(call)) {
		(void)cell_event_wait(cell_within_ms(call, GATHER_MS), &tracer->half_full);
		send_batch(call, tracer);
		cell_rewind(call, mark);
	}
	tracer->has_sender = false;
}

/* The batch that takes one more span, or NULL. */
static struct batch *batch_with_room(struct cell_call *call, struct tracer *tracer)
{
	struct runtime *rt = call->root->rt;

	if (rt->is_closing ||
	    (tracer->paused_until_ns && clock_coarse_ns() < tracer->paused_until_ns))
		return NULL;
	if (!tracer->filling)
		tracer->filling = calloc(1, sizeof *tracer->filling);
	if (!tracer->filling || tracer->filling->n == BATCH_SPANS)
		return NULL;
	if (!tracer->has_sender)
		tracer->has_sender = cell_spawn_task(call, sender, tracer) == 0;
	return tracer->filling;
}

/* A cut in the middle of a character would make the whole batch invalid. */
static void name_copy(char out[static NAME_MAX_BYTES + 1], const char *name)
{
	size_t len = strnlen(name, NAME_MAX_BYTES);

	while (len > 0 && (name[len] & 0xc0) == 0x80)
		len--;
	memcpy(out, name, len);
	out[len] = '\0';
}

void trace_end(struct cell_call *call, const struct trace_span *span, const char *name,
	       int status, unsigned http_status)
{
	struct tracer *tracer = call->root->rt->tracer;
	struct batch *batch = batch_with_room(call, tracer);
	struct trace_span *ids;

	if (!batch) {
		tracer->n_dropped++;
		return;
	}
	ids = &batch->texts[batch->n].ids;
	*ids = *span;
	name_copy(batch->texts[batch->n].name, name);
	batch->spans[batch->n] = (struct intake_span){
		.n_trace_id = sizeof ids->own.id,
		.trace_id = ids->own.id,
		.n_span_id = sizeof ids->own.span,
		.span_id = ids->own.span,
		.n_parent_id = ids->has_parent ? sizeof ids->parent : 0,
		.parent_id = ids->parent,
		.name = batch->texts[batch->n].name,
		.start_ns = span->wall_ns,
		.duration_ns = clock_ns(CLOCK_MONOTONIC) - span->began_ns,
		.status = cell_status_to_wire(status),
		.http_status = http_status,
	};
	if (++batch->n == BATCH_SPANS / 2)
		cell_event_set(&tracer->half_full);
}

/* --- deciding ------------------------------------------------------------------------ */

static void trace_start(struct tracer *tracer, struct trace *trace)
{
	bool is_sampled = (double)(draw(tracer) >> 11) < tracer->rate * 0x1p53;

	draw_id(tracer, trace->id);
	draw_id(tracer, trace->id + 8);
	draw_id(tracer, trace->span);
	trace->flags = is_sampled ? TRACE_SAMPLED : 0;
}

struct trace_span *trace_begin(struct cell_call *call)
{
	struct call_root *root = call->root;
	struct runtime *rt = root->rt;
	struct trace *trace = (struct trace *)root->trace;
	const bool has_rate = rt->tracer && rt->tracer->rate > 0,
		   has_parent = root->has_trace;
	struct trace_span *span;

	if (!has_parent && !has_rate)
		return NULL;
	if (!has_parent)
		trace_start(rt->tracer, trace);
	root->has_trace = root->is_traced = true;
	task_set_trace(rt->tasks, trace->id);
	if (!(trace->flags & TRACE_SAMPLED) || !(has_rate || trace->flags & TRACE_AUTOMATIC))
		return NULL;
	/* Only cells may report. The receiver's own spans would cause spans without end. */
	if (!rt->is_spawned || strcmp(rt->cell, intake_ref.cell) == 0 || !tracer_of(rt))
		return NULL;
	span = cell_arena_alloc(&root->arena, sizeof *span);
	if (!span)
		return NULL;
	span->has_parent = has_parent;
	memcpy(span->parent, trace->span, sizeof span->parent);
	draw_id(rt->tracer, trace->span);
	trace->flags |= TRACE_AUTOMATIC;
	span->own = *trace;
	span->wall_ns = clock_ns(CLOCK_REALTIME);
	span->began_ns = clock_ns(CLOCK_MONOTONIC);
	return span;
}

void tracer_enter(struct served *served)
{
	struct call_root *root = &served->root;
	/* The method's own channel: the front door asks for schemas on the channel http. */
	const uint8_t channel = served->entry->method->channel;
	const bool is_work = channel == CELL_CHANNEL_APP || channel >= 0x80;

	if (served->entry->is_control || !(is_work || root->has_trace))
		return;
	/* Another mesh does not decide what this one records. */
	if (served->conn->is_foreign)
		((struct trace *)root->trace)->flags &= (uint8_t)~TRACE_AUTOMATIC;
	served->span = trace_begin(&root->call);
}

void tracer_leave(struct served *served, int status)
{
	if (served->span)
		trace_end(&served->root.call, served->span, served->entry->method->full_name,
			  status, 0);
	served->span = NULL;
	served->root.is_traced = false;
	task_set_trace(served->root.rt->tasks, NULL);
}
