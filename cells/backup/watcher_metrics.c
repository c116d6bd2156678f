/* The checks of `cell health` as metrics. They take longer than a scrape waits. */
#include "backup.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/owner.h>
#include <cell/internal/samples.h>

/* From the end of one run of the checks to the start of the next. */
#define PAUSE_MS 20000
/* Older results are not shown. */
#define STALE_MS 600000

int samples_publish(struct cell_call *call, void *userdata, const struct ops_sample_list *in)
{
	struct watcher *watcher = &((struct backups *)userdata)->watcher;
	const int err = owner_check(call);

	if (err)
		return err;
	cell_arena_deinit(&watcher->samples_arena);
	watcher->samples_arena = (struct cell_arena){ 0 };
	watcher->samples = message_clone(&watcher->samples_arena, &ops_sample_list_type, in);
	if (!watcher->samples)
		return no_memory(cell_error_slot(call), "the metrics of the checks");
	watcher->published_ms = clock_ms(CLOCK_MONOTONIC);
	return 0;
}

static void measure_task(struct cell_call *call, void *userdata)
{
	struct backups *self = userdata;
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	cell_idle_begin(call);
	if (watcher_run(self, call, "--measure") < 0 && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "alert", "not_measured", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	cell_idle_end(call);
	self->watcher.measured_ms = clock_ms(CLOCK_MONOTONIC);
	self->watcher.is_measuring = false;
}

int samples_collect(struct cell_call *call, void *userdata, struct ops_sample_list *out)
{
	struct backups *self = userdata;
	struct watcher *watcher = &self->watcher;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const uint64_t age_ms = now_ms - watcher->published_ms;
	struct samples samples;
	const struct ops_sample_list *last;
	const int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	if (!watcher->is_measuring &&
	    (!watcher->measured_ms || now_ms - watcher->measured_ms >= PAUSE_MS))
		watcher->is_measuring = cell_spawn_task(self->root, measure_task, self) == 0;
	SAMPLE(&samples, GAUGE, "health_age_seconds",
	       "Since this node last ran the checks of `cell health --mesh`.",
	       (double)age_ms / 1e3);
	if (!watcher->samples || age_ms > STALE_MS)
		return samples.err;
	last = message_clone(cell_arena(call), &ops_sample_list_type, watcher->samples);
	if (!last)
		return no_memory(cell_error_slot(call), "the metrics of the checks");
	for (size_t i = 0; i < last->n_samples; i++)
		samples_add(&samples, last->samples[i]);
	return samples.err;
}
