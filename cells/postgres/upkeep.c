#include "upkeep.h"

#include "rpc/twophase.h"
#include "rpc/watch.h"

#include <cell/cell.h>

#define RECOVER_EVERY_S 1.0
#define PRUNE_EVERY_S   60.0

static void job_task(struct cell_call *call, void *userdata)
{
	struct upkeep_job *job = userdata;

	job->run(cell_within_ms(call, job->timeout_ms), job->postgres);
	job->is_running = false;
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	struct upkeep_job *job = cell_container_of(timer, struct upkeep_job, timer);

	if (!job->is_running)
		job->is_running = cell_spawn_task(job->postgres->call, job_task, job) == 0;
}

static void listen_task(struct cell_call *call, void *userdata)
{
	watch_listen(call, userdata);
}

int upkeep_start(struct upkeep *upkeep, struct postgres *postgres)
{
	struct ev_loop *loop = cell_loop_ev(postgres->call);
	int r = cell_spawn_task(postgres->call, listen_task, postgres);

	if (r)
		return r;
	*upkeep = (struct upkeep){
		.recover = { .postgres = postgres,
			     .run = twophase_recover,
			     .timeout_ms = 10000 },
		.prune = { .postgres = postgres, .run = watch_prune, .timeout_ms = 30000 },
		.expire = { .postgres = postgres,
			    .run = expiry_sweep_all,
			    .timeout_ms = 30000 },
	};
	/* The last instance may have left prepared transactions, so begin at once. */
	ev_timer_init(&upkeep->recover.timer, on_timer, 0.05, RECOVER_EVERY_S);
	ev_timer_start(loop, &upkeep->recover.timer);
	ev_timer_init(&upkeep->prune.timer, on_timer, PRUNE_EVERY_S, PRUNE_EVERY_S);
	ev_timer_start(loop, &upkeep->prune.timer);
	ev_timer_init(&upkeep->expire.timer, on_timer, 0.05, RECOVER_EVERY_S);
	ev_timer_start(loop, &upkeep->expire.timer);
	return 0;
}

void upkeep_stop(struct upkeep *upkeep, struct postgres *postgres)
{
	ev_timer_stop(cell_loop_ev(postgres->call), &upkeep->recover.timer);
	ev_timer_stop(cell_loop_ev(postgres->call), &upkeep->prune.timer);
	ev_timer_stop(cell_loop_ev(postgres->call), &upkeep->expire.timer);
}
