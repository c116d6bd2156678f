/* Many callers at once, in one process. */
#pragma once

#include <cell/cell.h>
#include <stdlib.h>

struct crowd {
	void (*once)(struct cell_call *call, int i);
	int next, n, n_running;
	struct cell_event done;
};

static inline void crowd_work(struct cell_call *call, void *userdata)
{
	struct crowd *crowd = userdata;

	while (crowd->next < crowd->n) {
		const struct cell_arena_mark mark = cell_mark(call);

		crowd->once(call, crowd->next++);
		cell_rewind(call, mark);
	}
	if (--crowd->n_running == 0)
		cell_event_set(&crowd->done);
}

/* N_CALLERS tasks run ONCE for each number below N. */
static inline void crowd_run(struct cell_call *call, int n_callers, int n, void (*once)(struct cell_call *, int))
{
	struct crowd crowd = { .once = once, .n = n, .n_running = n_callers };

	for (int i = 0; i < n_callers; i++)
		if (cell_spawn_task(call, crowd_work, &crowd) < 0)
			abort();
	if (cell_event_wait(call, &crowd.done) < 0)
		abort();
}
