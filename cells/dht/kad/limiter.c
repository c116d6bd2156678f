#include "limiter.h"

#include <cell/internal/bucket.h>
#include <errno.h>
#include <stdlib.h>

int kad_limiter_init(struct kad_limiter *limiter, size_t n_buckets)
{
	*limiter = (struct kad_limiter){ calloc(n_buckets, sizeof(uint64_t)), n_buckets };
	return limiter->full_ns ? 0 : -ENOMEM;
}

void kad_limiter_deinit(struct kad_limiter *limiter)
{
	free(limiter->full_ns);
	limiter->full_ns = NULL;
}

static uint64_t *bucket_of(const struct kad_limiter *limiter, uint64_t source, unsigned which)
{
	return &limiter->full_ns[(uint32_t)(source >> (32 * which)) % limiter->n];
}

static uint64_t debt_ns(const struct kad_limiter *limiter, uint64_t source, uint64_t now_ns)
{
	uint64_t a = *bucket_of(limiter, source, 0), b = *bucket_of(limiter, source, 1);

	return bucket_debt_ns(a < b ? a : b, now_ns);
}

bool kad_limiter_allows(const struct kad_limiter *limiter, uint64_t source, uint64_t burst_ns,
			uint64_t now_ns)
{
	return debt_ns(limiter, source, now_ns) < burst_ns;
}

void kad_limiter_charge(struct kad_limiter *limiter, uint64_t source, uint64_t cost_ns,
			uint64_t now_ns)
{
	uint64_t full_ns = now_ns + debt_ns(limiter, source, now_ns) + cost_ns;

	for (unsigned i = 0; i < 2; i++)
		if (*bucket_of(limiter, source, i) < full_ns)
			*bucket_of(limiter, source, i) = full_ns;
}
