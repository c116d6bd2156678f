/*
 * Each instance is asked by a task of its own, which outlives the scrape if it must. A scrape
 * waits for a task only briefly, and not at all for an instance that was silent before. A
 * late answer goes into the next scrape.
 *
 * Counters are sums of how far each instance's counts have risen. So they keep what an
 * instance has told, however it ends.
 */
#include "scrape.h"

#include "calls.h"
#include "exposition.h"
#include "otlp/export.h"
#include "shared.h"
#include "sources.h"
#include "telemetry.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <ops.cell.h>
#include <stdio.h>

#define PATIENCE_MS 250
#define ASK_MS      20000
/* Tasks that a scrape waits for at a time. Each may connect, which cellcore's quota counts.
 */
#define ASKED_MAX 32
/* Gauges from a late answer are shown for so long. */
#define GAUGES_MS 120000
/* An instance that has handed over may be listed until it exits. */
#define ENDED_MS 600000

#define TOTAL_SERIES_MAX    32768
#define INSTANCE_SERIES_MAX 8192

struct watched {
	uint64_t id;
	struct scraper *scraper;
	struct counted counted;
	struct sheet gauges;
	struct list in_awaited;
	uint64_t asked_ms, gauges_ms;
	uint64_t ended_ms; /* 0: it has not handed over */
	bool is_listed;    /* by the last scrape */
	bool is_ready;     /* then */
	bool is_asked;     /* its task runs */
	bool is_silent;    /* the last Ops.Stats has no answer yet, or failed */
};

struct scraper {
	struct watched **all; /* by id */
	size_t n, room;
	struct sheet total;
	struct families families;
	struct task_lock lock;
	struct list awaited; /* the oldest first */
	size_t n_awaited;
	struct condition answered;
	uint64_t start_ns;
};

static const struct family instances = { "cell_instances",
					 TELEMETRY_KIND_GAUGE,
					 "Instances by their state.",
					 { "cell", "version", "state" } };
static const struct family silent = { "cell_instances_silent",
				      TELEMETRY_KIND_GAUGE,
				      "Ready instances that do not answer.",
				      { "cell", "version" } };
static const struct family unhealthy = { "cell_instances_unhealthy",
					 TELEMETRY_KIND_GAUGE,
					 "Ready instances that say that they are unhealthy.",
					 { "cell", "version" } };
static const struct family memory = { "cell_memory_bytes",
				      TELEMETRY_KIND_GAUGE,
				      "Memory of all instances.",
				      { "cell", "version" } };
static const struct family cpu = { "cell_cpu_seconds_total",
				   TELEMETRY_KIND_COUNTER,
				   "CPU time of all instances.",
				   { "cell", "version" } };
static const struct family restarts = { "cell_restarts_total",
					TELEMETRY_KIND_COUNTER,
					"Instances that were started again.",
					{ "cell", "version" } };

/* ---- instances ---- */

struct scraper *scraper_new(void)
{
	struct scraper *scraper = calloc(1, sizeof *scraper);

	if (!scraper)
		return NULL;
	scraper->total.max = TOTAL_SERIES_MAX;
	scraper->start_ns = clock_ns(CLOCK_REALTIME);
	families_init(&scraper->families);
	list_init(&scraper->awaited);
	return scraper;
}

static void watched_free(struct watched *watched)
{
	sheet_clear(&watched->counted.last);
	sheet_clear(&watched->gauges);
	free(watched);
}

void scraper_free(struct scraper *scraper)
{
	if (!scraper)
		return;
	for (size_t i = 0; i < scraper->n; i++)
		watched_free(scraper->all[i]);
	sheet_clear(&scraper->total);
	families_deinit(&scraper->families);
	free(scraper->all);
	free(scraper);
}

