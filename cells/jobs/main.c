/* jobs: calls the tasks, schedules and workflows of programs when they are due. */
#include "checks.h"
#include "handle.h"
#include "jobs.h"
#include "metrics.h"
#include "replayed.h"

#include "core.cell.h"

#include <cell/internal/health.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <cell/test_node.h>

static const char *trouble_find(const struct jobs *all, struct cell_error *out)
{
	const struct program *program;
	const struct queue *queue;
	const struct job *job;

	/* Only a person can undo a cut step, so no other trouble may hide it. */
	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			if (queue->is_open && job->dropped.n)
				return job_trouble(job, out);
	list_walk(program, &all->programs, struct program, node)
		if (program->trouble.code)
			return program->trouble.text;
	list_walk(queue, &all->queues, struct queue, node) {
		if (queue->is_open && queue->trouble.code)
			return queue->trouble.text;
		list_walk(job, &queue->jobs, struct job, node)
			if (queue->is_open && job_trouble(job, out))
				return out->text;
	}
	return NULL;
}

static void health_check(struct cell_call *call, void *all)
{
	struct cell_error trouble;

	cell_set_health(call, trouble_find(all, &trouble));
}

static int services_serve(struct jobs *all, struct cell_call *call)
{
	int err = jobs_metrics_serve(call, all);

	if (err)
		return err;
	err = jobs_checks_serve(call, all);
	if (err)
		return err;
	err = handles_serve(call, all) ?: holds_serve(call, all);
	if (err)
		return err;
	err = jobs_erase_serve(call, all);
	if (err)
		return err;
	err = jobs_inventory_serve(call, all);
	if (err)
		return err;
	err = cell_serve(call, &ops_releases_service, &jobs_releases, all);
	if (err)
		return err;
	err = cell_serve(call, &jobs_service, &jobs_rpc, all);
	if (err)
		return err;
	err = cell_serve(call, &deliver_deliverer_service, &jobs_deliverer, all);
	if (err)
		return err;
	return cell_provide_kit(call, &jobs_kit, NULL);
}

static int start(struct jobs *all, struct cell_call *call)
{
	struct core_node_status status;
	int err;

	if (!all->state)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run jobs");
	err = core_status(call, &status);
	if (err)
		return err;
	all->node = status.node;
	all->has_gateway = *status.gateway;
	health_on_ask(call, health_check, all);
	cell_on_advance(call, jobs_settle, all);
	err = mesh_watch(all) ?: deliveries_watch(all, call);
	if (err)
		return err;
	return services_serve(all, call) ?: programs_load(all, call);
}

int main(void)
{
	struct cell_call *call = cell_open(JOBS_CELL);
	struct jobs all = { .root = call, .state = cell_state_folder() };
	struct queue *queue;
	int err, exit_code;

	list_init(&all.programs);
	list_init(&all.queues);
	list_init(&all.stand_ins);
	err = replayed_load(all.state, cell_error_slot(call));
	if (!err)
		err = start(&all, call) ?: cell_loop_run(call);
	health_on_ask(call, NULL, NULL);
	all.is_draining = true;
	list_walk(queue, &all.queues, struct queue, node)
		queue_close(queue);
	exit_code = cell_exit(call, err);
	membership_stop(&all.membership);
	programs_free(&all);
	return exit_code;
}
