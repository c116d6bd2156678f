/* A program names its accounts at its start, so health tells of a missing one early. */
#include "payment.h"

#include <cell/cell.h>
#include <cell/extend.h>

#define PAUSE_MS 3000

/* It repeats, since the cell payment keeps only the last refusal, and only in memory. */
static void announce_task(struct cell_call *call, void *account)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct payment_call in = { .account = account };
	struct payment_reply reply;

	cell_idle_begin(call);
	while (payment_api_announce(call, &in, &reply) < 0 &&
	       cell_sleep_ms(call, PAUSE_MS) == 0)
		cell_rewind(call, mark);
	cell_idle_end(call);
}

int cell_payment_announce(struct cell_call *call, const char *account)
{
	return cell_spawn_task(call, announce_task, (void *)(uintptr_t)account);
}
