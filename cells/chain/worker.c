/* One task for each account runs its rounds. Their results are the cell's health. */
#include "round.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <stdio.h>
#include <stdlib.h>

#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   5000
/* Changes within this time share one round. */
#define GATHER_MS 20
/* Health shows a denied call for so long. */
#define DENIAL_US (600 * CELL_TIME_SECOND)

static const struct due_words words = { .work = "a transaction",
					.item = "a transaction",
					.release = "cell chain release",
					.list = "cell chain list --state queued" };

void workers_report_health(struct chains *all)
{
	struct cell_error first = all->trouble;
	const struct worker *it;

	list_walk(it, &all->workers, struct worker, node)
		if (!first.code)
			first = it->held;
	list_walk(it, &all->workers, struct worker, node)
		if (!first.code && it->trouble.code)
			(void)cell_fail(&first, it->trouble.code, "%s: %s", it->account,
					it->trouble.text);
	list_walk(it, &all->workers, struct worker, node)
		if (!first.code)
			first = it->alert.code ? it->alert : it->overdue;
	if (!first.code && cell_time_now() - all->denial.time < DENIAL_US)
		first = all->denial.error;
	cell_set_health(all->root, first.text);
}

static int alert_read(struct worker *worker, struct cell_call *call)
{
	struct chain_listing alerts;
	const int err = store_get_alert(&worker->all->store, call, worker->account, &alerts);

	if (err)
		return err;
	worker->alert = (struct cell_error){ 0 };
	if (alerts.n_transactions)
		(void)cell_fail(
			&worker->alert, CELL_UNAVAILABLE,
			"see `cell chain list --trouble`, then run `cell chain dismiss %s`: %s",
			worker->account, alerts.transactions->reason);
	return 0;
}

/* Each node judges the progress, as the one that works may not see its own fault. */
static int progress_read(struct round *round)
{
	const struct chain_account *account = &round->account;
	struct worker *worker = round->worker;
	cell_time oldest = CELL_TIME_MAX;
	struct chain_listing queued;
	int err = store_get_stage(round->store, round->call, account->name, STAGE_QUEUED, 1,
				  &queued);

	if (err)
		return err;
	round->has_queued = queued.n_transactions > 0;
	if (round->has_queued)
		oldest = queued.transactions->created_us;
	err = due_queue_is_held(&worker->all->queue, round->call, "", &round->is_held);
	if (err)
		return err;
	worker->held = worker->overdue = (struct cell_error){ 0 };
	(void)due_health_check_age(&words, oldest, due_clock_now(), &worker->overdue);
	/* A pending transaction waits too, if it must be sent again. */
	if (account->settled_nonce < account->next_nonce)
		oldest = due_clock_now();
	(void)due_health_check_hold(due_copy_words(&words), round->is_held, oldest,
				    &worker->held);
	return 0;
}

static int turn(struct cell_call *call, void *userdata)
{
	struct worker *worker = userdata;
	struct round round = { .worker = worker,
			       .call = call,
			       .store = &worker->all->store,
			       .has_news = worker->has_news };
	int err;

	worker->has_news = false;
	err = due_clock_open(worker->all->root, call)
		      ?: store_get_account(round.store, call, worker->account,
					   &round.account);

	/* The task of a removed account sleeps until its name is used again. */
	if (err == CELL_NOT_FOUND) {
		worker->trouble = worker->alert = (struct cell_error){ 0 };
		worker->held = worker->overdue = (struct cell_error){ 0 };
		worker->due = INT64_MAX;
		worker->version = 0;
		events_forget(worker);
		return 0;
	}
	if (err)
		return err;
	round.server = (struct server){ .call = call, .account = &round.account };
	err = alert_read(worker, call) ?: progress_read(&round) ?: round_run(&round);
	worker->version = round.account.version;
	if (!err)
		worker->trouble = round.trouble;
	return err;
}

static void worker_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct worker *worker = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms ?: GATHER_MS) == 0) {
		const cell_time began = due_clock_now();
		const int err = cell_call_apart(call, turn, worker);

		/* A single failure may be a lost race, or a reorganisation. */
		if (err && pause_ms)
			worker->trouble = *cell_error(call);
		workers_report_health(worker->all);
		pause_ms = err ? backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS) : 0;
		if (err)
			worker->due = 0;
		else
			due_wait(call, &worker->wake, began, worker->due);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	events_forget(worker);
	list_unlink(&worker->node);
	free(worker);
}

static bool worker_start(struct chains *all, const char *account)
{
	struct worker *worker = calloc(1, sizeof *worker);

	if (!worker)
		return false;
	worker->all = all;
	list_init(&worker->readers);
	(void)snprintf(worker->account, sizeof worker->account, "%s", account);
	list_append(&all->workers, &worker->node);
	return cell_spawn_task(all->root, worker_task, worker) == 0;
}

void worker_wake(struct chains *all, const char *account, bool has_news)
{
	struct worker *it;

	list_walk(it, &all->workers, struct worker, node) {
		if (strcmp(it->account, account) != 0)
			continue;
		it->has_news |= has_news;
		cell_event_set(&it->wake);
		return;
	}
	if (!worker_start(all, account))
		cell_loop_stop(all->root); /* the next instance tries again */
}
