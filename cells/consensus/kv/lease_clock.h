/*
 * When leases end, as the leader counts: ids with a time each, the earliest first. Time is an
 * argument.
 */
#pragma once

#include <cell/internal/hash.h>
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
	bool is_new;    /* its time has yet to begin */
	bool is_ending; /* that it is over was proposed: keeping it has to wait */
};

/* A zeroed one is empty. */
struct lease_clock {
	struct hash ids;
	struct lease_timer **heap;
	size_t n, room;
};

void lease_clock_deinit(struct lease_clock *clock);

/*
 * ID, made if it is not there, has this time, which begins when it is looked at next: until
 * then it comes first. 0 or -ENOMEM.
 */
int lease_set(struct lease_clock *clock, uint64_t id, uint64_t ttl_ns, uint64_t granted);
struct lease_timer *lease_find(const struct lease_clock *clock, uint64_t id);
/* Its time has begun, and ends at END_NS. */
void lease_move(struct lease_clock *clock, struct lease_timer *timer, uint64_t end_ns);
void lease_remove(struct lease_clock *clock, uint64_t id);
/* The one that ends first, or NULL. */
struct lease_timer *lease_first(const struct lease_clock *clock);
