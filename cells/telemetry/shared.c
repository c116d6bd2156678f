#include "shared.h"

#include "figures.cell.h"
#include "otlp/export.h"
#include "rpc_trace.h"
#include "span.h"
#include "telemetry.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/records.h>
#include <cell/internal/share.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* A cell can make us hold the 1 MiB of each. Its further threads send messages. */
#define WRITERS_OF_CELL_MAX 128
/* A program wakes us once for so many spans. The rest of its ring lasts until we run. */
#define BATCH_SPANS (RECORDS_SPANS / 4)
/* While spans are exported and keep coming, they are read so often. */
#define EXPORT_EVERY_MS 200

static_assert(RECORDS_BOUNDS == METRIC_BOUNDS, "");
static_assert(RECORDS_NAME_MAX ==
		      METRIC_NAME_MAX + METRIC_LABELS_MAX * (1 + METRIC_LABEL_MAX),
	      "");

/* One thread of a program. */
struct writer {
	struct shared *shared;
	struct records *records;
	struct records_cursor cursor;
	struct span span; /* the cursor's. Its cell and instance are the connection's. */
};

struct shared {
	struct telemetry *telemetry;
	struct writer **writers; /* in no order */
	size_t n, room;
	/* Only for an export. */
	bool is_exported, has_task;
	unsigned n_quiet_reads; /* by the task, since the last span */
	struct cell_call *root;
};

/* ---- metrics ---- */

static void on_samples(void *userdata, const struct records_samples *in)
{
	const struct writer *writer = userdata;
	const bool is_counter = in->kind == RECORDS_COUNTER;
	const struct metric_samples samples = {
		.name = in->name,
		.kind = is_counter ? METRIC_COUNTER : METRIC_HISTOGRAM,
		.failed = in->failed,
		.bucket = in->bucket,
		.count = in->count,
		.sum = is_counter ? (double)in->count : (double)in->ns / 1e9,
	};

	metrics_add(writer->shared->telemetry->metrics, writer->span.cell, &samples);
}

static void read_metrics(struct writer *writer)
{
	struct telemetry *telemetry = writer->shared->telemetry;

	telemetry->refused += records_read_samples(writer->records, on_samples, writer);
	telemetry->dropped_by_programs += records_read_dropped(writer->records);
}

/* ---- spans ---- */

/* Move on to the writer's next span. False at the end. */
static bool span_next(struct writer *writer)
{
	struct telemetry *telemetry = writer->shared->telemetry;

	while (records_cursor_next(&writer->cursor)) {
		if (span_copy(&writer->span, &writer->cursor.span, writer->cursor.name))
			return true;
		telemetry->refused++;
	}
	telemetry->refused += writer->cursor.n_refused;
	return false;
}

static uint64_t end_ns(const struct writer *writer)
{
	return writer->span.start_ns + writer->span.duration_ns;
}

static void swap(struct writer **writers, size_t i, size_t j)
{
	struct writer *first = writers[i];

	writers[i] = writers[j];
	writers[j] = first;
}

/* The first N writers are a heap by the end of their spans, once the one at I has sunk. */
static void heap_sink(struct writer **heap, size_t n, size_t i)
{
	for (size_t child; (child = 2 * i + 1) < n; i = child) {
		if (child + 1 < n && end_ns(heap[child + 1]) < end_ns(heap[child]))
			child++;
		if (end_ns(heap[i]) <= end_ns(heap[child]))
			return;
		swap(heap, i, child);
	}
}

/* Keep all spans in the order of their ends, since the oldest give way. False if there is
 * none. */
static bool merge_spans(struct shared *shared)
{
	struct writer **heap = shared->writers;
	size_t n = 0;

	for (size_t i = 0; i < shared->n; i++) {
		records_cursor_init(&heap[i]->cursor, heap[i]->records);
		if (span_next(heap[i]))
			swap(heap, i, n++);
	}
	if (n == 0)
		return false;
	for (size_t i = n / 2; i-- > 0;)
		heap_sink(heap, n, i);
	while (n > 0) {
		spans_keep(shared->telemetry, &heap[0]->span);
		if (!span_next(heap[0]))
			swap(heap, 0, --n);
		heap_sink(heap, n, 0);
	}
	return true;
}

