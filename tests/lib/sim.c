#include "sim.h"

#include <cell/internal/invariant.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

const bool cell_wants_costly_checks = true;

struct sim sim;

/* A binary heap of sim.n_events. */
static struct queued {
	struct sim_event event;
	uint64_t order;
} * heap;
static size_t heap_max;
static uint64_t n_posted;

static unsigned *sides;
static size_t n_sides;

void sim_begin(uint64_t seed)
{
	while (sim.n_events)
		free(heap[--sim.n_events].event.data);
	sim = (struct sim){ .seed = seed };
	n_sides = 0;
	draw_state = seed;
}

uint64_t sim_setting(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);
	uint64_t number;
	char *end;

	if (!text || !*text)
		return otherwise;
	number = strtoull(text, &end, 10);
	if (*end || *text == '-') {
		(void)fprintf(stderr, "%s is '%s'; set it to a whole number\n", name, text);
		exit(2);
	}
	return number;
}

void sim_fail(const char *file, int line, const char *condition, const char *format, ...)
{
	va_list arguments;

	(void)fflush(stdout);
	(void)fprintf(stderr,
		      "SIM_SEED=%" PRIu64 " step %" PRIu64 ", time %" PRIu64
		      "%s%s: violated:",
		      sim.seed, sim.step, sim.now, *sim.scene ? ", " : "", sim.scene);
	va_start(arguments, format);
	(void)vfprintf(stderr, format, arguments);
	va_end(arguments);
	(void)fprintf(stderr, "\n%s:%d: not so: %s\n", file, line, condition);
	_exit(1);
}

static bool is_before(const struct queued *a, const struct queued *b)
{
	return a->event.at != b->event.at ? a->event.at < b->event.at : a->order < b->order;
}

void sim_post(struct sim_event event)
{
	const struct queued new = { event, sim.mixes_ties ? 0 : n_posted++ };
	size_t i = sim.n_events++;

	if (i == heap_max) {
		heap_max = 2 * i + 64;
		heap = reallocarray(heap, heap_max, sizeof *heap);
		claim(heap, "the test has memory");
	}
	for (; i > 0 && is_before(&new, &heap[(i - 1) / 2]); i = (i - 1) / 2)
		heap[i] = heap[(i - 1) / 2];
	heap[i] = new;
}

void sim_post_copy(uint64_t at, unsigned from, unsigned to, const void *bytes, size_t len)
{
	void *copy = malloc(len ? len : 1);

	claim(copy, "the test has memory");
	sim_post((struct sim_event){ at, from, to, len, memcpy(copy, bytes, len) });
}

uint64_t sim_due(void)
{
	return sim.n_events ? heap[0].event.at : SIM_NEVER;
}

bool sim_next(uint64_t until, struct sim_event *ret_event)
{
	struct queued last;
	size_t i = 0;

	sim.now = MAX(sim.now, MIN(sim_due(), until));
	if (!sim.n_events || sim_due() > until)
		return false;
	*ret_event = heap[0].event;
	last = heap[--sim.n_events];
	for (size_t child; (child = 2 * i + 1) < sim.n_events; i = child) {
		child +=
			child + 1 < sim.n_events && is_before(&heap[child + 1], &heap[child]);
		if (!is_before(&heap[child], &last))
			break;
		heap[i] = heap[child];
	}
	heap[i] = last;
	return true;
}

uint64_t sim_arrival(void)
{
	bool straggles = draw_percent(sim.weather.straggle_percent);

	return sim.now + sim.weather.latency +
	       draw(straggles ? sim.weather.straggle : sim.weather.delay);
}

void sim_send(unsigned from, unsigned to, const void *bytes, size_t len)
{
	if (sim_side(from) != sim_side(to) || draw_percent(sim.weather.loss_percent))
		return;
	sim_post_copy(sim_arrival(), from, to, bytes, len);
	if (draw_percent(sim.weather.repeat_percent))
		sim_post_copy(sim.now + sim.weather.latency + draw(sim.weather.straggle),
			      from, to, bytes, len);
}

unsigned sim_side(size_t node)
{
	return node < n_sides ? sides[node] : 0;
}

void sim_set_side(size_t node, unsigned side)
{
	if (node >= n_sides) {
		sides = reallocarray(sides, node + 1, sizeof *sides);
		claim(sides, "the test has memory");
		while (n_sides <= node)
			sides[n_sides++] = 0;
	}
	sides[node] = side;
}

static int by_value(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

void sim_sort(double *values, size_t n)
{
	qsort(values, n, sizeof *values, by_value);
}
