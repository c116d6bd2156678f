/* cell scale and cell drain: the verbs that change only how many instances run where. */
#include "cmd_app.h"
#include "cmd_check.h"

#include "core.cell.h"

#include "nucleus.cell.h"

#include <cell/internal/path.h>
#include <cell/internal/policy.h>
#include <stdlib.h>

enum { ADOPTED = 1 };

/* ---- cell scale ---- */

static const struct opts_option scale_options[] = {
	{ 'n', "node", OPTS_TEXT, OPTION(node), .value = "NODE",
	  .help = "tie the cell to this node" },
	{ 0, "min", OPTS_NUMBER, OPTION(min), .value = "N",
	  .help = "the fewest instances; with 0, the first call starts one (1)",
	  .max = DEPLOYMENT_COUNT_MAX },
	{ 0, "max", OPTS_NUMBER, OPTION(max), .value = "N", .help = "the most instances (10)",
	  .min = 1, .max = DEPLOYMENT_COUNT_MAX },
	{ 0, "cpu", OPTS_NUMBER, OPTION(cpu), .value = "PERCENT",
	  .help = "target: an instance's use of one CPU (70, without another target)",
	  .min = 1, .max = 100000 },
	{ 0, "memory", OPTS_SIZE, OPTION(memory_bytes), .value = "SIZE",
	  .help = "target: an instance's memory" },
	{ 0, "p99", OPTS_DURATION, OPTION(p99_ns), .value = "DURATION",
	  .help = "target: the time within which 99 % of the calls are answered" },
	{ 0, "calls", OPTS_NUMBER, OPTION(calls), .value = "N",
	  .help = "target: an instance's calls in flight", .min = 1, .max = 1000000 },
	{ 0, "metric", OPTS_TEXT, OPTION(metric), .value = "NAME=RATE",
	  .help = "target: how fast a metric of telemetry rises, a second and an instance" },
	{ 0, "period", OPTS_DURATION, OPTION(period_ns), .value = "DURATION",
	  .help = "the time between two decisions (15s)" },
	{ 0, "cooldown", OPTS_DURATION, OPTION(cooldown_ns), .value = "DURATION",
	  .help = "shrink only after so long with too many (5m)" },
	OPTION_DETACH,
	{ 0 },
};

static const struct opts_command scale_table = {
	.name = "cell scale",
	.summary = "set how many instances a deployed cell has",
	.examples =
		(const struct opts_example[]){
			{ "cell scale shop 10", "ten, until you say otherwise" },
			{ "cell scale shop auto --min 2 --max 20 --cpu 70",
			  "as many as its load needs" },
			{ 0 } },
	.options = scale_options,
	.arguments =
		(const struct opts_argument[]){
			{ "CELL", .help = "a deployed cell", .words = OPTS_CELL },
			{ "N|auto", .help = "a count, or autoscaling" },
			{ 0 } },
	.has_json = true,
};

static bool has_target(const struct options *o)
{
	return o->cpu || o->memory_bytes || o->p99_ns || o->calls || o->metric;
}

static int metric_parse(struct command *command, const char *text,
			struct deploy_scaling *scaling)
{
	struct policy_metric *metric = command_alloc(command, sizeof *metric);
	struct cell_error why;

	if (policy_metric_parse(text, metric, &why))
		return command_usage(command, "--metric %s", why.text);
	scaling->metric = metric->name;
	scaling->metric_target = metric->rate;
	return 0;
}

/* The policy that applies now, or else the version's, changed by O. */
static int scaling_choose(struct command *command, const struct options *o,
			  const struct deploy_deployment *wanted, struct deploy_scaling *ret)
{
	const struct deploy_policy *policy = revision_wanted(wanted)->policy;
	const struct deploy_scaling *base = wanted->scaling ?: policy->scaling;

	*ret = base ? *base
		    : (struct deploy_scaling){ .min = 1,
					       .max = policy->singleton ? 1
									: POLICY_MAX_DEFAULT,
					       .cpu_percent = POLICY_CPU_DEFAULT };
	if (has_target(o))
		*ret = (struct deploy_scaling){ ret->min,
						ret->max,
						(uint32_t)o->cpu,
						o->memory_bytes,
						o->p99_ns / 1000,
						(uint32_t)o->calls,
						.period_ms = ret->period_ms,
						.cooldown_ms = ret->cooldown_ms };
	ret->min = o->min != UNSET ? (uint32_t)o->min : ret->min;
	ret->max = o->max != UNSET       ? (uint32_t)o->max
		   : ret->max > ret->min ? ret->max
					 : ret->min;
	ret->period_ms = o->period_ns != UNSET ? o->period_ns / 1000000 ?: 1 : ret->period_ms;
	ret->cooldown_ms =
		o->cooldown_ns != UNSET ? o->cooldown_ns / 1000000 ?: 1 : ret->cooldown_ms;
	return o->metric ? metric_parse(command, o->metric, ret) : 0;
}

