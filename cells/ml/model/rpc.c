/* Starts the service, and reports on the loaded models. */
#include "models.h"
#include "settings.h"
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/samples.h>
#include <sched.h>
#include <stdlib.h>

/* It fits the memory in ml.cell: a load needs three times the size of its file. */
#define ROOM_DEFAULT_MIB "512"
/* One model leaves threads to the others. */
#define RUNNERS_MAX (WORKERS_MAX - 4)
/* The deadlines of its callers end a run before this. */
#define RUN_MAX_MS (24 * 3600 * 1000)

static struct models models = { .workers.timeout_ms = RUN_MAX_MS };

static const char *batching_name(const struct model *model)
{
	if (model->batching.is_off || (model->info.calls && !model->may_batch))
		return "off";
	return model->batching.n_passed < BATCH_TRIALS ? "untested" : "on";
}

static int owner_check(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner may see its models");
}

static int list(struct cell_call *call, void *, struct ml_model_listing *out)
{
	struct model *model;
	int r = owner_check(call);

	list_walk_back(model, &models.all, struct model, node) {
		model->info.batching = batching_name(model);
		if (r == 0 && model->is_ready)
			r = cell_append(call, out->n_models, out->models, model->info);
	}
	return r;
}

static int probe(struct cell_call *call, void *, struct ml_model_backend *out)
{
	int r = owner_check(call);

	if (r < 0)
		return r;
	out->server = models.server;
	if (models.server)
		return server_probe(&models, call, NULL);
	r = runtime_open(cell_error_slot(call));
	out->runtime = runtime_version();
	out->library = runtime_path();
	return r;
}

#define MODEL_SAMPLE(NAME, HELP, VALUE)                                                      \
	SAMPLE(samples, COUNTER, "ml_model_" NAME "_total", HELP, VALUE, "program",          \
	       it->cell, "model", it->name, "version", it->version)

void models_collect(struct samples *samples)
{
	const struct model *model;

	list_walk(model, &models.all, struct model, node) {
		const struct ml_model_loaded *it = &model->info;

		MODEL_SAMPLE("calls", "Predictions that were asked for.", it->calls);
		MODEL_SAMPLE("failures", "Predictions that failed.", it->failures);
		MODEL_SAMPLE("runs", "Runs of a model, each for one call or a batch.",
			     it->runs);
		MODEL_SAMPLE("seconds", "The time of all runs.", (double)it->run_ns / 1e9);
		MODEL_SAMPLE("cpu_seconds", "The CPU time of all runs.",
			     (double)model->cpu_ns / 1e9);
	}
}

const char *models_trouble(void)
{
	return cell_now_ns() < models.trouble_until_ns ? models.trouble.text : NULL;
}

static unsigned runners_max(void)
{
	cpu_set_t cpus;

	if (models.server || sched_getaffinity(0, sizeof cpus, &cpus) < 0 ||
	    CPU_COUNT(&cpus) > RUNNERS_MAX)
		return RUNNERS_MAX;
	return (unsigned)CPU_COUNT(&cpus);
}

int models_serve(struct cell_call *call)
{
	static const struct ml_model_runner_handlers handlers = {
		.load = model_load, .predict = model_predict, .list = list, .probe = probe
	};
	char *end;

	list_init(&models.all);
	models.room_bytes = strtoull(getenv(ENV_ROOM) ?: ROOM_DEFAULT_MIB, &end, 10) << 20;
	if (*end || !models.room_bytes)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   ENV_ROOM " must be a number, such as 2048");
	models.server = getenv(ENV_SERVER);
	models.runners_max = runners_max();
	models.sweep = cell_timer_new(call, models_sweep, &models);
	if (!models.sweep)
		return cell_error(call)->code;
	/* Its folder may bring a newer libstdc++, and the first one stays. A load reports
	 * errors. */
	if (runtime_path() && !models.server)
		(void)runtime_open(&(struct cell_error){ 0 });
	return cell_serve(call, &ml_model_runner_service, &handlers, &models);
}

void models_close(void)
{
	cell_timer_free(cell_steal(&models.sweep));
	workers_stop(&models.workers);
}
