#include "held.h"

#include <cell/internal/array.h>
#include <stdlib.h>
#include <string.h>

static bool is_before(const struct held_packet *a, const struct held_packet *b)
{
	return a->leaves_ns != b->leaves_ns ? a->leaves_ns < b->leaves_ns
					    : a->number < b->number;
}

static void swap(struct held_packet **a, struct held_packet **b)
{
	struct held_packet *packet = *a;

	*a = *b;
	*b = packet;
}

static void rise(struct held *held, size_t i)
{
	for (size_t above = (i - 1) / 2; i > 0 && is_before(held->heap[i], held->heap[above]);
	     i = above, above = (i - 1) / 2)
		swap(&held->heap[i], &held->heap[above]);
}

static void sink(struct held *held, size_t i)
{
	for (;;) {
		size_t first = i;

		for (size_t below = 2 * i + 1; below <= 2 * i + 2 && below < held->n; below++)
			if (is_before(held->heap[below], held->heap[first]))
				first = below;
		if (first == i)
			return;
		swap(&held->heap[i], &held->heap[first]);
		i = first;
	}
}

void held_deinit(struct held *held)
{
	for (size_t i = 0; i < held->n; i++)
		free(held->heap[i]);
	free(held->heap);
	*held = (struct held){ 0 };
}

static bool make_room(struct held *held, size_t len)
{
	return held->n != HELD_MAX && held->bytes + len <= HELD_BYTES_MAX &&
	       array_reserve(held->heap, held->capacity, held->n + 1);
}

bool held_add(struct held *held, void *flow, bool is_in, const uint8_t *bytes, size_t len,
	      uint64_t leaves_ns)
{
	struct held_packet *packet =
		make_room(held, len) ? malloc(sizeof *packet + len) : NULL;

	if (!packet)
		return false;
	*packet = (struct held_packet){ .leaves_ns = leaves_ns,
					.number = held->next_number++,
					.flow = flow,
					.is_in = is_in,
					.len = (uint32_t)len };
	memcpy(packet->bytes, bytes, len);
	held->bytes += len;
	held->heap[held->n++] = packet;
	rise(held, held->n - 1);
	return true;
}

uint64_t held_next_ns(const struct held *held)
{
	return held->n ? held->heap[0]->leaves_ns : UINT64_MAX;
}

struct held_packet *held_take(struct held *held, uint64_t now_ns)
{
	struct held_packet *packet;

	if (held_next_ns(held) > now_ns || held->n == 0)
		return NULL;
	packet = held->heap[0];
	held->heap[0] = held->heap[--held->n];
	held->bytes -= packet->len;
	sink(held, 0);
	return packet;
}

void held_forget(struct held *held, const void *flow)
{
	for (size_t i = 0; i < held->n; i++)
		if (held->heap[i]->flow == flow)
			held->heap[i]->flow = NULL;
}
