/*
 * nucleus: the mesh's directory on this node, and its resolver. See cell-nucleus(8).
 *
 * cellcore reports the instances of this node. Other nuclei report theirs.
 */
#include "agent/rpc.h"
#include "agent/rules_starts.h"
#include "agent/witness.h"
#include "checks.h"
#include "events.h"
#include "local.h"
#include "majority.h"
#include "metrics.h"
#include "nucleus.h"
#include "peers.h"
#include "resolve.h"
#include "steer/rpc.h"

#include "core.cell.h"
#include "majority.cell.h"
#include "nucleus.cell.h"
#include "ops_metrics.cell.h"
#include "ops_starts.cell.h"
#include "steering.cell.h"
#include "witness.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <stdio.h>

static int services_serve(struct nucleus *nucleus, struct cell_call *call)
{
	const struct {
		const struct cell_service *service;
		const void *handlers;
		void *self;
	} all[] = {
		{ &nucleus_service, &nucleus_handlers, nucleus },
		{ &ops_metrics_service, &metrics_handlers, nucleus },
		{ &witness_service, &witness_handlers, &nucleus->agent },
		{ &ops_table_starts_service, &starts_handlers, &nucleus->agent },
		{ &steering_service, &steering_handlers, nucleus },
		{ &majority_service, &majority_handlers, nucleus },
	};
	int err = 0;

	for (size_t i = 0; !err && i < sizeof all / sizeof *all; i++)
		err = cell_serve(call, all[i].service, all[i].handlers, all[i].self);
	return err;
}

static int start(struct nucleus *nucleus, struct cell_call *call)
{
	struct core_node_status status;
	int err = core_status(call, &status);

	if (err)
		return err;
	nucleus->incarnation = clock_ms(CLOCK_REALTIME);
	(void)snprintf(nucleus->node, sizeof nucleus->node, "%s", status.node);
	nucleus->directory =
		directory_new(nucleus->node, nucleus->incarnation,
			      nucleus->incarnation * 1000, clock_ms(CLOCK_MONOTONIC));
	if (!nucleus->directory)
		return no_memory(cell_error_slot(call), "the directory");
	directory_partial(nucleus->directory, *status.gateway);
	err = singletons_start(nucleus, call);
	if (!err)
		err = services_serve(nucleus, call);
	if (!err)
		err = nucleus_checks_serve(call, nucleus);
	if (!err)
		err = config_serve(call, nucleus);
	if (!err)
		err = agent_start(nucleus, call);
	cell_on_resolve(call, resolve_cell, nucleus);
	if (!err)
		err = peers_start(nucleus, call);
	return err ? err : local_start(nucleus, call);
}

int main(void)
{
	struct nucleus nucleus = { .call = cell_open("nucleus"),
				   .events = &nucleus_events,
				   .forget_due_ms = UINT64_MAX,
				   .lease_due_ms = UINT64_MAX };
	int err;

	list_init(&nucleus.agent.holdings);
	err = start(&nucleus, nucleus.call);
	if (!err)
		err = cell_loop_run(nucleus.call);
	peers_leave(&nucleus);
	err = cell_exit(nucleus.call, err);
	peers_free(&nucleus);
	local_deinit(&nucleus);
	agent_deinit(&nucleus.agent);
	directory_free(nucleus.directory);
	return err;
}
