/* The simulations are only as strong as the faults that this network really makes. */
#include "sim.h"
#include "test.h"

#include <stdlib.h>

/* Send 10,000 messages from node 0 to node 1. Returns how many arrive. */
static int send_many(void)
{
	int n = 0;

	for (int i = 0; i < 10000; i++)
		sim_send(0, 1, "x", 1);
	for (struct sim_event event; sim.n_events && sim_next(SIM_NEVER, &event); n++)
		free(event.data);
	return n;
}

TEST(events_come_by_time_and_then_as_posted)
{
	struct sim_event event, before = { 0 };
	unsigned n = 0;

	for (unsigned i = 1; i <= 1000; i++)
		sim_post((struct sim_event){ .at = draw(50), .to = i });
	for (; sim_next(100, &event); before = event, n++) {
		ck_assert_uint_eq(sim.now, event.at);
		ck_assert(event.at > before.at ||
			  (event.at == before.at && event.to > before.to));
	}
	ck_assert_uint_eq(n, 1000);
	ck_assert_uint_eq(sim.now, 100);
}

TEST(the_weather_loses_repeats_and_delays)
{
	sim.weather = (struct sim_weather){ .loss_percent = 20, .latency = 5, .delay = 10 };
	ck_assert_int_lt(abs(send_many() - 8000), 200);
	ck_assert_uint_eq(sim.now, 14);
	sim.weather = (struct sim_weather){ .repeat_percent = 20 };
	ck_assert_int_lt(abs(send_many() - 12000), 200);
	sim.weather = (struct sim_weather){ .straggle_percent = 50, .straggle = 101 };
	ck_assert_int_eq(send_many(), 10000);
	ck_assert_uint_eq(sim.now, 114);
}

TEST(nothing_passes_a_partition_and_a_new_world_has_none)
{
	sim_set_side(1, 1);
	ck_assert_int_eq(send_many(), 0);
	sim_begin(1);
	ck_assert_int_eq(send_many(), 10000);
}
