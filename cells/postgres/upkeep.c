#include "upkeep.h"

#include "rpc/twophase.h"
#include "rpc/watch.h"

#include <cell/cell.h>
#include <cell/internal/table/outbox.h>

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

/* While the server is down, health says what it said before. */
static void outboxes_look(struct cell_call *call, struct postgres *postgres)
{
	const struct outbox_reader reader = { postgres_tables.get, postgres_tables.count,
					      postgres };
	const struct table_table *tables = NULL;
	struct pg_session *session = NULL;
	const char *first = NULL;
	size_t n = 0;
	int r = pg_take(call, postgres->pg, false, &session);

	if (r == 0 && catalog_exists(call, postgres, session))
		r = catalog_mentions(call, session, OUTBOX_TABLE, &tables, &n);
	pg_give(session);
	for (size_t i = 0; i < n; i++) {
		const char *trouble = strcmp(tables[i].name, OUTBOX_TABLE) == 0
					      ? outbox_look(call, &reader, tables[i].store)
					      : NULL;

		first = first ?: trouble;
	}
	if (r == 0)
		cell_set_health(call, first);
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
		.outboxes = { .postgres = postgres,
			      .run = outboxes_look,
			      .timeout_ms = 60000 },
	};
	/* The last instance may have left prepared transactions, so begin at once. */
	ev_timer_init(&upkeep->recover.timer, on_timer, 0.05, RECOVER_EVERY_S);
	ev_timer_start(loop, &upkeep->recover.timer);
	ev_timer_init(&upkeep->prune.timer, on_timer, PRUNE_EVERY_S, PRUNE_EVERY_S);
	ev_timer_start(loop, &upkeep->prune.timer);
	ev_timer_init(&upkeep->expire.timer, on_timer, 0.05, RECOVER_EVERY_S);
	ev_timer_start(loop, &upkeep->expire.timer);
	ev_timer_init(&upkeep->outboxes.timer, on_timer, RECOVER_EVERY_S, RECOVER_EVERY_S);
	ev_timer_start(loop, &upkeep->outboxes.timer);
	return 0;
}

void upkeep_stop(struct upkeep *upkeep, struct postgres *postgres)
{
	ev_timer_stop(cell_loop_ev(postgres->call), &upkeep->recover.timer);
	ev_timer_stop(cell_loop_ev(postgres->call), &upkeep->prune.timer);
	ev_timer_stop(cell_loop_ev(postgres->call), &upkeep->expire.timer);
	ev_timer_stop(cell_loop_ev(postgres->call), &upkeep->outboxes.timer);
}