/* The revision of a deployed cell, which comes first; else the manifest's label `version`. */
static const char *version_of(const struct core_instance_info *info)
{
	for (size_t i = 0; i < info->n_labels; i++)
		if (starts_with(info->labels[i], "revision=") ||
		    starts_with(info->labels[i], "version="))
			return strchr(info->labels[i], '=') + 1;
	return "";
}

/* NULL without memory. */
static struct watched *watched_get(struct scraper *scraper,
				   const struct core_instance_info *info)
{
	size_t low = 0, high = scraper->n;
	struct watched *watched;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (scraper->all[middle]->id == info->instance)
			return scraper->all[middle];
		if (scraper->all[middle]->id < info->instance)
			low = middle + 1;
		else
			high = middle;
	}
	if (!array_reserve(scraper->all, scraper->room, scraper->n + 1) ||
	    !(watched = calloc(1, sizeof *watched)))
		return NULL;
	watched->id = info->instance;
	watched->scraper = scraper;
	watched->counted.last.max = watched->gauges.max = INSTANCE_SERIES_MAX;
	list_init(&watched->in_awaited);
	(void)snprintf(watched->counted.cell, sizeof watched->counted.cell, "%s", info->cell);
	(void)snprintf(watched->counted.version, sizeof watched->counted.version, "%s",
		       version_of(info));
	memmove(&scraper->all[low + 1], &scraper->all[low],
		(scraper->n++ - low) * sizeof watched);
	return scraper->all[low] = watched;
}

static void forget_ended(struct scraper *scraper)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	size_t n = 0;

	for (size_t i = 0; i < scraper->n; i++) {
		struct watched *watched = scraper->all[i];

		if (watched->is_asked ||
		    (watched->ended_ms ? now_ms - watched->ended_ms < ENDED_MS
				       : watched->is_listed))
			scraper->all[n++] = watched;
		else
			watched_free(watched);
	}
	scraper->n = n;
}

static void count_cpu(struct watched *watched, const struct core_instance_info *info)
{
	struct counted *counted = &watched->counted;

	if (!watched->ended_ms)
		sheet_rise(&watched->scraper->total, &counted->last, &cpu,
			   LABELS(counted->cell, counted->version),
			   &(struct reading){ .value = (double)info->cpu_us / 1e6 });
}

int scrape_hand_over(struct cell_call *call, void *self, const struct figures_stats *in)
{
	struct scraper *scraper = ((struct telemetry *)self)->scraper;
	const struct cell_peer *peer = cell_call_peer(call);
	const struct core_list_request request = { .cell = peer->cell,
						   .after = peer->instance - 1 };
	struct core_instance_page page = { 0 };
	struct watched *watched;
	int r = peer->is_outside ? 0 : core_list_instances(call, &request, &page);

	if (r < 0)
		return r;
	if (!page.n_instances || page.instances[0].instance != peer->instance)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only a running instance of this node has counts to hand over");
	watched = watched_get(scraper, &page.instances[0]);
	if (!watched)
		return no_memory(cell_error_slot(call), "the counts of %s", peer->cell);
	if (watched->ended_ms)
		return 0;
	count_cpu(watched, &page.instances[0]);
	calls_take(&scraper->total, &watched->gauges, &watched->counted, in);
	watched->ended_ms = clock_ms(CLOCK_MONOTONIC);
	sheet_clear(&watched->counted.last);
	sheet_clear(&watched->gauges);
	/* A scrape that runs has not marked all its instances yet. */
	if (!scraper->lock.is_held)
		forget_ended(scraper);
	return 0;
}

/* ---- asking ---- */

static void await_no_more(struct watched *watched)
{
	if (list_is_empty(&watched->in_awaited))
		return;
	list_unlink(&watched->in_awaited);
	watched->scraper->n_awaited--;
	condition_wake(&watched->scraper->answered);
}

