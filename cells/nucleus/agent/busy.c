#include "busy.h"

#include <cell/internal/latency.h>

/* An average over a longer time says little about the present. */
#define SPAN_MAX_MS 10000
/* The way to another node costs more than a call that takes less than this. */
#define CALL_MIN_MS 0.1

/* The averages of one instance between two samples. */
struct load {
	double calls_per_ms;
	double handling; /* calls in a handler */
	double waiting;  /* calls before a handler */
	double cpus;
};

static struct load load_between(const struct busy_sample *last, const struct busy_sample *now)
{
	const double span_ms = (double)((now->at_ms - last->at_ms) * now->n_instances);
	const double handling = (now->handler_ms - last->handler_ms) / span_ms;

	return (struct load){
		.calls_per_ms = (now->calls - last->calls) / span_ms,
		.handling = handling,
		.waiting = (now->response_ms - last->response_ms) / span_ms - handling,
		.cpus = (now->cpu_ms - last->cpu_ms) / span_ms,
	};
}

/* Handlers that wait for other cells are no overload: they would wait on any node. */
static bool is_overload(const struct load *load)
{
	const double capacity = load->cpus > 1 ? load->cpus : 1;

	if (load->calls_per_ms <= 0 || capacity / load->calls_per_ms < CALL_MIN_MS)
		return false;
	if (load->handling >= 0.75 && load->waiting >= 1 &&
	    load->waiting >= load->handling / 2)
		return true;
	/* Under cell-host, the queue is inside the program, and counts as handling. */
	return load->cpus >= 0.8 && load->handling + load->waiting >= 2 * capacity;
}

void busy_step(struct busy *busy, const struct busy_sample *sample, size_t n_sharing)
{
	const struct busy_sample last = busy->last;
	const uint64_t now_ms = sample->at_ms;
	struct load load;

	busy->last = *sample;
	busy->due_ms = now_ms + BUSY_PAUSE_MS;
	if (!sample->n_instances || sample->n_instances != last.n_instances ||
	    sample->id_sum != last.id_sum || now_ms <= last.at_ms ||
	    now_ms - last.at_ms > SPAN_MAX_MS)
		return;
	load = load_between(&last, sample);
	if (is_overload(&load)) {
		busy->until_ms = now_ms + BUSY_HOLD_MS;
		busy->calls_per_ms = load.calls_per_ms * (double)sample->n_instances;
		busy->response_us =
			(uint64_t)(1000 * (load.handling + load.waiting) / load.calls_per_ms);
	} else if (now_ms < busy->until_ms) {
		/* The queue is gone because the others help. It would be back without them.
		 */
		if (load.calls_per_ms * (double)n_sharing >= busy->calls_per_ms / 2)
			busy->until_ms = now_ms + BUSY_HOLD_MS;
	} else if (load.handling < 0.5) {
		busy->due_ms = now_ms + BUSY_QUIET_PAUSE_MS;
	}
}

double busy_sum_ms(const uint64_t *counts, size_t n)
{
	double sum_ns = 0;

	/* The buckets below 8 are for less than 4 ns. */
	for (size_t i = 8; i < n && i < LATENCY_BUCKETS; i++) {
		const uint64_t width_ns = UINT64_C(1) << (i / 4 - 2);

		sum_ns += (double)counts[i] * (double)width_ns * (4.5 + (double)(i % 4));
	}
	return sum_ns / 1e6;
}
