#include <cell/internal/latency.h>

uint64_t latency_quantile(const struct latency *latency, double q)
{
	uint64_t n = 0, seen = 0, rank;

	for (unsigned i = 0; i < LATENCY_BUCKETS; i++)
		n += latency->counts[i];
	if (n == 0)
		return 0;
	rank = (uint64_t)((double)n * q);
	for (unsigned i = 0; i < LATENCY_BUCKETS; i++) {
		uint64_t edge;

		seen += latency->counts[i];
		if (seen <= rank)
			continue;
		if (i < 4)
			return i + 1;
		edge = (4ull + i % 4 + 1) << (i / 4 - 2);
		return edge < latency->max_ns ? edge : latency->max_ns;
	}
	return latency->max_ns;
}
