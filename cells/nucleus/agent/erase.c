#include "erase.h"

#include "../deploy.h"
#include "holding.h"
#include "instances.h"

#include <cell/internal/erase.h>
#include <cell/internal/table/engine.h>

/* Deleting needs the same trust as deploying. The gateway vouches for the caller's node. */
static int caller_check(struct nucleus *nucleus, struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct core_deployers deployers;
	int err;

	if (peer->is_owner)
		return 0;
	if (!facts_caller_is(call, "nucleus"))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the owner of a node may delete data");
	err = core_get_deployers(call, &deployers);
	if (err || strings_have(deployers.nodes, deployers.n_nodes, peer->node))
		return err;
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"%s takes no orders from %s; add \"deployers = %s\" under [node] in %s",
		nucleus->node, peer->node, peer->node, deployers.conf);
}

/* The name must be that of an ended deployment, and of nothing else on this node. */
static int program_check(struct nucleus *nucleus, struct cell_call *call, const char *program,
			 bool only_lists)
{
	const struct holding *holding = holding_find(&nucleus->agent, program);
	struct instances instances;
	struct core_cell_info own;
	int err;

	if (!holding)
		return cell_refuse(call, CELL_ABORTED, "%s has not heard of %.63s",
				   nucleus->node, program);
	if (!holding->wanted.ended && !only_lists)
		return cell_refuse(call, CELL_ABORTED, "%s is deployed", program);
	if (holding_is_active(holding))
		return 0;
	err = cell_look_up(call, program, &own);
	if (!err && own.name && own.manifest[0])
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s has a cell %s of its own, with the same data; run `cell "
			"forget %s` there",
			nucleus->node, program, program);
	if (!err)
		err = instances_list(call, program, &instances);
	if (!err && instances.n && !only_lists)
		return cell_refuse(call, CELL_ABORTED, "%s still runs on %s", program,
				   nucleus->node);
	return err;
}

static int eraser_ask(struct cell_call *call, const char *eraser,
		      const struct ops_erasure *in, struct ops_erased *out)
{
	struct core_cell_info info;
	struct ops_erased its;
	int err = cell_look_up(call, eraser, &info);

	if (err || !info.name || info.of_user || info.passive)
		return err;
	if (info.disabled)
		return erased_add(call, out,
				  cell_arena_printf(cell_arena(call), "what %s has", eraser),
				  "it is disabled on a node");
	err = ops_eraser_erase(cell_to(call, eraser, 0), in, &its);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "%s", eraser);
	for (size_t i = 0; !err && i < its.n_items; i++)
		err = erased_add(call, out, its.items[i], NULL);
	for (size_t i = 0; !err && i < its.n_spared; i++)
		err = erased_add(call, out, its.spared[i].item, its.spared[i].reason);
	return err;
}

/*
 * blob needs the tables to find its files. They go next, because an outbox is a table, and
 * may still publish.
 */
static int erasers_ask(struct cell_call *call, const struct ops_erasure *in,
		       struct ops_erased *out)
{
	int err = eraser_ask(call, "blob", in, out);

	table_engine_each(engine)
		if (!err && table_engine_has(engine, ENGINE_ERASE))
			err = eraser_ask(call, engine->name, in, out);
	if (!err)
		err = eraser_ask(call, "stream", in, out)
			      ?: eraser_ask(call, "jobs", in, out);
	for (const struct facts *it = facts_next(NULL); !err && it; it = facts_next(it))
		if (facts_have(it, "deploy", "erases", "yes"))
			err = eraser_ask(call, it->name, in, out);
	return err;
}

int agent_erase(struct cell_call *call, void *userdata, const struct deploy_erase_request *in,
		struct ops_erased *out)
{
	struct nucleus *nucleus = userdata;
	const struct ops_erasure *erasure = in->erasure;
	int err = caller_check(nucleus, call);

	if (err)
		return err;
	if (!erasure)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "erase what?");
	if (strcmp(in->node, nucleus->node) != 0) {
		struct cell_call *there = nucleus_to(call, in->node);

		if (!cell_call_peer(call)->is_owner)
			return cell_refuse(call, CELL_PERMISSION_DENIED,
					   "a node passes on only its owner's orders");
		return there ? deploy_agent_erase(there, in, out)
			     : no_memory(cell_error_slot(call), "a name");
	}
	for (size_t i = 0; !err && i < erasure->n_programs; i++)
		err = program_check(nucleus, call, erasure->programs[i], erasure->only_lists);
	return err ?: erasers_ask(call, erasure, out);
}
