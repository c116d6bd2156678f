#include "nucleus/agent/busy.h"
#include "test.h"

#include <cell/internal/latency.h>

static struct busy busy;
static struct busy_sample sample = { .n_instances = 1, .id_sum = 7 };

/* The averages of one second. */
struct second {
	double calls, handling, waiting, cpus;
	size_t n_sharing;
};

static bool is_busy_after(struct second second)
{
	if (!busy.last.n_instances)
		busy_step(&busy, &sample, 0);
	sample.at_ms += 1000;
	sample.calls += second.calls;
	sample.handler_ms += 1000 * second.handling;
	sample.response_ms += 1000 * (second.handling + second.waiting);
	sample.cpu_ms += 1000 * second.cpus;
	busy_step(&busy, &sample, second.n_sharing);
	return sample.at_ms < busy.until_ms;
}

static const struct second queue = { .calls = 10, .handling = 1, .waiting = 11 };

TEST(a_queue_before_a_working_handler_is_an_overload)
{
	ck_assert(!is_busy_after((struct second){ .calls = 10, .handling = 1, .cpus = 1 }));
	ck_assert(
		!is_busy_after((struct second){ .calls = 99, .handling = .2, .waiting = 2 }));
	ck_assert(is_busy_after(queue));
	ck_assert_uint_eq(busy.response_us, 1200000);
}

TEST(handlers_that_wait_for_others_are_no_overload)
{
	ck_assert(!is_busy_after(
		(struct second){ .calls = 900, .handling = 64, .waiting = 3, .cpus = .3 }));
}

TEST(a_queue_inside_the_program_is_an_overload_once_the_cpu_is_used_up)
{
	ck_assert(!is_busy_after((struct second){ .calls = 90, .handling = 4, .cpus = 4 }));
	ck_assert(is_busy_after((struct second){ .calls = 90, .handling = 12, .cpus = 1 }));
}

TEST(cheap_calls_never_spill_over)
{
	ck_assert(!is_busy_after(
		(struct second){ .calls = 20000, .handling = 1, .waiting = 63, .cpus = 1 }));
}

TEST(it_stays_busy_while_the_shared_calls_would_be_too_many)
{
	struct second shared = { .calls = 4, .handling = .4, .n_sharing = 3 };

	ck_assert(is_busy_after(queue));
	for (int i = 0; i < 20; i++)
		ck_assert(is_busy_after(shared));
	shared.calls = 1;
	for (int ms = 1000; ms < BUSY_HOLD_MS; ms += 1000)
		ck_assert(is_busy_after(shared));
	ck_assert(!is_busy_after(shared));
	ck_assert_uint_eq(busy.due_ms, sample.at_ms + BUSY_QUIET_PAUSE_MS);
}

TEST(the_sums_of_another_instance_are_not_compared)
{
	ck_assert(!is_busy_after((struct second){ 0 }));
	sample.id_sum++;
	ck_assert(!is_busy_after(queue));
	ck_assert(is_busy_after(queue));
}

TEST(a_histogram_gives_its_sum_within_an_eighth)
{
	for (uint64_t ns = 1000; ns < 4000000000; ns += ns / 3) {
		struct latency latency = { 0 };

		latency_add(&latency, ns);
		ck_assert_double_eq_tol(busy_sum_ms(latency.counts, LATENCY_BUCKETS) * 1e6,
					(double)ns, (double)ns / 8);
	}
}
