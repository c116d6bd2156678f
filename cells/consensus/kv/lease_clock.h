/* The leader's timers of leases: a heap by their end, and a hash table by their id. */
#pragma once

#include <cell/internal/hash.h>
#include <cell/internal/invariant.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lease_timer {
	struct hash_link link; /* by id */
	uint64_t id;
	uint64_t ttl_ns;
	uint64_t end_ns;
	uint64_t granted;
	size_t place;   /* in the heap */
	bool is_new;    /* its time has not started */
	bool is_ending; /* its expiry was proposed */
};

/* A zeroed one is empty. */
struct lease_clock {
	struct hash ids;
	struct lease_timer **heap;
	size_t n, room;
};

void lease_clock_deinit(struct lease_clock *clock);

/* Add or reset the timer of ID. It is new and due until lease_move(). 0 or -ENOMEM. */
int lease_set(struct lease_clock *clock, uint64_t id, uint64_t ttl_ns, uint64_t granted);
struct lease_timer *lease_find(const struct lease_clock *clock, uint64_t id);
/* Let TIMER end at END_NS, which is not before its present end. */
void lease_move(struct lease_clock *clock, struct lease_timer *timer, uint64_t end_ns);
void lease_remove(struct lease_clock *clock, uint64_t id);
/* The timer that ends first, or NULL. */
struct lease_timer *lease_first(const struct lease_clock *clock);
/* Assert that the heap is in order, and has the same timers as the hash table. */
COSTLY_CHECK void lease_clock_assert(const struct lease_clock *clock);