static void ask_task(struct cell_call *call, void *userdata)
{
	static struct cell_ref none = { .cell = "" };
	static const char name[] = "cell.ops.v1.Ops/Stats";
	const struct cell_method method = {
		.name = "Stats",
		.full_name = name,
		.hash = cell_method_hash(name),
		.channel = CELL_CHANNEL_OPS,
		.in = &common_empty_type,
		.out = &figures_stats_type,
	};
	struct watched *watched = userdata;
	struct cell_call *to =
		cell_within_ms(cell_to(call, watched->counted.cell, watched->id), ASK_MS);
	struct sheet gauges = { .max = INSTANCE_SERIES_MAX };
	struct ops_health_report health;
	struct figures_stats stats;

	cell_idle_begin(call);
	watched->is_silent =
		cell_invoke(to, &none, &method, &(struct common_empty){ 0 }, &stats) < 0;
	if (!watched->is_silent && !watched->ended_ms) {
		calls_take(&watched->scraper->total, &gauges, &watched->counted, &stats);
		sources_ask(to, watched->counted.cell, &stats, &watched->scraper->families,
			    &gauges);
		if (ops_health(to, &health) == 0)
			sheet_add(&gauges, &unhealthy,
				  LABELS(watched->counted.cell, watched->counted.version),
				  !health.healthy && !health.draining);
	}
	cell_idle_end(call);
	sheet_clear(&watched->gauges);
	watched->gauges = gauges;
	watched->gauges_ms = clock_ms(CLOCK_MONOTONIC);
	watched->is_asked = false;
	await_no_more(watched);
}

/* Wait until at most N tasks are awaited. */
static int await(struct cell_call *call, struct scraper *scraper, size_t n)
{
	int r = 0;

	while (r == 0 && scraper->n_awaited > n) {
		struct watched *oldest =
			list_first(&scraper->awaited, struct watched, in_awaited);
		const uint64_t waited_ms = clock_ms(CLOCK_MONOTONIC) - oldest->asked_ms;

		if (waited_ms >= PATIENCE_MS)
			await_no_more(oldest);
		else
			r = condition_wait_ms(&scraper->answered, call,
					      PATIENCE_MS - waited_ms);
	}
	return r;
}

static int ask(struct cell_call *call, struct watched *watched)
{
	struct scraper *scraper = watched->scraper;
	int r = await(call, scraper, ASKED_MAX - 1);

	if (r < 0 || watched->is_asked || watched->ended_ms)
		return r;
	r = cell_spawn_task(call, ask_task, watched);
	if (r < 0)
		return r;
	if (!watched->is_silent) {
		list_append(&scraper->awaited, &watched->in_awaited);
		scraper->n_awaited++;
	}
	watched->is_asked = watched->is_silent = true;
	watched->asked_ms = clock_ms(CLOCK_MONOTONIC);
	return 0;
}

/* ---- a scrape ---- */

static int take_instance(struct cell_call *call, struct scraper *scraper,
			 const struct core_instance_info *info, struct sheet *now)
{
	static const char *const states[] = { "starting", "ready",  "draining",
					      "gone",     "failed", "backoff" };
	struct watched *watched = watched_get(scraper, info);
	const char *version;

	if (!watched)
		return no_memory(cell_error_slot(call), "the counts of %s", info->cell);
	version = watched->counted.version;
	watched->is_listed = true;
	watched->is_ready = info->state == CORE_INSTANCE_STATE_READY;
	count_cpu(watched, info);
	sheet_raise(&scraper->total, &restarts, LABELS(info->cell, version), info->restarts);
	sheet_add(now, &memory, LABELS(info->cell, version), (double)info->memory_bytes);
	if ((size_t)info->state < sizeof states / sizeof *states)
		sheet_add(now, &instances, LABELS(info->cell, version, states[info->state]),
			  1);
	return watched->is_ready ? ask(call, watched) : 0;
}

