#include "retry.h"

#include "auth.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>

static void retry_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct retry *retry = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms) == 0 && retry->attempt(retry->auth, call) < 0) {
		pause_ms = backoff_next(pause_ms, retry->min_ms, retry->max_ms);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	retry->is_running = false;
}

void retry_start(struct retry *retry, struct auth *auth)
{
	if (retry->is_running)
		return;
	retry->auth = auth;
	retry->is_running = cell_spawn_task(auth->root, retry_run, retry) == 0;
}
