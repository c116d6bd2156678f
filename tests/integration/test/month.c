/* Tests that workflow. Prints how often the schedule ran, and the milliseconds it all took. */
#include "expect.h"

#include <cell/extend.h>
#include <cell/test.h>

[[test::program]];
[[cell::remote(sleeper = "sleeper")]];

#define DAY (86400 * CELL_TIME_SECOND)

int main(void)
{
	const uint64_t began_ns = cell_now_ns();
	struct cell_call *call = cell_open("month");
	struct sleeper_progress got;
	struct sleeper_plan plan;
	cell_time began;

	EXPECT(sleeper_begin(call, &plan) == 0);
	began = cell_time_now();
	EXPECT(test_advance("28d") == 0 && sleeper_look(call, &got) == 0 && got.n_reminders == 2);
	EXPECT((got.last_us - began + DAY / 2) / DAY == 20);
	printf("%u ", got.n_weeks);
	/* Each step takes some real time too. */
	EXPECT(test_advance("49h") == 0 && sleeper_look(call, &got) == 0 && got.n_reminders == 3);
	printf("%" PRIu64 "\n", (cell_now_ns() - began_ns) / 1000000);
	return cell_exit(call, 0);
}