/* Deploy a cell that `cell run` or `cell build` has made known. 0 if there is none. */
static int adopt(struct command *command, const struct options *given,
		 const struct deploy_order *order)
{
	struct cell_call *call = command_call(command);
	struct core_cell_page page = { 0 };
	struct core_node_status own;
	struct options o = *given;
	struct version version;
	const char *link;
	struct app app;
	int err = core_status(call, &own);

	err = err ? err
		  : core_list_cells(call, &(struct core_list_request){ .cell = order->cell },
				    &page);
	if (!err && !page.n_cells && app_get(command, order->cell, &app) == 0 && app.current)
		return command_fail(
			command, CELL_NOT_FOUND,
			"%s is an application; scale one of its cells, or change `instances` in %s.app",
			app.name, app.name);
	if (err || !page.n_cells)
		return err;
	link = cell_arena_printf(cell_arena(call), "%s/manifests/%s.cell", own.rundir,
				 order->cell);
	if (!link || !path_exists(link))
		return command_fail(
			command, CELL_NOT_FOUND,
			"%s is not deployed, so it has no count; `cell deploy %s --instances N` adds instances, and `cell retire` ends them",
			order->cell, order->cell);
	command_note(command, "%s was not deployed yet; deploying %s", order->cell,
		     page.cells[0].manifest);
	o.instances = order->has_count ? order->count : UNSET;
	err = version_pack(command, page.cells[0].manifest, &o, &version);
	err = err ? err : release(command, &o, &version, false);
	return err ? err : ADOPTED;
}

static void scale_warn(struct command *command, const struct deploy_order *order)
{
	struct autoscaler_status status;

	if (status_get(command, order->cell, &status) == 0 && !status.deployment->ended)
		files_warn(command, &status, revision_wanted(status.deployment)->policy,
			   order);
}

/* Only a deploy checks what a cell leaves behind, so it alone changes a tie. */
static int tie_add(struct command *command, const char *node,
		   const struct deploy_deployment *wanted, struct deploy_order *order)
{
	struct deploy_placement *placement = command_alloc(command, sizeof *placement);

	*placement = *wanted->placement;
	if (placement->node[0] && strcmp(placement->node, node) != 0)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s is tied to %s; only a deploy with --node changes that",
			order->cell, placement->node);
	placement->node = node;
	order->placement = placement;
	return 0;
}

static int scale(struct command *command, const struct options *o)
{
	struct deploy_order order = { .cell = command_arg(command, 0) };
	const char *word = command_arg(command, 1);
	const struct deploy_deployment *wanted = NULL;
	struct deploy_deployment result;
	struct deploy_scaling scaling;
	int err = 0;

	order.has_count = strcmp(word, "auto") != 0;
	if (order.has_count &&
	    (!word[0] || word[strspn(word, "0123456789")] || strlen(word) > 9))
		return command_usage(command, "'%s' is neither a count nor 'auto'", word);
	if (order.has_count && (has_target(o) || o->min != UNSET || o->max != UNSET ||
				o->period_ns != UNSET || o->cooldown_ns != UNSET))
		return command_usage(command,
				     "limits and targets are for `cell scale %s auto`",
				     order.cell);
	order.count = (uint32_t)strtoul(word, NULL, 10);
	if (!is_deployed(command, order.cell))
		err = adopt(command, o, &order);
	if (err < 0 || (err == ADOPTED && order.has_count))
		return err < 0 ? err : 0;
	err = 0;
	if (!order.has_count || order.count > 1 || o->node)
		err = wanted_get(command, order.cell, &wanted);
	if (!err && !order.has_count) {
		err = scaling_choose(command, o, wanted, &scaling);
		order.scaling = &scaling;
	}
	if (!err && o->node)
		err = tie_add(command, o->node, wanted, &order);
	if (!err && wanted && !(o->node && o->node[0]))
		check_topics_of_scaling(command, wanted, &order);
	if (!err && wanted)
		err = port_check_scale(command, wanted, &order);
	if (!err && wanted)
		scale_warn(command, &order);
	err = err ? err : order_submit(command, &order, &result);
	if (!err && result.scaling)
		command_note(
			command,
			"%s is autoscaled from %u to %u; `cell autoscaler explain %s` shows how",
			order.cell, result.scaling->min, result.scaling->max, order.cell);
	return err ? err : follow(command, o, &result, 0);
}

const struct verb scale_verb = { &scale_table, scale };

/* ---- cell drain ---- */

#define LOOK_MS 100

static const struct opts_command drain_table = {
	.name = "cell drain",
	.summary = "move the deployed cells off a node",
	.text = "New instances start elsewhere first. The node takes none until --undo.",
	.examples =
		(const struct opts_example[]){
			{ "cell drain node2", "before work on that machine" },
			{ "cell drain node2 --undo", "and after it" },
			{ 0 } },
	.options =
		(const struct opts_option[]){ { 'u', "undo", OPTS_FLAG, OPTION(undo),
						.help = "let the node take instances again" },
					      OPTION_DETACH,
					      { 0 } },
	.arguments = (const struct opts_argument[]){ { "NODE", .help = "a node of the mesh" },
						     { 0 } },
	.has_json = true,
};

