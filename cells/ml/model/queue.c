/*
 * Each model has a queue of calls, and up to one task for each CPU that runs them. Such a
 * runner takes the calls that wait at that moment as its batch. So no call ever waits for a
 * later one.
 */
#include "state.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <cell/log.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#define QUEUE_MAX 4096
/* A runner looks so far for calls of the same shape. */
#define LOOK_AHEAD (4 * BATCH_CALLS_MAX)
/* To pass such a run to a thread would keep the loop about as busy as the run does. */
#define SHORT_RUN_NS 50000
/* After so many lone runs in a row, the next is likely to be one, too. */
#define LONE_RUNS 16
/* After a crash, the loop has so long to send one reply. */
#define LAST_REPLY_MS 20

/* One batch under way. */
struct runner {
	struct batch batch;
	struct cell_call *call;
	struct model *model;
	struct stopper *stopper;
	size_t n_abandoned;
};

/* On the stack of its handler. */
struct job {
	struct batch_call work;
	struct list node;
	struct cell_call *call;
	struct ml_model_prediction *reply;
	struct runner *runner; /* once it has left the queue */
	bool is_done;
	struct cell_event done;
};

static int on_worker(void *run, struct cell_error *err)
{
	return session_run(run, err);
}

static bool is_lone(const struct runner *runner)
{
	return runner->batch.n_calls == 1 && runner->model->n_runners == 1 &&
	       !runner->model->n_queued;
}

/* With several callers, a thread is better: the next batch gathers meanwhile. */
static int run_here(struct runner *runner, struct session_run *run)
{
	struct model *model = runner->model;
	int r;

	if (is_lone(runner) && runner->batch.input_bytes <= model->short_bytes)
		r = session_run(run, cell_error_slot(runner->call));
	else
		r = workers_run(&model->models->workers, runner->call, on_worker, run);
	model->n_lone = is_lone(runner) ? model->n_lone + 1 : 0;
	model->short_bytes = 0;
	if (r == 0 && model->n_lone >= LONE_RUNS && model->is_steady &&
	    run->cpu_ns < SHORT_RUN_NS)
		model->short_bytes = runner->batch.input_bytes;
	return r;
}

static void exit_soon(struct cell_call *call, void *)
{
	(void)cell_sleep_ms(call, LAST_REPLY_MS);
	_exit(EXIT_FAILURE);
}

/*
 * A bad division harms nothing. Any other crash may have damaged memory, so no further result
 * may leave this process. Only a call that ran alone gets its error. The others ask again.
 */
static void crash_handle(struct runner *runner, int signal)
{
	struct model *model = runner->model;

	if (signal && signal != SIGFPE) {
		cell_log(CELL_LOG_ERR, "model", "crashed", "program=%s version=%s signal=%d",
			 model->info.cell, model->info.version, signal);
		model->models->is_damaged = true;
		if (runner->batch.n_calls == 1 &&
		    cell_spawn_task(runner->call, exit_soon, NULL) == 0)
			return;
	}
	if (model->models->is_damaged)
		exit_soon(runner->call, NULL);
}

static int run_once(struct batch *batch, const struct ml_model_tensor *inputs,
		    struct ml_model_tensor *outputs, struct cell_error *err)
{
	struct runner *runner = cell_container_of(batch, struct runner, batch);
	struct model *model = runner->model;
	struct session_run run = { .session = model->session,
				   .signature = &model->signature,
				   .stopper = runner->stopper,
				   .inputs = inputs,
				   .outputs = outputs,
				   .arena = batch->arena };
	const uint64_t start_ns = cell_now_ns();
	int r;

	if (model->session)
		r = run_here(runner, &run);
	else
		r = server_run(model->models, runner->call, model, inputs, outputs);
	crash_handle(runner, run.signal);
	model->cpu_ns += run.cpu_ns;
	model->info.runs++;
	model->info.run_ns += cell_now_ns() - start_ns;
	if (runner->n_abandoned == batch->n_calls)
		return cell_fail(err, CELL_UNAVAILABLE, "all callers gave up");
	if (r == CELL_INVALID_ARGUMENT && model->id.is_personal)
		return cell_fail(
			err, r,
			"the model fails on this input; the reason may quote a personal or secret member");
	if (r < 0)
		return cell_fail(err, r, "%s", cell_error(runner->call)->text);
	return 0;
}

static void jobs_take(struct runner *runner)
{
	size_t n_seen = 0;
	struct job *job;

	list_walk(job, &runner->model->queue, struct job, node) {
		if (n_seen++ == LOOK_AHEAD)
			break;
		if (!batch_add(&runner->batch, &job->work))
			continue;
		list_unlink(&job->node);
		runner->model->n_queued--;
		job->runner = runner;
	}
}

