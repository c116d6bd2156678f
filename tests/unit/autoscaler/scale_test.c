#include "autoscaler/scale.h"
#include "test.h"

#define PERIOD_MS 10000
#define MS        UINT64_C(1000000)

/* What each of the ready instances did in the period. */
static const struct {
	struct deploy_scaling targets;
	uint32_t count, ready;
	double cpu, memory, calls, metric;
	uint64_t p99_ms;
	uint32_t result;
	const char *reason;
} cases[] = {
	{ { .cpu_percent = 50 },
	  4,
	  4,
	  .cpu = 75,
	  .result = 6,
	  "cpu is at 150 % of its target" },
	{ { .cpu_percent = 50 },
	  4,
	  4,
	  .cpu = 54,
	  .result = 4,
	  "cpu is at 108 % of its target" },
	{ { .cpu_percent = 50 },
	  4,
	  4,
	  .cpu = 20,
	  .result = 2,
	  "cpu is at 40 % of its target" },
	{ { .cpu_percent = 70 },
	  4,
	  4,
	  .cpu = 99,
	  .result = 10,
	  "cpu is at 141 % of its target" },
	/* Half are not ready: idle for growing, on target for shrinking. */
	{ { .cpu_percent = 50 },
	  4,
	  2,
	  .cpu = 80,
	  .result = 4,
	  "cpu is at 160 % of its target" },
	{ { .cpu_percent = 50 },
	  4,
	  2,
	  .cpu = 20,
	  .result = 3,
	  "cpu is at 40 % of its target" },
	{ { .memory_bytes = 100 },
	  2,
	  2,
	  .memory = 150,
	  .result = 3,
	  "memory is at 150 % of its target" },
	{ { .calls = 2 },
	  2,
	  2,
	  .calls = 40,
	  .result = 6,
	  "calls is at 2000 % of its target; it grows to 6 at most in a period" },
	{ { .calls = 2, .max = 3 },
	  2,
	  2,
	  .calls = 4,
	  .result = 3,
	  "calls is at 200 % of its target; the maximum is 3" },
	{ { .calls = 2, .min = 3 },
	  4,
	  4,
	  .result = 3,
	  "calls is at 0 % of its target; the minimum is 3" },
	{ { .p99_us = 10000 },
	  2,
	  2,
	  .p99_ms = 20,
	  .result = 5,
	  "p99 is at 210 % of its target" },
	{ { .p99_us = 10000 },
	  20,
	  20,
	  .p99_ms = 1,
	  .result = 18,
	  "p99 is at 10 % of its target" },
	{ { .p99_us = 10000 },
	  20,
	  20,
	  .p99_ms = 7,
	  .result = 20,
	  "p99 is at 73 % of its target" },
	{ { .metric_target = 5 },
	  2,
	  2,
	  .metric = 10,
	  .result = 4,
	  "orders is at 200 % of its target" },
	/* The largest wins. A missing figure stops shrinking, but not growing. */
	{ { .cpu_percent = 50, .calls = 2 },
	  4,
	  4,
	  .cpu = 10,
	  .calls = 3,
	  .result = 6,
	  "calls is at 150 % of its target" },
	{ { .cpu_percent = 50, .metric_target = 5 },
	  4,
	  4,
	  .cpu = 10,
	  .result = 4,
	  "orders was not measured" },
	{ { .cpu_percent = 50, .metric_target = 5 },
	  4,
	  4,
	  .cpu = 75,
	  .result = 6,
	  "cpu is at 150 % of its target" },
};

TEST(decides_and_says_why, .times = sizeof cases / sizeof *cases)
{
	typeof(cases[0]) *it = &cases[_i];
	struct deploy_scaling scaling = it->targets;
	double ms = (double)it->ready * PERIOD_MS;
	struct load load = { .calls = 100,
			     .response.max_ns = UINT64_MAX,
			     .measured_ms = (uint64_t)ms,
			     .cpu_us = (uint64_t)(it->cpu * 10 * ms),
			     .memory_bytes_ms = it->memory * ms,
			     .in_flight_ms = it->calls * ms,
			     .has_metric = it->metric > 0,
			     .metric = it->metric * ms / 1000 };
	const struct scale_sample sample = { it->count, it->ready, PERIOD_MS, .load = &load };
	struct scale_memory memory = { 0 };
	struct scale_decision decision;

	scaling.max = scaling.max ?: 100;
	scaling.metric = "orders";
	scaling.cooldown_ms = 1;
	load.response.counts[latency_bucket(it->p99_ms * MS)] = 100;
	decision = scale_decide(&memory, &scaling, &sample, 1000000);
	ck_assert_str_eq(decision.reason, it->reason);
	ck_assert_uint_eq(decision.result, it->result);
}
