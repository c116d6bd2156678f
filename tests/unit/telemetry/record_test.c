/* The count of dropped records, with a clock and a connection that the test controls. */
#include "test.h"

#include <pthread.h>
#include <time.h>

#define cell_post     fake_post
#define clock_gettime fake_clock
static int fake_clock(clockid_t clock, struct timespec *ret_now);
#include "telemetry/client/record.c" // NOLINT(bugprone-suspicious-include)

#define THREADS 4

static time_t now_s = 1;
static bool is_down;
static _Atomic uint64_t n_reported;
static pthread_barrier_t all_post;

static int fake_clock(clockid_t, struct timespec *ret_now)
{
	*ret_now = (struct timespec){ .tv_sec = now_s };
	return 0;
}

int fake_post(struct cell_call *, struct cell_ref *, const struct cell_method *,
	      const void *in)
{
	const struct telemetry_batch *batch = in;

	(void)pthread_barrier_wait(&all_post);
	if (is_down)
		return CELL_UNAVAILABLE;
	n_reported += batch->dropped;
	return 0;
}

static void *measure(void *times)
{
	struct cell_call *call = cell_open("measured");
	const char *const none[] = { NULL };
	uint64_t scope[CELL_TELEMETRY_SCOPE_WORDS];

	for (int i = 0; i < *(int *)times; i++) {
		cell_telemetry_begin(call, scope);
		(void)cell_telemetry_end(call, scope, 0, "span", none, none);
	}
	cell_close(call);
	return NULL;
}

static void measure_in_threads(int times)
{
	pthread_t threads[THREADS];

	for (int i = 0; i < THREADS; i++)
		ck_assert_int_eq(pthread_create(&threads[i], NULL, measure, &times), 0);
	for (int i = 0; i < THREADS; i++)
		ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
}

TEST(threads_report_each_dropped_record_once)
{
	ck_assert_int_eq(pthread_barrier_init(&all_post, NULL, THREADS), 0);
	is_down = true;
	measure_in_threads(10000);
	now_s += 2;
	measure_in_threads(1);
	now_s += 2;
	is_down = false;
	measure_in_threads(2);
	ck_assert_uint_eq(n_reported, (uint64_t)THREADS * 10001);
}