static void job_finish(struct job *job, size_t n_outputs)
{
	const struct ml_model_prediction reply = { .outputs = job->work.outputs,
						   .n_outputs = n_outputs };

	if (!job->work.error.code)
		(void)message_copy(cell_arena(job->call), &ml_model_prediction_type, &reply,
				   job->reply, &job->work.error);
	job->is_done = true;
	cell_event_set(&job->done);
}

static void runner_main(struct cell_call *call, void *model);

/* It fails only if MODEL is left without any runner. */
static int runner_start(struct cell_call *call, struct model *model)
{
	int r;

	if (model->has_new_runner || model->n_runners == model->models->runners_max)
		return 0;
	r = cell_spawn_task(call, runner_main, model);
	if (r < 0)
		return model->n_runners ? 0 : r;
	model->has_new_runner = true;
	model->n_runners++;
	model->n_users++;
	return 0;
}

static void runner_step(struct cell_call *call, struct model *model)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct runner runner = {
		.batch = { .signature = &model->signature,
			   .batching = &model->batching,
			   .arena = cell_arena(call),
			   .run = run_once },
		.call = call,
		.model = model,
		.stopper = model->session ? stopper_new() : NULL,
	};

	jobs_take(&runner);
	if (model->n_queued)
		(void)runner_start(call, model);
	batch_run(&runner.batch);
	for (size_t i = 0; i < runner.batch.n_calls; i++)
		job_finish(cell_container_of(runner.batch.calls[i], struct job, work),
			   model->signature.n_outputs);
	stopper_free(runner.stopper);
	cell_rewind(call, mark);
}

static void runner_main(struct cell_call *call, void *userdata)
{
	struct model *model = userdata;

	model->has_new_runner = false;
	while (model->n_queued)
		runner_step(call, model);
	model->n_runners--;
	model_release(model->models, model);
}

/* A runner may still use the memory of JOB. Its run stops when all its callers are gone. */
static void job_abandon(struct model *model, struct job *job)
{
	if (job->is_done)
		return;
	if (!job->runner) {
		list_unlink(&job->node);
		model->n_queued--;
		return;
	}
	if (++job->runner->n_abandoned == job->runner->batch.n_calls)
		stopper_stop(job->runner->stopper);
	thread_wait_event(job->call, &job->done);
}

/* Some exporters declare a wrong shape. */
static int outputs_check(struct model *model, const struct job *job)
{
	const struct ml_model_request *request = job->work.request;

	for (size_t i = 0; i < request->n_output_items && i < job->reply->n_outputs; i++) {
		const struct onnx_value *output = &model->signature.outputs[i];
		const size_t n = tensor_count(&job->reply->outputs[i]);

		if (!request->output_items[i] || request->output_items[i] == n)
			continue;
		(void)cell_refuse(
			job->call, CELL_INTERNAL,
			"the model '%s' declares '%s' as %s, but gives %zu values; export it "
			"with the right shape, or add `batch = false` to ml::model",
			model->id.name, output->name,
			onnx_describe(output, cell_arena(job->call)), n);
		return models_note_trouble(model->models, job->call);
	}
	return 0;
}

static int job_run(struct model *model, struct job *job)
{
	struct cell_call *call = job->call;
	int r = tensors_check(&model->signature, job->work.request, cell_arena(call),
			      cell_error_slot(call));

	if (r < 0)
		return r;
	if (model->n_queued == QUEUE_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%d calls wait for the model '%s'", QUEUE_MAX,
				   model->id.name);
	job->work.outputs = cell_arena_calloc(cell_arena(call), model->signature.n_outputs,
					      sizeof *job->work.outputs);
	if (!job->work.outputs)
		return no_memory(cell_error_slot(call), "a prediction");
	list_append(&model->queue, &job->node);
	model->n_queued++;
	r = runner_start(call, model) ?: cell_event_wait(call, &job->done);
	if (r < 0) {
		job_abandon(model, job);
		return r;
	}
	thread_poll_caller(call);
	if (job->work.error.code)
		return cell_refuse(call, job->work.error.code, "%s", job->work.error.text);
	return outputs_check(model, job);
}

int model_predict(struct cell_call *call, void *models, const struct ml_model_request *in,
		  struct ml_model_prediction *out)
{
	struct model *model = in->id ? model_find(models, call, in->id) : NULL;
	struct job job = { .work.request = in, .call = call, .reply = out };
	int r;

	if (!model || !model->is_ready) {
		out->needs_load = true;
		return 0;
	}
	model->n_users++;
	model->may_batch |= in->may_batch;
	r = job_run(model, &job);
	model->info.calls++;
	model->info.failures += r < 0;
	model_release(models, model);
	if (r != CELL_UNAVAILABLE || model->session)
		return r;
	out->server_error = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	return out->server_error ? 0 : r;
}