struct draining {
	const char *node;
	json_t *warned; /* its keys are cells */
	struct out_progress progress;
};

static const char *other_node(struct command *command, const char *node)
{
	struct nucleus_node_list mesh;

	if (nucleus_nodes(command_call(command), &mesh) < 0)
		return "NODE";
	for (size_t i = 0; i < mesh.n_nodes; i++)
		if (mesh.nodes[i].state == NUCLEUS_NODE_STATE_ALIVE &&
		    strcmp(mesh.nodes[i].name, node) != 0)
			return mesh.nodes[i].name;
	return "NODE";
}

static void drain_warn(struct command *command, struct draining *it,
		       const struct deploy_deployment *wanted,
		       const struct autoscaler_seat *seat)
{
	const char *cell = wanted->cell;

	if (json_object_get(it->warned, cell))
		return;
	(void)json_object_set_new(it->warned, cell, json_true());
	out_progress_end(&it->progress);
	if (seat->count && revision_wanted(wanted)->policy->singleton) {
		warn_always(command,
			    "%s is a singleton with files on %s, so it stays; to tie it to "
			    "another node without them, run `cell scale %s 1 --node %s`",
			    cell, it->node, cell, other_node(command, it->node));
		return;
	}
	warn_always(
		command,
		"%s has files on %s, and starts elsewhere without them; see cell-deployment(7)",
		cell, it->node);
}

/*
 * Add the cells that run on the node to STAYING, if given. *RET_IS_MOVING: one may still
 * leave. A cell may write its first file as late as its end, so each look may warn.
 */
static int look(struct command *command, struct draining *it, json_t *staying,
		bool *ret_is_moving)
{
	struct autoscaler_list_cursor cursor = autoscaler_list(command_call(command));
	const struct autoscaler_status *status;

	*ret_is_moving = false;
	while ((status = autoscaler_list_next(&cursor))) {
		uint32_t n = 0;

		for (size_t i = 0; i < status->n_seats; i++) {
			const struct autoscaler_seat *seat = &status->seats[i];

			if (strcmp(seat->node, it->node) != 0)
				continue;
			n += seat->instances + seat->count;
			if (seat->has_files && !status->deployment->placement->node[0])
				drain_warn(command, it, status->deployment, seat);
		}
		if (n == 0 || !staying)
			continue;
		(void)json_array_append_new(staying, json_string(status->deployment->cell));
		*ret_is_moving |=
			!status->settled && !status->deployment->trouble[0] &&
			!status->lacks_calls &&
			!(status->deployment->rollout && status->deployment->rollout->paused);
	}
	return autoscaler_list_end(&cursor);
}

static int drain(struct command *command, const struct options *o)
{
	const struct deploy_order order = { .verb = o->undo ? DEPLOY_VERB_UNDRAIN
							    : DEPLOY_VERB_DRAIN,
					    .node = command_arg(command, 0) };
	struct draining it = { .node = order.node,
			       .warned = json_object(),
			       .progress = { .out = &command->err } };
	json_t *staying = json_array();
	bool is_moving = !o->undo;
	int err = order_submit(command, &order, &(struct deploy_deployment){ 0 });

	while (!err && is_moving) {
		(void)json_array_clear(staying);
		err = look(command, &it, o->detach ? NULL : staying, &is_moving);
		out_progress(&it.progress, "%zu cells are leaving %s",
			     json_array_size(staying), order.node);
		(void)cell_sleep_ms(command_call(command), is_moving ? LOOK_MS : 0);
	}
	out_progress_end(&it.progress);
	json_decref(it.warned);
	if (!err && command->is_json)
		err = command_json(command,
				   json_pack("{s:s, s:b, s:O}", "node", order.node, "drained",
					     !o->undo, "staying", staying));
	for (size_t i = 0; !err && i < json_array_size(staying); i++)
		command_note(
			command,
			"%s stays on %s: no other node can take it; see `cell rollout status %s`",
			json_string_value(json_array_get(staying, i)), order.node,
			json_string_value(json_array_get(staying, i)));
	command->exit_on_error = err ? 0 : EXIT_UNHEALTHY;
	if (!err && json_array_size(staying))
		err = command_fail(command, CELL_FAILED_PRECONDITION, "%s is not empty",
				   order.node);
	else if (!err)
		command_note(command,
			     o->undo     ? "%s takes instances again"
			     : o->detach ? "%s is being drained"
					 : "%s runs no deployed cell",
			     order.node);
	json_decref(staying);
	return err;
}

const struct verb drain_verb = { &drain_table, drain };
