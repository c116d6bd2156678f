/*
 * Each node of a program has a task for the next due time. So a run is always on a node that
 * can read the table. The first node to claim the run trains; see run.c.
 */
#include "source.h"
#include "trainer.h"

#include <cell/internal/backoff.h>
#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <deliver.cell.h>
#include <jobs.cell.h>
#include <ml_job.cell.h>

/* A program may declare its training before its table is created or migrated. */
#define WAITS_MAX     12
#define WAIT_FIRST_MS 500
#define WAIT_MAX_MS   60000

/* A task of a held queue asks again at each multiple of this time. */
#define HELD_US (10 * CELL_TIME_SECOND)

static int job_register(struct cell_call *call)
{
	const struct ops_schema_report report = {
		.file_descriptor_set = ml_job_service.schema,
		.n_file_descriptor_set = ml_job_service.schema_len,
		.services = &ml_job_service.name,
		.n_services = 1,
	};

	return deliver_deliverer_register(cell_to(call, JOBS_CELL, 0), &report);
}

static int task_start(struct cell_call *call, const struct ml_task *task, int64_t due_us)
{
	const struct cell_bytes input = message_encode(cell_arena(call), &ml_task_type, task);
	struct jobs_order order = { .job = "ml/train",
				    .input = input.at,
				    .n_input = input.len };
	const int64_t now_us = due_clock_now();
	struct jobs_run run;
	int err;

	if (!input.at)
		return no_memory(cell_error_slot(call), "a task");
	/* Tasks for the same time become one. */
	if (due_us > now_us) {
		order.delay_us = (uint64_t)(due_us - now_us);
		order.id = cell_arena_printf(cell_arena(call), "%s@%" PRId64, task->name,
					     due_us);
	}
	err = jobs_start(call, &order, &run);
	if (err == CELL_NOT_FOUND || err == CELL_FAILED_PRECONDITION)
		err = job_register(call) ?: jobs_start(call, &order, &run);
	return err == CELL_ALREADY_EXISTS ? 0 : err;
}

int schedule_next(struct trainer *trainer, struct cell_call *call,
		  const struct ml_training *training)
{
	const struct ml_task task = { .name = training->name };

	if (training->is_withdrawn)
		return 0;
	return health_activate(trainer, call)
		       ?: task_start(call, &task, training_due_us(training, due_clock_now()));
}

int schedule_now(struct cell_call *call, const char *name)
{
	return task_start(call, &(struct ml_task){ .name = name }, 0);
}

static int release_await(struct trainer *trainer, struct cell_call *call, const char *name)
{
	const int64_t next_us = (due_clock_now() / HELD_US + 1) * HELD_US;

	return health_activate(trainer, call)
		       ?: task_start(call, &(struct ml_task){ .name = name }, next_us);
}

static int table_await(struct cell_call *call, const struct ml_task *task)
{
	const struct ml_task next = { .name = task->name, .waits = task->waits + 1 };
	const uint64_t pause_ms = backoff_nth(task->waits, WAIT_FIRST_MS, WAIT_MAX_MS);

	return task_start(call, &next, due_clock_now() + (int64_t)pause_ms * 1000);
}

static int task_run(struct trainer *trainer, struct cell_call *call,
		    const struct ml_task *task)
{
	cell_cleanup(source_close) struct source source = { 0 };
	struct ml_training training;
	bool is_held = false;
	int err =
		due_clock_open(trainer->root, call) ?: store_get(call, task->name, &training);

	if (err || training.is_withdrawn)
		return err;
	err = due_queue_is_held(&trainer->queue, call, "", &is_held);
	if (err)
		return err;
	if (is_held && training_due_us(&training, due_clock_now()) <= due_clock_now())
		return release_await(trainer, call, task->name);
	if (is_held)
		return schedule_next(trainer, call, &training);
	err = source_open(&source, call, training.declaration);
	if (err && task->waits < WAITS_MAX)
		return table_await(call, task);
	/* The run meets any other error again, and stores it. */
	if (err == CELL_NOT_FOUND)
		return err;
	return run_if_due(trainer, call, task->name) ?: store_get(call, task->name, &training)
		       ?: schedule_next(trainer, call, &training);
}

static int fit(struct cell_call *call, void *self, const struct ml_task *in)
{
	struct trainer *trainer = self;
	int err = task_lock_take(&trainer->running, call);

	if (err)
		return err;
	err = task_run(trainer, call, in);
	task_lock_release(&trainer->running);
	if (err != CELL_NOT_FOUND)
		return err;
	cell_log(CELL_LOG_INFO, "train", "table_gone", "table=%s", in->name);
	return 0;
}

/* The tasks are in the cell jobs, so a node has nothing to start. */
static int on_open(struct cell_call *, void *)
{
	return 0;
}

static int queue_serve(struct trainer *trainer)
{
	static const struct cell_own_table table = { DUE_QUEUE_TABLE("cell_ml_queue") };

	trainer->queue = (struct due_queue){
		.cell = "ml", .root = trainer->root, .table = &table, .open = on_open
	};
	return due_queue_serve(&trainer->queue);
}

/* libcell gets a schema without the mark. Otherwise each build would start the cell jobs. */
int schedule_serve(struct trainer *trainer, struct cell_call *call)
{
	static const struct ml_job_handlers handlers = { .fit = fit };
	static struct cell_service service;
	static struct cell_method method;

	method = ml_job_service.methods[0];
	method.channel = CELL_CHANNEL_DELIVER;
	service = ml_job_service;
	service.methods = &method;
	service.schema = ml_service.schema;
	service.schema_len = ml_service.schema_len;
	return cell_serve(call, &service, &handlers, trainer) ?: queue_serve(trainer);
}
