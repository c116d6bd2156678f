/* A cached table in a test program: faults tell whether a get has asked the database. */
#include "expect.h"

#include <cell/coord.h>
#include <cell/test.h>

[[test::program]];

struct [[db::table, cache::table("1h")]] ticket {
	[[db::key]] const char *code;
	[[db::expires]] cell_time until;
};

[[coord::mutex("tickets")]]
static int get_locked(struct cell_call *call, const char *code, struct ticket *ret_ticket)
{
	return ticket_get(call, code, ret_ticket);
}

static int get(struct cell_call *call, const char *code)
{
	return ticket_get(call, code, &(struct ticket){ 0 });
}

static void gets_fail(bool fail)
{
	test_fail("celldb", "get", CELL_DATA_LOSS, fail ? TEST_ALWAYS : 0);
}

int main(void)
{
	struct cell_call *call = cell_open("tested");
	const cell_time soon = cell_time_now() + 600 * CELL_TIME_SECOND;

	EXPECT(ticket_put(call, &(struct ticket){ .code = "soon", .until = soon }) == 0);
	EXPECT(ticket_put(call, &(struct ticket){ .code = "ever" }) == 0);
	EXPECT(get(call, "soon") == 0 && get(call, "ever") == 0);
	gets_fail(true);
	EXPECT(get(call, "soon") == 0 && get(call, "ever") == 0);
	/* An error is not kept. */
	EXPECT(get(call, "other") == CELL_DATA_LOSS);
	EXPECT(get_locked(call, "ever", &(struct ticket){ 0 }) == CELL_DATA_LOSS);
	gets_fail(false);
	EXPECT(get(call, "other") == CELL_NOT_FOUND);

	/* A write that is refused may have been based on an old row. */
	test_fail("celldb", "commit", CELL_ABORTED, 1);
	EXPECT(ticket_put(call, &(struct ticket){ .code = "other" }) == CELL_ABORTED);
	gets_fail(true);
	EXPECT(get(call, "other") == CELL_DATA_LOSS);
	gets_fail(false);

	EXPECT(test_advance("11m") == 0);
	EXPECT(get(call, "soon") == CELL_NOT_FOUND);
	gets_fail(true);
	EXPECT(get(call, "ever") == 0);
	EXPECT(test_advance("50m") == 0);
	EXPECT(get(call, "ever") == CELL_DATA_LOSS);
	return cell_exit(call, 0);
}
