#include "rpc.h"

#include "../steer/layouts.h"
#include "../steer/rpc.h"
#include "admit.h"
#include "application.h"
#include "erase.h"
#include "files.h"
#include "holding.h"
#include "match.h"
#include "meter.h"
#include "needs.h"
#include "own_files.h"
#include "summon.h"

#include "autoscaler.cell.h"

#include <cell/internal/app_release.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>

static size_t count_holdings(const struct agent *agent)
{
	size_t n = 0;

	for (const struct list *at = agent->holdings.next; at != &agent->holdings;
	     at = at->next)
		n++;
	return n;
}

/* ---- Sync ---- */

static int take(struct nucleus *nucleus, struct cell_call *call,
		const struct deploy_sync_request *in, const struct core_deployers *deployers)
{
	struct holding *holding;
	int err =
		in->has_drained ? files_mark_drained(&nucleus->agent, call, in->drained) : 0;

	for (size_t i = 0; !err && i < in->n_deployments; i++)
		err = admit_deployment(nucleus, call, in->deployments[i]);
	list_walk(holding, &nucleus->agent.holdings, struct holding, in_agent) {
		admit_release(holding, call, deployers);
		needs_check(holding, call);
		if (holding->must_tell || holding->untold.code)
			match_wake(holding);
		/* Its plan depends on the other cells of its application. */
		if (in->n_deployments && application_of(&holding->wanted))
			match_wake(holding);
		admit_tell(holding, call);
	}
	summon_check(nucleus);
	/* Callers may wait for an instance that the new weights allow. */
	if (in->n_deployments)
		watchers_wake(&nucleus->watchers);
	return err;
}

static const struct deploy_measure *measure_of(const struct deploy_sync_request *in,
					       const char *cell)
{
	for (size_t i = 0; i < in->n_measures; i++)
		if (strcmp(in->measures[i].cell, cell) == 0)
			return &in->measures[i];
	return NULL;
}

static int report_cells(struct agent *agent, struct cell_call *call,
			const struct deploy_sync_request *in, struct deploy_report *out)
{
	size_t n = count_holdings(agent), i = 0;
	struct reading *readings =
		cell_arena_calloc(cell_arena(call), n + 1, sizeof *readings);
	struct deploy_cell_report *cells =
		cell_arena_calloc(cell_arena(call), n + 1, sizeof *cells);
	struct holding *holding;
	int err = 0;

	if (!readings || !cells)
		return no_memory(cell_error_slot(call), "a report");
	list_walk(holding, &agent->holdings, struct holding, in_agent) {
		readings[i] =
			(struct reading){ holding, .measure = measure_of(in, holding->cell) };
		err = err ? err : meter_begin(&readings[i], call);
		i++;
	}
	for (i = 0; !err && i < n; i++)
		err = meter_end(&readings[i], call, &cells[i]);
	out->n_cells = n;
	out->cells = cells;
	return err;
}

static int report_wanted(const struct agent *agent, struct cell_call *call,
			 const struct deploy_sync_request *in, struct deploy_report *out)
{
	struct cell_bytes *all =
		cell_arena_calloc(cell_arena(call), in->n_wanted + 1, sizeof *all);

	if (!all)
		return no_memory(cell_error_slot(call), "a report");
	out->deployments = all;
	for (size_t i = 0; i < in->n_wanted; i++) {
		const struct holding *holding = holding_find(agent, in->wanted[i]);
		struct cell_bytes *copy = &all[out->n_deployments];

		if (holding)
			*copy = message_encode(cell_arena(call), &deploy_deployment_type,
					       &holding->wanted);
		out->n_deployments += copy->at != NULL;
	}
	return 0;
}

static int sync_(struct cell_call *call, void *self, const struct deploy_sync_request *in,
		 struct deploy_report *out)
{
	struct nucleus *nucleus = self;
	struct agent *agent = &nucleus->agent;
	struct core_deployers deployers;
	int err;

	if (strcmp(cell_call_peer(call)->cell, "autoscaler") != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "this is for the autoscaler");
	err = core_get_deployers(call, &deployers);
	err = err ? err : task_lock_take(&agent->lock, call);
	if (err)
		return err;
	err = take(nucleus, call, in, &deployers);
	*out = (struct deploy_report){
		.n_deployers = deployers.n_nodes,
		.deployers = deployers.nodes,
		.memory_free_bytes = deployers.memory_free_bytes ?: UINT64_MAX,
		.drained = agent->is_drained,
		.has_cluster = nucleus->cluster.is_known,
		.checks_ties = true,
	};
	err = err ? err : report_cells(agent, call, in, out);
	err = err ? err : report_wanted(agent, call, in, out);
	task_lock_release(&agent->lock);
	return err;
}

/* ---- for people ---- */

