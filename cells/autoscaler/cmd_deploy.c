/* cell deploy, cell swap and cell restart: the verbs that bring a version. */
#include "cmd_app.h"

#include "core.cell.h"

#include <cell/internal/http_marks.h>
#include <cell/internal/path.h>
#include <cell/internal/place.h>
#include <cell/internal/remote.h>
#include <cell/internal/routes.h>
#include <cell/internal/text.h>

#define MOVE_AFTER_MIN_NS UINT64_C(1000000000)
#define MOVE_AFTER_MAX_NS (24 * 3600 * MOVE_AFTER_MIN_NS)

static int release_or_plan(struct command *command, const struct options *o,
			   const struct version *version)
{
	if (o->plans)
		return plan_version(command, o, version);
	return release(command, o, version, false);
}

static int deploy_files(struct command *command, const struct options *o, const char *path)
{
	struct version version;
	int err;

	if (path && !path_exists(path))
		return command_fail(command, CELL_NOT_FOUND,
				    "there is no file or folder '%s'", path);
	err = version_pack(command, path, o, &version);
	if (!err)
		err = app_check_alone(command, o, version.bundle.cell);
	return err ? err : release_or_plan(command, o, &version);
}

/* ---- cell deploy ---- */

static const struct opts_option deploy_options[] = {
	{ 'i', "instances", OPTS_NUMBER, OPTION(instances), .value = "N",
	  .help = "for a PATH and for consensus, the number in all; else, how many to add (1)",
	  .max = DEPLOYMENT_COUNT_MAX },
	{ 'n', "node", OPTS_TEXT, OPTION(node), .value = "NODE",
	  .help = "only on this node" },
	{ 0, "near", OPTS_TEXT, OPTION(near), .value = "NODE",
	  .help = "as near to this node as possible" },
	{ 'l', "label", OPTS_TEXT, OPTION(label), .value = "KEY=VALUE",
	  .help = "only on nodes with this label; separate several with ','" },
	{ 'r', "region", OPTS_TEXT, OPTION(region), .value = "REGION",
	  .help = "only on nodes with the label region=REGION" },
	{ 0, "move-after", OPTS_DURATION, OPTION(move_after_ns), .value = "DURATION",
	  .help = "how long a lower price must last before instances move (5m)" },
	{ 'p', "package", OPTS_TEXT, OPTION(package), .value = "NAME[@VERSION]",
	  .help = "deploy a published package" },
	{ 0, "cell", OPTS_TEXT, OPTION(package_cell), .value = "CELL",
	  .help = "which cell of a package that has several" },
	{ 0, "separate-tables", OPTS_FLAG, OPTION(separate_tables),
	  .help = "accept that each node has its own tables and topics" },
	{ 0, "acme-root", OPTS_TEXT, OPTION(acme_root), .value = "PEM",
	  .help = "this text in place of the file that NAME.app names" },
	{ 0, "plan", OPTS_FLAG, OPTION(plans),
	  .help = "only check it, and show what would change" },
	{ 0, "check", OPTS_FLAG, OPTION(checks),
	  .help = "the same, but fail whenever the deploy would be refused" },
	OPTIONS_PACE,
	OPTIONS_CONSENT,
	{ 0 },
};

static const struct opts_argument deploy_arguments[] = {
	{ "PATH|CELL",
	  .help = "a folder, a manifest or NAME.app (it has a '/', or is '.'), or a cell that "
		  "the nodes know; CELL@NODE: on that node (the nearest NAME.app)",
	  .words = OPTS_CELL, .may_be_path = true, .may_have_node = true,
	  .is_optional = true },
	{ 0 },
};

static const struct opts_example deploy_examples[] = {
	{ "cell deploy --env production", "all cells of NAME.app, to those servers" },
	{ "cell deploy ./shop --instances 3",
	  "copy it to the nodes, and keep three running" },
	{ "cell deploy ./shop --strategy canary",
	  "replace it, trying a tenth of the calls first" },
	{ "cell deploy greeter -i 3 -l zone=a",
	  "three more of a known cell, on nodes of zone a" },
	{ 0 },
};

static const struct opts_command deploy_table = {
	.name = "cell deploy",
	.summary = "run a program on the nodes of the mesh, or replace it",
	.text = "Waits until the instances are ready, or reports why one is not.",
	.examples = deploy_examples,
	.options = deploy_options,
	.arguments = deploy_arguments,
	.has_json = true,
	.handles_env = true,
};

/* A deployed cell gets more instances by a higher count. */
static int add_to_count(struct command *command, const struct options *given,
			const char *cell)
{
	const struct deploy_deployment *wanted;
	struct options o = *given;
	struct version version;
	int err = wanted_get(command, cell, &wanted);

	if (!err && (o.node || o.near || o.label || o.region))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"%s is deployed, so all of its instances have one placement; "
			"`cell deploy PATH` changes it",
			cell);
	err = err ? err : version_fetch(command, revision_wanted(wanted), &version);
	if (err)
		return err;
	o.instances = wanted->count + (o.instances == UNSET ? 1 : o.instances);
	return release_or_plan(command, &o, &version);
}

