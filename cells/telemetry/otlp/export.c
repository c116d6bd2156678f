/* The settings, and the tasks that fill the queues. */
#include "export.h"

#include "../scrape.h"
#include "../sheet.h"
#include "../telemetry.h"
#include "items.h"
#include "log.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/units.h>
#include <stdlib.h>

#define FOLLOW_PAUSE_FIRST_MS 100
#define FOLLOW_PAUSE_MAX_MS   10000

void otlp_take_span(struct otlp *otlp, const struct span *span)
{
	struct sender *sender = otlp ? &otlp->senders[SIGNAL_TRACES] : NULL;

	if (!sender || !sender->signal)
		return;
	items_add_span(&sender->queue, span);
	sender_wake(sender);
}

/*
 * A new stream begins at the time of the last line. Several lines may have that time, and
 * only their numbers tell which ones we have.
 */
static void logs_follow(struct cell_call *call, void *userdata)
{
	struct sender *sender = userdata;
	uint64_t last_ns = sender->otlp->started_ns, last_number = 0, pause_ms = 0;
	struct cell_arena_mark mark;

	task_leave_traces(call);
	mark = cell_mark(call);
	cell_idle_begin(call);
	do {
		struct log_follow_cursor cursor =
			log_follow(call, &(struct log_query){ .since_ns = last_ns });

		for (const struct log_line *line; (line = log_follow_next(&cursor));) {
			if (line->at_ns == last_ns && line->number <= last_number)
				continue;
			last_ns = line->at_ns;
			last_number = line->number;
			pause_ms = 0;
			sender_report(call, sender, sender->source_trouble, "");
			sender->queue.dropped += line->missed;
			items_add_line(&sender->queue, line);
			sender_wake(sender);
		}
		/* One break is no trouble: the cell log may be restarting. */
		if (log_follow_end(&cursor) && pause_ms && !cell_call_is_cancelled(call))
			sender_report(call, sender, sender->source_trouble,
				      cell_error(call)->text);
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, FOLLOW_PAUSE_FIRST_MS, FOLLOW_PAUSE_MAX_MS);
	} while (cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
}

static void metrics_collect(struct cell_call *call, void *userdata)
{
	struct sender *sender = userdata;
	struct cell_arena_mark mark;

	task_leave_traces(call);
	mark = cell_mark(call);
	cell_idle_begin(call);
	do {
		struct telemetry_snapshot_report snapshot;
		int err = scrape_take(call, sender->otlp->telemetry, &snapshot);

		if (cell_call_is_cancelled(call))
			break;
		sender_report(call, sender, sender->source_trouble,
			      err ? cell_error(call)->text : "");
		if (!err)
			items_add_metrics(&sender->queue, &snapshot, cell_arena(call));
		sender_wake(sender);
		cell_rewind(call, mark);
	} while (cell_sleep_ms(call, sender->otlp->every_ms) == 0);
	cell_idle_end(call);
}

void otlp_figures(const struct otlp *otlp, struct sheet *sheet)
{
	static const struct family families[] = {
		{ "cell_otlp_sent_total",
		  TELEMETRY_KIND_COUNTER,
		  "Items that the receiver accepted.",
		  { "signal" } },
		{ "cell_otlp_queued",
		  TELEMETRY_KIND_GAUGE,
		  "Items that wait for the receiver.",
		  { "signal" } },
		{ "cell_otlp_dropped_total",
		  TELEMETRY_KIND_COUNTER,
		  "Items without room or time.",
		  { "signal" } },
		{ "cell_otlp_rejected_total",
		  TELEMETRY_KIND_COUNTER,
		  "Items that the receiver refused.",
		  { "signal" } },
	};

	for (size_t i = 0; otlp && i < SIGNALS; i++) {
		const struct sender *s = &otlp->senders[i];
		const uint64_t values[] = { s->sent, s->queue.count + s->in_flight,
					    s->queue.dropped, s->rejected };

		for (size_t j = 0; s->signal && j < sizeof values / sizeof *values; j++)
			sheet_add(sheet, &families[j], LABELS(s->signal), (double)values[j]);
	}
}

static int exports(struct cell_call *call, void *self, struct otlp_report *out)
{
	const struct otlp *otlp = ((struct telemetry *)self)->otlp;
	int err = 0;

	*out = (struct otlp_report){ .url = otlp ? otlp->url : "" };
	for (size_t i = 0; otlp && !err && i < SIGNALS; i++) {
		const struct sender *s = &otlp->senders[i];

		if (s->signal)
			err = cell_append(call, out->n_signals, out->signals,
					  (struct otlp_flow){
						  .signal = s->signal,
						  .sent = s->sent,
						  .queued = s->queue.count + s->in_flight,
						  .queued_bytes = s->queue.bytes,
						  .dropped = s->queue.dropped,
						  .rejected = s->rejected,
						  .retries = s->retries,
						  .trouble = *s->trouble
								     ? s->trouble
								     : s->source_trouble });
	}
	return err;
}

int otlp_open(struct telemetry *telemetry, struct cell_call *call)
{
	static const struct otlp_exporter_handlers handlers = { .exports = exports };
	static const struct {
		const char *name;
		void (*fill)(struct cell_call *, void *);
	} signals[SIGNALS] = { { "traces", NULL },
			       { "metrics", metrics_collect },
			       { "logs", logs_follow } };
	const char *url = getenv("CELL_OTLP_URL"), *chosen = getenv("CELL_OTLP_SIGNALS");
	const char *every = getenv("CELL_OTLP_EVERY") ?: "60s";
	int err = cell_serve(call, &otlp_exporter_service, &handlers, telemetry);
	struct otlp *otlp;
	uint64_t every_ns;

	if (err || !url)
		return err;
	if (cell_duration_parse(every, &every_ns) || every_ns < 1000000000)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "CELL_OTLP_EVERY must be a time of 1s or more");
	otlp = telemetry->otlp = malloc(sizeof *otlp);
	if (!otlp)
		return no_memory(cell_error_slot(call), "the export");
	*otlp = (struct otlp){ .telemetry = telemetry,
			       .url = url,
			       .secret = getenv("CELL_OTLP_SECRET") ?: "",
			       .node = getenv("CELL_NODE") ?: "",
			       .every_ms = every_ns / 1000000,
			       .started_ns = clock_ns(CLOCK_REALTIME) };
	for (size_t i = 0; !err && i < SIGNALS; i++) {
		struct sender *sender = &otlp->senders[i];

		if (chosen && !strstr(chosen, signals[i].name))
			continue;
		*sender = (struct sender){ .otlp = otlp, .signal = signals[i].name };
		queue_init(&sender->queue);
		err = cell_spawn_task(call, sender_run, sender);
		if (!err && signals[i].fill)
			err = cell_spawn_task(call, signals[i].fill, sender);
	}
	return err;
}

void otlp_close(struct otlp *otlp)
{
	for (size_t i = 0; otlp && i < SIGNALS; i++)
		queue_deinit(&otlp->senders[i].queue);
	free(otlp);
}