static int submit(struct cell_call *call, void *self, const struct deploy_order *in,
		  struct deploy_deployment *out)
{
	struct cell_call *there;
	int err = cell_call_peer(call)->is_owner
			  ? summon(self, call, &there)
			  : cell_refuse(call, CELL_PERMISSION_DENIED,
					"only the owner of a node may change deployments");

	return err ? err : autoscaler_submit(there, in, out);
}

/* NULL if there is none. */
static const char *trouble_of(const struct holding *holding, struct cell_arena *arena)
{
	const struct cell_error *headless = &holding->nucleus->agent.headless;

	if (holding->kept.lacks_data)
		return cell_arena_strdup(arena, holding->lost_data.text);
	if (holding->unstored.code)
		return cell_arena_printf(arena,
					 "this node would forget its share in a restart: %s",
					 holding->unstored.text);
	if (holding->declaring.trouble.code)
		return cell_arena_strdup(arena, holding->declaring.trouble.text);
	if (holding->is_registered && headless->code)
		return cell_arena_printf(arena,
					 "it runs on, but no autoscaler keeps its count: %s",
					 headless->text);
	if (holding->wanted.trouble[0])
		return cell_arena_strdup(arena, holding->wanted.trouble);
	if (holding->wanted.unmet && holding->wanted.unmet[0])
		return cell_arena_strdup(arena, holding->wanted.unmet);
	return NULL;
}

static int copies_fill(struct cell_call *call, const struct nucleus *nucleus,
		       struct deploy_copies *out)
{
	struct cell_arena *arena = cell_arena(call);
	size_t n = count_holdings(&nucleus->agent);
	struct deploy_deployment *all = cell_arena_calloc(arena, n + 1, sizeof *all);
	struct deploy_trouble *troubles =
		cell_arena_calloc(arena, 3 * n + 1, sizeof *troubles);
	const struct holding *holding;
	int err =
		all && troubles ? 0 : no_memory(cell_error_slot(call), "%zu deployments", n);

	*out = (struct deploy_copies){ .deployments = all, .troubles = troubles };
	out->drained = nucleus->agent.is_drained;
	list_walk(holding, &nucleus->agent.holdings, struct holding, in_agent) {
		const struct cell_bytes bytes = { holding->kept.n_deployment,
						  holding->kept.deployment };
		const char *trouble =
			trouble_of(holding, arena) ?: steering_trouble(holding, call);

		err = err ? err
			  : message_decode(arena, &deploy_deployment_type, bytes,
					   &all[out->n_deployments++], cell_error_slot(call));
		if (!err && trouble)
			troubles[out->n_troubles++] =
				(struct deploy_trouble){ holding->cell, trouble };
	}
	for (size_t i = 0; !err && i < n; i++) {
		const char *trouble =
			application_trouble(out, &all[i], clock_ms(CLOCK_REALTIME), arena);

		if (trouble)
			troubles[out->n_troubles++] =
				(struct deploy_trouble){ all[i].cell, trouble };
	}
	for (size_t i = 0; !err && i < n; i++) {
		const char *trouble;

		if (!own_files_exist(call, &all[i]))
			continue;
		trouble = own_files_trouble(&all[i], nucleus->node, out->drained, arena);
		holding = holding_find(&nucleus->agent, all[i].cell);
		if (!trouble && holding && holding->killed.code == CELL_DATA_LOSS)
			trouble = cell_arena_strdup(arena, holding->killed.text);
		if (trouble)
			troubles[out->n_troubles++] =
				(struct deploy_trouble){ all[i].cell, trouble };
		err = cell_append(call, out->n_with_files, out->with_files, all[i].cell);
	}
	return err;
}

int agent_list(struct cell_call *call, void *self, struct deploy_copies *out)
{
	layouts_recheck(call);
	return copies_fill(call, self, out);
}

int agent_start(struct nucleus *nucleus, struct cell_call *call)
{
	static const struct deploy_agent_handlers handlers = {
		.sync = sync_,
		.submit = submit,
		.list = agent_list,
		.erase = agent_erase,
		.count = agent_count,
		.delete_ = agent_delete,
	};
	static const struct deploy_check_handlers checks = {
		.read_manifest = agent_read_manifest,
	};
	struct holding *holding;
	int err = files_read(nucleus, call);

	list_walk(holding, &nucleus->agent.holdings, struct holding, in_agent) {
		admit_tell(holding, call);
		match_wake(holding);
	}
	if (err)
		return err;
	return cell_serve(call, &deploy_agent_service, &handlers, nucleus)
		       ?: cell_serve(call, &deploy_check_service, &checks, nucleus);
}

void agent_deinit(struct agent *agent)
{
	struct holding *holding;

	list_walk(holding, &agent->holdings, struct holding, in_agent)
		meter_forget(holding);
	holdings_free(agent);
}
