/* A test that has the till linked in. */
#include "till.c"

#include <assert.h>
#include <cell/test.h>

[[test::program]];

int main(void)
{
	struct cell_call *call = cell_open("tested");
	const struct sale late = { .reference = "late", .wait = "10s",
				   .method = "pm_card_authenticationRequired" };
	uint64_t n = 0;

	assert(order(call, &(struct sale){ .reference = "a" }) == 0);
	assert(order(call, &late) == 0);
	assert(test_run_jobs() == 0);
	assert(heard_count(call, &n) == 0 && n == 1);
	assert(test_advance("1m") == 0);
	assert(checkout_wait(call, "late") == CELL_FAILED_PRECONDITION);
	return cell_exit(call, 0);
}