static int take_instances(struct cell_call *call, struct scraper *scraper, struct sheet *now)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct core_list_request request = { .cell = "" };
	struct core_instance_page page = { .more = true };
	int r = 0;

	for (size_t i = 0; i < scraper->n; i++)
		scraper->all[i]->is_listed = false;
	while (r == 0 && page.more) {
		r = core_list_instances(call, &request, &page);
		for (size_t i = 0; r == 0 && i < page.n_instances; i++) {
			request.after = page.instances[i].instance;
			r = take_instance(call, scraper, &page.instances[i], now);
		}
		cell_rewind(call, mark);
	}
	r = r ?: await(call, scraper, 0);
	/* After a failure, none that lives may be forgotten: it would be counted again. */
	for (size_t i = 0; r < 0 && i < scraper->n; i++)
		scraper->all[i]->is_listed = true;
	return r;
}

static void take_answers(struct scraper *scraper, struct sheet *now)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	for (size_t i = 0; i < scraper->n; i++) {
		const struct watched *watched = scraper->all[i];

		if (!watched->is_listed || !watched->is_ready || watched->ended_ms)
			continue;
		sheet_add(now, &silent,
			  LABELS(watched->counted.cell, watched->counted.version),
			  watched->is_silent);
		if (!watched->is_silent && now_ms - watched->gauges_ms < GAUGES_MS)
			sheet_merge(now, &watched->gauges);
	}
}

/* What this cell knows of itself. */
static void own_figures(struct telemetry *telemetry, struct sheet *sheet)
{
	static const struct family dropped = { "cell_telemetry_dropped_total",
					       TELEMETRY_KIND_COUNTER,
					       "Spans and samples that are lost.",
					       { "reason" } };
	const struct metrics_counts *counts = metrics_counts(telemetry->metrics);

	otlp_figures(telemetry->otlp, sheet);
	sheet_add(sheet, &dropped, LABELS("unsent"), (double)telemetry->dropped_by_programs);
	sheet_add(sheet, &dropped, LABELS("refused"),
		  (double)(telemetry->refused + counts->refused +
			   telemetry->scraper->families.refused));
	sheet_add(sheet, &dropped, LABELS("no_room"),
		  (double)(counts->no_room + telemetry->scraper->total.no_room));
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct telemetry_family *)a)->name,
		      ((const struct telemetry_family *)b)->name);
}

int scrape_take(struct cell_call *call, struct telemetry *telemetry,
		struct telemetry_snapshot_report *out)
{
	struct scraper *scraper = telemetry->scraper;
	struct cell_arena *arena = cell_arena(call);
	cell_cleanup(sheet_clear) struct sheet now = { .max = TOTAL_SERIES_MAX };
	int r;

	*out = (struct telemetry_snapshot_report){ .start_ns = scraper->start_ns };
	r = sources_ask_node(call, &now, &out->node) ?: task_lock_take(&scraper->lock, call);
	if (r < 0)
		return r;
	r = take_instances(call, scraper, &now);
	task_lock_release(&scraper->lock);
	if (r < 0)
		return r;
	take_answers(scraper, &now);
	shared_read(telemetry->shared);
	own_figures(telemetry, &now);
	forget_ended(scraper);
	out->time_ns = clock_ns(CLOCK_REALTIME);
	if (!sheet_export(&scraper->total, arena, out) || !sheet_export(&now, arena, out) ||
	    !exposition_add_metrics(out, telemetry->metrics, arena))
		return no_memory(cell_error_slot(call), "all metrics");
	sheet_sweep(&scraper->total);
	qsort((void *)out->metrics, out->n_metrics, sizeof *out->metrics, by_name);
	sources_start_checks(call, out);
	return 0;
}

int scrape_text(struct cell_call *call, struct telemetry *telemetry, const char **ret_text)
{
	struct telemetry_snapshot_report report;
	int r = scrape_take(call, telemetry, &report);

	if (r < 0)
		return r;
	*ret_text = exposition_text(&report, cell_arena(call));
	return *ret_text ? 0 : no_memory(cell_error_slot(call), "the text of all metrics");
}
