#include "timing.h"

#include "../hist.h"
#include "../table.h"

#include <errno.h>
#include <time.h>

#define REST_MS     600 /* longer than a commit stays in memory alone */
#define REST_CPU_NS 2000000

uint64_t timing_random(uint64_t n)
{
	static uint64_t state = UINT64_C(88172645463325252);

	return table_random(&state) % n;
}

double timing_p50_us(const struct scale_side *side,
		     void (*operation)(const struct scale_side *side))
{
	static struct hist hist;
	uint64_t now = bench_now_ns();
	uint64_t warm = now + (uint64_t)side->round_ms * 1000000 / 4;
	uint64_t end = now + (uint64_t)side->round_ms * 1000000;

	hist_reset(&hist);
	while (now < end || hist.count == 0) {
		uint64_t began = now;

		operation(side);
		now = bench_now_ns();
		if (began >= warm)
			hist_add(&hist, now - began);
	}
	return hist_percentile(&hist, 0.5) / 1e3;
}

double timing_us_since(uint64_t began_ns)
{
	return (double)(bench_now_ns() - began_ns) / 1e3;
}

void timing_sleep_ms(unsigned ms)
{
	struct timespec left = { .tv_sec = ms / 1000,
				 .tv_nsec = (long)(ms % 1000) * 1000000 };

	while (nanosleep(&left, &left) < 0 && errno == EINTR)
		;
}

void timing_await_rest(pid_t pid)
{
	uint64_t before;

	do {
		before = bench_cpu_ns(pid);
		timing_sleep_ms(REST_MS);
	} while (bench_cpu_ns(pid) - before > REST_CPU_NS);
}
