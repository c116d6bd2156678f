/*
 * hedged N: call flaky N times, and print the 99th percentile in microseconds. A function
 * hedges, or with -DCLIENT the client does. With -DPLAIN a pool just spreads the calls.
 * hedged N MS: before that, make one instance slow by MS.
 * hedged N MS COMMAND: and then run COMMAND.
 */
#include "expect.h"

#include <cell/extend.h>
#include <cell/resilience.h>

#ifdef CLIENT
[[cell::remote(flaky = "flaky"), resilience::hedge("5ms")]];
#else
[[cell::remote(flaky = "flaky")]];
#endif

#if !defined(CLIENT) && !defined(PLAIN)
[[resilience::hedge("5ms")]]
#endif
static int get(struct cell_call *call, struct flaky_tally *out)
{
	return flaky_get(call, &(struct flaky_wish){ 0 }, out);
}

static int by_value(const void *a, const void *b)
{
	return (*(const uint64_t *)a > *(const uint64_t *)b) - (*(const uint64_t *)a < *(const uint64_t *)b);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("hedged"), *to = call;
	const size_t n = strtoul(argv[1], NULL, 10);
	uint64_t *took_ns = calloc(n, sizeof *took_ns);
	struct flaky_tally tally;

	if (argc > 2)
		EXPECT(flaky_slow(call, &(struct flaky_delay){ (uint32_t)atoi(argv[2]) }) == 0);
	if (argc > 3)
		EXPECT(system(argv[3]) == 0);
#ifdef PLAIN
	struct cell_pool *pool = cell_pool_open(call, "flaky", CELL_POOL_ROUND_ROBIN);
#endif
	for (size_t i = 0; i < n; i++) {
		const uint64_t began_ns = cell_now_ns();

#ifdef PLAIN
		EXPECT(pool && (to = cell_pool_next(pool, call)));
#endif
		EXPECT(get(to, &tally) == 0);
		took_ns[i] = cell_now_ns() - began_ns;
	}
	qsort(took_ns, n, sizeof *took_ns, by_value);
	printf("%" PRIu64 "\n", took_ns[n * 99 / 100] / 1000);
	return cell_exit(call, 0);
}
