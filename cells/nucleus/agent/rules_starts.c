#include "rules_starts.h"

#include "holding.h"
#include "instances.h"
#include "rules_inside.h"

#include "ops_starts.cell.h"

#include <cell/internal/inventory.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>

static int caller_check(struct cell_call *call)
{
	const struct facts *caller = facts_of_caller(call);

	if (!caller || !table_engine_of_cell(caller->name))
		return cell_refuse(call, CELL_PERMISSION_DENIED, "only an engine may ask");
	return 0;
}

static int version_list(struct cell_call *call, const char *program,
			const struct ops_declarations *version,
			const struct ops_declared_request *in,
			struct ops_declared_tables *out)
{
	int err = 0;

	for (size_t i = 0; !err && version && i < version->n_items; i++) {
		const struct ops_declaration *item = &version->items[i];
		const char *name = item_name(item->name, "table");
		const struct ops_declared_table table = { .program = program,
							  .body = item->body,
							  .n_body = item->n_body };

		if (name && strings_have(in->names, in->n_names, name) &&
		    (cell_call_peer(call)->is_owner || facts_caller_is(call, item->cell)))
			err = cell_append(call, out->n_tables, out->tables, table);
	}
	return err;
}

/* A release counts also if this node has not accepted it. Other nodes run it. */
static int holding_list(struct cell_call *call, const struct holding *holding,
			const struct ops_declared_request *in,
			struct ops_declared_tables *out)
{
	const struct deploy_deployment *wanted = &holding->wanted;
	struct deploy_grant grant;
	int err;

	if (wanted->ended)
		return 0;
	err = deployment_grant(wanted->release, cell_arena(call), &grant,
			       cell_error_slot(call));
	for (size_t i = 0; !err && i < wanted->n_revisions; i++) {
		const struct deploy_allowed *allowed =
			deployment_allowed(&grant, wanted->revisions[i].bundle);

		if (allowed)
			err = version_list(call, holding->cell, allowed->declarations, in,
					   out);
	}
	return err;
}

static int list_declared(struct cell_call *call, void *self,
			 const struct ops_declared_request *in,
			 struct ops_declared_tables *out)
{
	const struct agent *agent = self;
	const struct holding *holding;
	int err = cell_call_peer(call)->is_owner ? 0 : caller_check(call);

	list_walk(holding, &agent->holdings, struct holding, in_agent)
		if (!err)
			err = holding_list(call, holding, in, out);
	return err;
}

static int confirm(struct cell_call *call, void *agent, const struct ops_confirm_request *in)
{
	const struct holding *holding = holding_find(agent, in->program);
	struct instances instances;
	uint64_t revision = 0;
	int err = caller_check(call);

	if (err || !holding)
		return err;
	err = instances_list(call, holding->cell, &instances);
	if (err)
		return err;
	for (size_t i = 0; i < instances.n; i++)
		if (instances.all[i].instance == in->instance)
			revision = instance_revision(&instances.all[i]);
	/* These need no autoscaler: an instance of `cell run`, and one that has passed. */
	if (!revision || revision == holding->wanted.stable)
		return 0;
	return rules_revision_confirm(holding, revision, call);
}

const struct ops_table_starts_handlers starts_handlers = {
	.list_declared = list_declared,
	.confirm = confirm,
};