static int deploy_name(struct command *command, const struct options *o, const char *cell)
{
	const char *manifest =
		cell_arena_printf(cell_arena(command_call(command)), "./%s.cell", cell);
	bool has_file = manifest && path_exists(manifest);
	int err;

	if (is_deployed(command, cell))
		return add_to_count(command, o, cell);
	if (o->strategy || o->steps || o->wait_ns || o->accept.n)
		return command_usage(command, "a rollout needs a path: cell deploy ./FOLDER");
	if (has_file && place_check_cell(command_call(command), cell) == CELL_NOT_FOUND)
		return deploy_files(command, o, manifest);
	if (o->plans)
		return command_usage(command, "--plan needs a path, or a deployed cell");
	err = add_instances(command, o, cell);
	if (!err && has_file)
		command_note(
			command,
			"the node knew %s already, so no file was copied; `cell deploy .` copies it",
			cell);
	return err;
}

static bool is_path_word(const char *word)
{
	return strchr(word, '/') || word[0] == '.' || strstr(word, ".cell") ||
	       (len_before(word, APP_SUFFIX) && !strchr(word, '@'));
}

static int deploy(struct command *command, const struct options *given)
{
	const char *word = command_arg(command, 0);
	bool is_path = word && is_path_word(word);
	struct place place = place_of(is_path ? NULL : word);
	struct options o = *given;

	if (o.move_after_ns &&
	    (o.move_after_ns < MOVE_AFTER_MIN_NS || o.move_after_ns > MOVE_AFTER_MAX_NS))
		return command_usage(command, "--move-after must be between 1s and 24h");
	if (o.move_after_ns && word && !is_path)
		return command_usage(command,
				     "--move-after needs a path: cell deploy ./FOLDER");
	if (word && o.package)
		return command_usage(command, "'%s' or --package: which?", word);
	if (place.node && o.node)
		return command_usage(command, "'%s' and --node: which node?", word);
	o.node = place.node ? place.node : o.node;
	if (o.node && o.near)
		return command_usage(command, "on '%s', or near '%s'?", o.node, o.near);
	if (!is_path && word && o.instances == 0)
		return command_usage(
			command,
			"--instances must be 1 or more; `cell scale %s 0` stops a deployed cell",
			place.cell);
	if (word ? is_path && app_path_is_meant(word) : !o.package)
		return app_deploy(command, &o, word);
	if (is_path && command->opts.common.env)
		return command_usage(
			command, "--env deploys an application as a whole; leave '%s' out",
			word);
	if (remote_is_wanted(command))
		return app_ship(command, &o, NULL);
	return is_path || !word ? deploy_files(command, &o, word)
				: deploy_name(command, &o, place.cell);
}

const struct verb deploy_verb = { &deploy_table, deploy };

/* ---- cell swap ---- */

static const struct opts_command swap_table = {
	.name = "cell swap",
	.summary = "deploy a cell again from its last folder",
	.examples = (const struct opts_example[]){ { "cell build && cell swap shop",
						     "roll out what was just built" },
						   { 0 } },
	.options = (const struct opts_option[]){ OPTIONS_PACE, OPTIONS_CONSENT, { 0 } },
	.arguments = deployed_cell,
	.has_json = true,
};

static int swap(struct command *command, const struct options *o)
{
	const struct deploy_deployment *wanted;
	const struct deploy_revision *last;
	struct core_node_status own;
	int err = wanted_get(command, command_arg(command, 0), &wanted);

	err = err ? err : app_check_alone(command, o, wanted->cell);
	err = err ? err : core_status(command_call(command), &own);
	if (err)
		return err;
	last = wanted->history[0].revision;
	if (!last->source[0])
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"this node knows no folder of %s; name one with `cell deploy PATH`, "
			"or use `cell deploy --package NAME`",
			wanted->cell);
	if (strcmp(last->deployer, own.node) != 0)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the folder of %s is on %s; swap it there, or use `cell deploy PATH`",
			wanted->cell, last->deployer);
	if (!path_exists(last->source))
		return command_fail(command, CELL_NOT_FOUND,
				    "%s is gone; if it has moved, use `cell deploy PATH`",
				    last->source);
	return deploy_files(command, o, last->source);
}

const struct verb swap_verb = { &swap_table, swap };

/* ---- cell restart ---- */

static const struct opts_command restart_table = {
	.name = "cell restart",
	.summary = "replace each instance of a deployed cell by a new one",
	.text = "The version stays, and no call is lost.",
	.examples =
		(const struct opts_example[]){
			{ "cell restart shop", "after a change of its overrides" }, { 0 } },
	.options = (const struct opts_option[]){ OPTIONS_PACE, { 0 } },
	.arguments = deployed_cell,
	.has_json = true,
};

static int restart(struct command *command, const struct options *o)
{
	const struct deploy_deployment *wanted;
	struct version version;
	int err;

	if (strcmp(command_arg(command, 0), HTTP_CELL) == 0)
		return routes_restart(command);
	err = wanted_get(command, command_arg(command, 0), &wanted);
	err = err ? err : version_fetch(command, revision_wanted(wanted), &version);
	return err ? err : release(command, o, &version, true);
}

const struct verb restart_verb = { &restart_table, restart };
