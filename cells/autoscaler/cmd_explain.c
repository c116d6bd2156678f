/* cell place: why a deployment runs where it does. */
#include "cmd_app.h"

#include <cell/internal/show.h>

#define ASK_MS 10000

static int explanation_get(struct command *command, const char *cell,
			   struct autoscaler_explanation *ret_explanation)
{
	return autoscaler_explain(cell_within_ms(command_call(command), ASK_MS),
				  &(struct autoscaler_cell_name){ cell }, ret_explanation);
}

static void warnings_print(struct command *command, const struct autoscaler_explanation *it)
{
	for (size_t i = 0; i < it->n_warnings; i++)
		command_note(command, "warning: %s: %s", it->cell, it->warnings[i]);
}

/* Warn for the deployment PLANNED of CELL, or with NULL for the real one. */
static void warn(struct command *command, const char *cell,
		 const struct deploy_deployment *planned)
{
	struct cell_call *call = command_call(command);
	const struct cell_error before = *cell_error(call);
	struct autoscaler_explanation explanation;
	const int err = planned ? autoscaler_preview(cell_within_ms(call, ASK_MS), planned,
						     &explanation)
				: explanation_get(command, cell, &explanation);

	if (!err)
		warnings_print(command, &explanation);
	else if (err == CELL_UNIMPLEMENTED)
		command_note(
			command,
			"warning: the autoscaler is too old to place %s by its marks; upgrade all nodes",
			cell);
	else if (err != CELL_NOT_FOUND)
		command_note(command, "warning: the placement of %s is not checked: %s", cell,
			     cell_error(call)->text);
	*cell_error_slot(call) = before;
}

void goals_warn(struct command *command, const char *cell)
{
	warn(command, cell, NULL);
}

void goals_warn_ahead(struct command *command, const struct deploy_deployment *before,
		      const struct version *version, const struct deploy_order *order)
{
	struct deploy_revision revision = { .number = 1, .policy = &version->policy };
	struct deploy_deployment planned = { .cell = order->cell,
					     .count = 1,
					     .scaling = version->policy.scaling,
					     .placement = order->placement,
					     .stable = 1,
					     .n_revisions = 1,
					     .revisions = &revision };

	if (before) {
		const struct deploy_revision *now = revision_wanted(before);
		struct deploy_share *shares =
			command_alloc(command, (now->n_shares + 1) * sizeof *shares);

		/* A new version starts without instances, but prefers the same nodes. */
		for (size_t i = 0; i < now->n_shares; i++)
			if (now->shares[i].count)
				shares[revision.n_shares++] = (struct deploy_share){
					.node = now->shares[i].node,
					.count = order->release ? 0 : now->shares[i].count
				};
		revision.shares = shares;
		planned.count = before->count;
		planned.scaling = before->scaling;
	}
	if (order->has_count) {
		planned.count = order->count;
		planned.scaling = NULL;
	}
	warn(command, order->cell, &planned);
}

static void goals_print(const struct out *out, const struct autoscaler_explanation *it)
{
	const struct deploy_goals *goals = it->goals;
	char text[OUT_NUMBER_SIZE];

	if (goals->spread_count)
		out_print(out, OUT_PLAIN, "spread   %s, %u\n", goals->spread_label,
			  goals->spread_count);
	for (size_t i = 0; i < goals->n_tables; i++)
		out_print(out, OUT_PLAIN, "near     table %s\n", goals->tables[i].name);
	for (size_t i = 0; i < goals->n_budgets; i++)
		out_print(out, OUT_PLAIN, "budget   %s for %s\n",
			  out_duration(text, goals->budgets[i].limit_us * 1000),
			  goals->budgets[i].method);
	if (goals->prefers_cost)
		out_print(out, OUT_PLAIN, "prefer   cost\n");
	if (it->origin[0])
		out_print(out, OUT_PLAIN, "callers  on %s\n", it->origin);
}

static int cell_explain(struct command *command, const char *cell)
{
	static const struct show listing = {
		.rows = "nodes",
		.columns = { { .key = "node", .style = OUT_BOLD },
			     { .key = "region" },
			     { .key = "price" },
			     { .key = "rtt_us", .none = "-" },
			     { .key = "shards", .none = "-" },
			     { .key = "count" },
			     { .key = "reason" } },
	};
	struct autoscaler_explanation explanation;
	const struct deploy_deployment *wanted;
	/* The first call waits while another autoscaler takes over. */
	int err = wanted_get(command, cell, &wanted)
			  ?: explanation_get(command, cell, &explanation);

	if (err)
		return err;
	if (!command->is_json && explanation.goals)
		goals_print(&command->out, &explanation);
	err = show_reply(command, &autoscaler_explanation_type, &explanation, &listing);
	(void)fflush(command->out.file);
	if (!command->is_json)
		warnings_print(command, &explanation);
	return err;
}

static int explain_nodes(struct command *command, const struct options *)
{
	const char *name = command_arg(command, 0), *gap = "";
	struct app app;
	int err = 0;

	if (is_deployed(command, name) || app_get(command, name, &app) < 0 || !app.current)
		return cell_explain(command, name);
	for (size_t i = 0; !err && i < app.n_cells; i++) {
		const char *cell = app.deployments[i].cell;

		if (!app_has(&app, &app.deployments[i]))
			continue;
		if (!command->is_json)
			out_print(&command->out, OUT_BOLD, "%scell     %s\n", gap, cell);
		gap = "\n";
		err = cell_explain(command, cell);
	}
	return err;
}

static const struct opts_command explain_table = {
	.name = "explain",
	.summary = "show why each node has instances of a cell, or none",
	.arguments = deployed_cell,
};

static const struct opts_command place_table = {
	.name = "cell place",
	.summary = "explain where a deployed cell runs",
	.examples = (const struct opts_example[]){ { "cell place explain shop",
						     "why does it run on these nodes?" },
						   { 0 } },
	.commands = (const struct opts_command *const[]){ &explain_table, NULL },
	.has_json = true,
};

const struct verb place_verb = { &place_table, explain_nodes };
