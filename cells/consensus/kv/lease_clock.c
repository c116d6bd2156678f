#include "lease_clock.h"

#include <cell/internal/array.h>
#include <errno.h>
#include <stdlib.h>

static uint64_t hash_of(uint64_t id)
{
	return hash_bytes(0, &id, sizeof id);
}

void lease_clock_deinit(struct lease_clock *clock)
{
	for (size_t i = 0; i < clock->n; i++)
		free(clock->heap[i]);
	free(clock->heap);
	hash_deinit(&clock->ids);
	*clock = (struct lease_clock){ 0 };
}

static void place(struct lease_clock *clock, struct lease_timer *timer, size_t at)
{
	clock->heap[at] = timer;
	timer->place = at;
}

/* Move TIMER up or down the heap to its place. */
static void sift(struct lease_clock *clock, struct lease_timer *timer)
{
	size_t at = timer->place;

	while (at > 0 && clock->heap[(at - 1) / 2]->end_ns > timer->end_ns) {
		place(clock, clock->heap[(at - 1) / 2], at);
		at = (at - 1) / 2;
	}
	for (size_t child; (child = 2 * at + 1) < clock->n; at = child) {
		if (child + 1 < clock->n &&
		    clock->heap[child + 1]->end_ns < clock->heap[child]->end_ns)
			child++;
		if (clock->heap[child]->end_ns >= timer->end_ns)
			break;
		place(clock, clock->heap[child], at);
	}
	place(clock, timer, at);
}

struct lease_timer *lease_find(const struct lease_clock *clock, uint64_t id)
{
	struct hash_link *link = hash_first(&clock->ids, hash_of(id));

	while (link && ((struct lease_timer *)link)->id != id)
		link = hash_next(link);
	return (struct lease_timer *)link;
}

static struct lease_timer *timer_new(struct lease_clock *clock, uint64_t id)
{
	struct lease_timer *timer;

	if (!array_reserve(clock->heap, clock->room, clock->n + 1))
		return NULL;
	timer = calloc(1, sizeof *timer);
	if (!timer || hash_add(&clock->ids, &timer->link, hash_of(id)) < 0) {
		free(timer);
		return NULL;
	}
	timer->id = id;
	timer->end_ns = UINT64_MAX;
	place(clock, timer, clock->n++);
	return timer;
}

int lease_set(struct lease_clock *clock, uint64_t id, uint64_t ttl_ns, uint64_t granted)
{
	struct lease_timer *timer = lease_find(clock, id);

	if (!timer)
		timer = timer_new(clock, id);
	if (!timer)
		return -ENOMEM;
	timer->ttl_ns = ttl_ns;
	timer->granted = granted;
	timer->is_ending = false;
	timer->is_new = true;
	timer->end_ns = 0;
	sift(clock, timer);
	return 0;
}

void lease_move(struct lease_clock *clock, struct lease_timer *timer, uint64_t end_ns)
{
	cell_assert(end_ns >= timer->end_ns);
	timer->end_ns = end_ns;
	timer->is_new = false;
	sift(clock, timer);
}

void lease_remove(struct lease_clock *clock, uint64_t id)
{
	struct lease_timer *timer = lease_find(clock, id);
	struct lease_timer *last;

	if (!timer)
		return;
	cell_assert(clock->heap[timer->place] == timer);
	hash_remove(&clock->ids, &timer->link);
	last = clock->heap[--clock->n];
	if (last != timer) {
		last->place = timer->place;
		sift(clock, last);
	}
	free(timer);
}

struct lease_timer *lease_first(const struct lease_clock *clock)
{
	return clock->n ? clock->heap[0] : NULL;
}

void lease_clock_assert(const struct lease_clock *clock)
{
	cell_assert(clock->ids.n == clock->n);
	for (size_t i = 0; i < clock->n; i++) {
		cell_assert(clock->heap[i]->place == i);
		cell_assert(i == 0 || clock->heap[(i - 1) / 2]->end_ns <= clock->heap[i]->end_ns);
	}
}
