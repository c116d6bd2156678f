/*
 * Rate limits for any number of sources in fixed memory. A secret hash gives each source
 * two token buckets, which it may share with others. It passes while either has tokens.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct kad_limiter {
	uint64_t *full_ns; /* when each bucket is full again */
	size_t n;
};

/* 0 or -ENOMEM. */
int kad_limiter_init(struct kad_limiter *limiter, size_t n_buckets);
void kad_limiter_deinit(struct kad_limiter *limiter);

/* SOURCE is a hash that the source cannot predict. Its debt may reach BURST_NS. */
bool kad_limiter_allows(const struct kad_limiter *limiter, uint64_t source, uint64_t burst_ns,
			uint64_t now_ns);
/* The source has used what it earns in COST_NS. */
void kad_limiter_charge(struct kad_limiter *limiter, uint64_t source, uint64_t cost_ns,
			uint64_t now_ns);