/*
 * An export must not wait for a full batch. So this reads while spans come. Then it asks to
 * be woken by the next span, and reads once more: a program may have missed that request.
 */
static void export_task(struct cell_call *call, void *userdata)
{
	struct shared *shared = userdata;

	while (shared->n_quiet_reads < 2 && cell_sleep_ms(call, EXPORT_EVERY_MS) == 0) {
		shared->n_quiet_reads++;
		shared_read_spans(shared);
	}
	shared->has_task = false;
}

static void export_go_on(struct shared *shared)
{
	shared->n_quiet_reads = 0;
	if (shared->is_exported && !shared->has_task)
		shared->has_task = cell_spawn_task(shared->root, export_task, shared) == 0;
}

void shared_read_spans(struct shared *shared)
{
	uint64_t batch = BATCH_SPANS;

	if (merge_spans(shared))
		export_go_on(shared);
	if (shared->is_exported && shared->n_quiet_reads > 0)
		batch = 1;
	for (size_t i = 0; i < shared->n; i++) {
		struct writer *writer = shared->writers[i];

		/* A write would take the cache line from the program. */
		if (writer->records->wake_at != writer->cursor.end + batch)
			writer->records->wake_at = writer->cursor.end + batch;
	}
}

void shared_read(struct shared *shared)
{
	shared_read_spans(shared);
	for (size_t i = 0; i < shared->n; i++)
		read_metrics(shared->writers[i]);
}

/* ---- writers ---- */

static void on_writer_end(void *userdata, const char *)
{
	struct writer *writer = userdata;
	struct shared *shared = writer->shared;
	size_t i = 0;

	if (writer->records) {
		shared_read_spans(shared);
		read_metrics(writer);
		while (shared->writers[i] != writer)
			i++;
		swap(shared->writers, i, --shared->n);
		(void)munmap(writer->records, sizeof *writer->records);
	}
	free(writer);
}

static size_t writers_of(const struct shared *shared, const char *cell)
{
	size_t n = 0;

	for (size_t i = 0; i < shared->n; i++)
		n += strcmp(shared->writers[i]->span.cell, cell) == 0;
	return n;
}

static int attach(struct cell_call *call, void *self)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct shared *shared = self;
	struct writer *writer;
	void *memory;
	int r;

	if (writers_of(shared, peer->cell) >= WRITERS_OF_CELL_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%d threads of this cell share their records already",
				   WRITERS_OF_CELL_MAX);
	if (!array_reserve(shared->writers, shared->room, shared->n + 1) ||
	    !(writer = calloc(1, sizeof *writer)))
		return no_memory(cell_error_slot(call), "the records of %s", peer->cell);
	writer->shared = shared;
	writer->span.instance = peer->instance;
	(void)snprintf(writer->span.cell, sizeof writer->span.cell, "%s", peer->cell);
	r = share_accept(call, sizeof *writer->records, on_writer_end, writer, &memory);
	if (r < 0) {
		free(writer);
		return r;
	}
	if (((struct records *)memory)->version != RECORDS_VERSION) {
		(void)munmap(memory, sizeof *writer->records);
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "records of another version than %d", RECORDS_VERSION);
	}
	writer->records = memory;
	shared->writers[shared->n++] = writer;
	export_go_on(shared);
	shared_read_spans(shared);
	return 0;
}

static int wake(struct cell_call *, void *self)
{
	shared_read_spans(self);
	return 0;
}

int shared_open(struct telemetry *telemetry, struct cell_call *call)
{
	static const struct figures_shared_handlers handlers = { .attach = attach,
								 .wake = wake };
	static struct cell_method methods[2];
	static struct cell_service service;
	struct shared *shared = telemetry->shared = calloc(1, sizeof *shared);

	if (!shared)
		return no_memory(cell_error_slot(call), "the records of programs");
	shared->telemetry = telemetry;
	shared->root = call;
	shared->is_exported =
		telemetry->otlp && telemetry->otlp->senders[SIGNAL_TRACES].signal;
	service = figures_shared_service;
	memcpy(methods, service.methods, sizeof methods);
	methods[0].flags |= METHOD_SHARES_MEMORY;
	service.methods = methods;
	return cell_serve(call, &service, &handlers, shared);
}

void shared_free(struct shared *shared)
{
	if (shared)
		free(shared->writers);
	free(shared);
}
