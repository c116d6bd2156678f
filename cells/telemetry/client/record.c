/*
 * A measured function posts one message when it returns. A message that cannot be sent is
 * counted, and the count goes with the next one.
 */
#include "telemetry.h"

#include "telemetry.cell.h"

#include <assert.h>
#include <cell/cell.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#define CONNECT_TIMEOUT_MS 20
#define SECOND_NS          UINT64_C(1000000000)
#define PAUSE_NS           SECOND_NS /* after a failure */

/* The flags of a trace: see cell-tracing(7). */
enum { SAMPLED = 0x01, AUTOMATIC = 0x80 };

/* As cell_call_trace() has it. */
struct trace {
	uint8_t id[16], span[8], flags;
};

struct __attribute__((may_alias)) scope {
	uint64_t wall_ns, began_ns;
	struct trace own, outer;
	bool has_outer;
};
static_assert(sizeof(struct scope) <= CELL_TELEMETRY_SAMPLE_WORD * sizeof(uint64_t), "");

/* All threads share these. */
static _Atomic uint64_t n_dropped, paused_until_ns;

static uint64_t read_ns(clockid_t clock)
{
	struct timespec now;

	(void)clock_gettime(clock, &now);
	return (uint64_t)now.tv_sec * SECOND_NS + (uint64_t)now.tv_nsec;
}

/* The id is random, so it can decide. */
static bool is_sampled(const struct trace *trace, uint64_t sample_word)
{
	uint64_t random;

	memcpy(&random, trace->id + 8, sizeof random);
	return !sample_word || random % 1000000000 < sample_word - 1;
}

void cell_telemetry_begin(struct cell_call *call, uint64_t *words)
{
	struct scope *scope = (struct scope *)words;
	const uint8_t *outer = cell_call_trace(call);

	(void)!getrandom(&scope->own, sizeof scope->own, 0);
	scope->own.flags =
		is_sampled(&scope->own, words[CELL_TELEMETRY_SAMPLE_WORD]) ? SAMPLED : 0;
	scope->has_outer = outer != NULL;
	if (outer) {
		memcpy(&scope->outer, outer, sizeof scope->outer);
		memcpy(scope->own.id, scope->outer.id, sizeof scope->own.id);
		scope->own.flags = scope->outer.flags;
	}
	cell_call_set_trace(call, (const uint8_t *)&scope->own);
	scope->wall_ns = read_ns(CLOCK_REALTIME);
	scope->began_ns = read_ns(CLOCK_MONOTONIC);
}

static size_t count(const char *const *names)
{
	size_t n = 0;

	while (names[n])
		n++;
	return n;
}

static int post(struct cell_call *call, const struct telemetry_span *span,
		const char *const *counters, const char *const *histograms)
{
	size_t n_counters = count(counters), n = n_counters + count(histograms);
	struct telemetry_sample *samples =
		cell_arena_calloc(cell_arena(call), n, sizeof *samples);
	struct telemetry_batch batch = {
		.n_spans = span->name != NULL,
		.spans = span,
		.n_samples = n,
		.samples = samples,
	};
	int r;

	if (n && !samples)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		bool is_counter = i < n_counters;

		samples[i] = (struct telemetry_sample){
			.name = is_counter ? counters[i] : histograms[i - n_counters],
			.kind = is_counter ? TELEMETRY_KIND_COUNTER
					   : TELEMETRY_KIND_HISTOGRAM,
			.value = is_counter ? 1 : (double)span->duration_ns / SECOND_NS,
			.failed = span->status != 0,
		};
	}
	/* Take the count first, so that no other thread or handler reports it, too. */
	batch.dropped = n_dropped ? atomic_exchange(&n_dropped, 0) : 0;
	r = telemetry_record_post(cell_within_ms(call, CONNECT_TIMEOUT_MS), &batch);
	if (r < 0)
		n_dropped += batch.dropped;
	return r;
}

/*
 * NULL: no span is recorded. A function with only metrics is the parent of its calls as well.
 * Where these have spans, it needs one too.
 */
static const char *span_name(const struct scope *scope, const char *name,
			     const char *const *counters, const char *const *histograms)
{
	if (!(scope->own.flags & SAMPLED))
		return NULL;
	if (name || !(scope->own.flags & AUTOMATIC))
		return name;
	return *counters ? *counters : *histograms;
}

int cell_telemetry_end(struct cell_call *call, const uint64_t *words, int err,
		       const char *name, const char *const *counters,
		       const char *const *histograms)
{
	const struct scope *scope = (const struct scope *)words;
	uint64_t now_ns = read_ns(CLOCK_MONOTONIC);
	struct telemetry_span span = {
		.n_trace_id = sizeof scope->own.id,
		.trace_id = scope->own.id,
		.n_span_id = sizeof scope->own.span,
		.span_id = scope->own.span,
		.n_parent_id = scope->has_outer ? sizeof scope->outer.span : 0,
		.parent_id = scope->outer.span,
		.name = span_name(scope, name, counters, histograms),
		.start_ns = scope->wall_ns,
		.duration_ns = now_ns - scope->began_ns,
		.status = cell_status_to_wire(err),
	};
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_error error = *cell_error(call);

	cell_call_set_trace(call, scope->has_outer ? (const uint8_t *)&scope->outer : NULL);
	if (!span.name && !*counters && !*histograms)
		return err;
	/* A span that is named after a metric does not take its labels. */
	if (span.name && span.name != name)
		span.name = cell_arena_strndup(cell_arena(call), span.name,
					       strcspn(span.name, "\n"));
	if (now_ns < paused_until_ns) {
		n_dropped++;
	} else if (post(call, &span, counters, histograms) < 0) {
		n_dropped++;
		paused_until_ns = now_ns + PAUSE_NS;
	}
	cell_rewind(call, mark);
	*cell_error_slot(call) = error;
	return err;
}
