/* Finds the nodes with rows of a program: in an adopted file, or from `cell run`. */
#include "cmd_tables.h"

#include "nucleus.cell.h"
#include "ops.cell.h"
#include "ops_checks.cell.h"

#include <cell/internal/release.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/text.h>
#include <cell/own.h>

#define ASK_MS        10000
#define GOSSIP_PREFIX "gossip:"

/* The data that a version declares. */
struct data {
	struct command *command;
	const char *cell;
	struct tables tables;
	struct own_data own;
};

struct node {
	const char *name;
	bool answers;
	struct ops_host_survey survey;
};

/* The fate of some rows if the version ran on their node. */
enum fate { FATE_UNRELATED, FATE_USED, FATE_LEFT };

static void data_deinit(struct data *data)
{
	tables_deinit(&data->tables);
}

struct own_data own_data_read(struct command *command, const struct program *program)
{
	struct own_data own = { 0 };
	struct ops_description all;
	struct cell_error why;

	if (!program->may_have_tables || program_list(command, program, &all, &why) < 0 ||
	    all.own_place == CELL_OWN_ANYWHERE)
		return own;
	for (size_t i = 0; i < all.n_items; i++)
		if (declares_aggregate(&all.items[i]) || declares_bucket(&all.items[i]))
			own.engine = table_engine_of_cell(all.own_engine);
	own.is_local = all.own_place == CELL_OWN_LOCAL;
	return own;
}

static int data_read(struct data *data, const struct version *version)
{
	struct program program;
	int err = program_read(data->command, &version->bundle, &program);

	if (err)
		return err;
	data->cell = version->bundle.cell;
	data->own = own_data_read(data->command, &program);
	return tables_parse(data->command, &program, &data->tables, &data->command->error);
}

static bool data_uses(const struct data *data, const struct facts *engine)
{
	return tables_use(&data->tables, engine) || data->own.engine == engine;
}

/* An engine reports its rows as resources, named STORE, STORE/TABLE or gossip:STORE/TABLE. */
static const char *resource_path(const char *resource)
{
	return text_after(resource, GOSSIP_PREFIX) ?: resource;
}

static bool resource_has(const char *resource, const char *store, const char *table)
{
	const size_t len = strlen(store);

	resource = resource_path(resource);
	if (strncmp(resource, store, len) != 0)
		return false;
	return !resource[len] ||
	       (resource[len] == '/' && strcmp(resource + len + 1, table) == 0);
}

static enum fate fate_of(const struct data *data, const struct facts *engine,
			 const char *resource)
{
	const bool is_outside = table_engine_has(engine, ENGINE_SAME_ROWS);
	const bool is_gossip = starts_with(resource, GOSSIP_PREFIX);
	enum fate fate = FATE_UNRELATED;

	for (size_t i = 0; i < data->tables.n; i++) {
		const struct table *table = &data->tables.at[i];

		if (!resource_has(resource, table->schema->told->store,
				  table->schema->told->name))
			continue;
		/* These rows follow the program to any node. */
		if (is_gossip && table_mode_of(table->schema->told) == TABLE_GOSSIP)
			return FATE_UNRELATED;
		if (!is_gossip && table_engine_of_namespace(table->declared.ns) == engine &&
		    (is_outside || table_is_local(table)))
			return FATE_USED;
		fate = FATE_LEFT;
	}
	if (data->own.engine && (resource_has(resource, data->cell, "cell_blobs") ||
				 resource_has(resource, data->cell, "cell_events")))
		return data->own.engine == engine && (is_outside || data->own.is_local)
			       ? FATE_USED
			       : FATE_LEFT;
	return fate;
}

static struct cell_call *call_at(struct command *command, const char *cell, const char *node)
{
	return cell_within_ms(cell_to(command_call(command),
				      command_text(command, "%s@%s", cell, node), 0),
			      ASK_MS);
}

static struct node node_survey(const struct data *data, const char *name)
{
	struct command *command = data->command;
	struct node node = { .name = name };

	node.answers = ops_host_survey(call_at(command, "nucleus", name), &node.survey) == 0;
	if (!node.answers)
		warn_always(command, "%s does not say whether it has rows of %s: %s", name,
			    data->cell, cell_error(command_call(command))->text);
	return node;
}

static bool node_is_old(const struct node *node)
{
	return node->answers && !node->survey.n_with_state;
}

/* A question starts ENGINE. One that was never used must not look for a server. */
static bool may_have_rows(const struct node *node, const struct facts *engine)
{
	const struct ops_host_survey *survey = &node->survey;

	if (!node->answers)
		return false;
	if (!node_is_old(node))
		return strings_have(survey->with_state, survey->n_with_state, engine->name);
	for (size_t i = 0; i < survey->n_reporters; i++)
		if (strcmp(survey->reporters[i].cell, engine->name) == 0)
			return true;
	return !table_engine_has(engine, ENGINE_SAME_ROWS);
}

/* The report of ENGINE on NODE; empty if it does not say. */
static struct ops_check_report report_get(struct command *command, const struct node *node,
					  const struct facts *engine)
{
	struct ops_check_report report = { 0 };

	if (!may_have_rows(node, engine) ||
	    ops_checks_report(call_at(command, engine->name, node->name), &report) == 0)
		return report;
	warn_always(command, "%s does not say whether it has rows in %s: %s", node->name,
		    engine->name, cell_error(command_call(command))->text);
	return (struct ops_check_report){ 0 };
}

static bool has_used_rows(const struct data *data, const struct node *node,
			  const struct facts *engine)
{
	const struct ops_check_report report = report_get(data->command, node, engine);

	for (size_t i = 0; i < report.n_resources; i++)
		if (fate_of(data, engine, report.resources[i].name) == FATE_USED)
			return true;
	return false;
}

static bool is_holder(const struct data *data, const char *name, bool asks_default)
{
	struct node node = { .name = NULL };

	table_engine_each(engine) {
		if (table_engine_has(engine, ENGINE_SAME_ROWS) || !data_uses(data, engine) ||
		    (engine == table_engine_default() && !asks_default))
			continue;
		if (!node.name)
			node = node_survey(data, name);
		if (has_used_rows(data, &node, engine))
			return true;
	}
	return false;
}

int holders_find(struct command *command, const struct version *version, bool is_first,
		 const struct nucleus_node_list *mesh, const char **ret_nodes)
{
	cell_cleanup(data_deinit) struct data data = { .command = command };
	size_t n = 0;
	int err = data_read(&data, version);

	if (err)
		return err;
	for (size_t i = 1; i < mesh->n_nodes; i++)
		if (is_holder(&data, mesh->nodes[i].name, is_first))
			ret_nodes[n++] = mesh->nodes[i].name;
	/* This node is the default, so its celldb matters only beside another holder. */
	if (is_holder(&data, mesh->nodes[0].name, is_first && n > 0))
		ret_nodes[n++] = mesh->nodes[0].name;
	ret_nodes[n] = NULL;
	return 0;
}

static bool node_may_hold(struct command *command, const char *name,
			  const struct facts *engine, const struct table_table *table)
{
	struct node node = { .name = name };
	struct ops_check_report report;

	node.answers = ops_host_survey(call_at(command, "nucleus", name), &node.survey) == 0;
	if (!node.answers || node_is_old(&node))
		return true;
	if (!may_have_rows(&node, engine))
		return false;
	if (ops_checks_report(call_at(command, engine->name, name), &report) < 0)
		return true;
	for (size_t i = 0; i < report.n_resources; i++)
		if (resource_has(report.resources[i].name, table->store, table->name))
			return true;
	return false;
}

const struct ops_node_keys *holder_keys(struct command *command, const char *name,
					const struct facts *engine)
{
	struct node node = { .name = name };

	node.answers = ops_host_survey(call_at(command, "nucleus", name), &node.survey) == 0;
	return report_get(command, &node, engine).keys;
}

bool holders_may_exist(struct command *command, const struct table *table, const char *node)
{
	const struct facts *engine = table_engine_of_namespace(table->declared.ns);
	const struct table_table *told = table->schema->told;
	struct nucleus_node_list mesh;

	/* Reports do not show such rows, or show them under another name. */
	if (!engine || table_mode_of(told) != TABLE_LOCAL || told->shared ||
	    *former_text(told) || table->renamed)
		return true;
	if (*node && table_is_local(table))
		return node_may_hold(command, node, engine, told);
	if (nucleus_nodes(command_call(command), &mesh) < 0)
		return true;
	for (size_t i = 0; i < mesh.n_nodes; i++)
		if (node_may_hold(command, mesh.nodes[i].name, engine, told))
			return true;
	return false;
}

static bool node_has(struct command *command, const struct node *node,
		     const struct facts *engine, const char *path)
{
	const struct ops_check_report report = report_get(command, node, engine);

	for (size_t i = 0; i < report.n_resources; i++)
		if (strcmp(resource_path(report.resources[i].name), path) == 0)
			return true;
	return false;
}

/* Returns how to take them along, or NULL if NODE has none. OWN is this node. */
static const char *left_rows_print(const struct data *data, const struct node *node,
				   const struct node *own, const struct facts *engine)
{
	struct command *command = data->command;
	const struct ops_check_report report = report_get(command, node, engine);

	for (size_t i = 0; i < report.n_resources; i++) {
		const char *name = report.resources[i].name;
		const bool is_shared = table_engine_has(engine, ENGINE_SAME_ROWS) ||
				       starts_with(name, GOSSIP_PREFIX);

		if (fate_of(data, engine, name) != FATE_LEFT)
			continue;
		/* check_engines() deals with the rows that this node reaches too. */
		if (is_shared && node_has(command, own, engine, resource_path(name)))
			continue;
		out_print(
			&command->err, OUT_WARN,
			"  the rows of %s stay in %s on %s, where this version does not look\n",
			resource_path(name), engine->name, node->name);
		if (is_shared)
			return command_text(command, "deploy on %s with --copy-rows",
					    node->name);
		return "first deploy the version that wrote them";
	}
	return NULL;
}

static struct node node_survey_fully(const struct data *data, const char *name)
{
	const struct node node = node_survey(data, name);

	if (node_is_old(&node))
		warn_always(
			data->command,
			"%s runs an older release, so it may have rows of %s that this command cannot find",
			name, data->cell);
	return node;
}

int holders_check(struct command *command, const struct options *o,
		  const struct version *version)
{
	cell_cleanup(data_deinit) struct data data = { .command = command };
	struct nucleus_node_list mesh;
	const char *advice = NULL;
	struct node own;
	int err = data_read(&data, version);

	if (err || (!data.tables.n && !data.own.engine))
		return err;
	err = nucleus_nodes(command_call(command), &mesh);
	if (err)
		return err;
	/* check_engines() looks at this node, but only in engines that run. This starts them.
	 */
	own = node_survey_fully(&data, mesh.nodes[0].name);
	table_engine_each(engine)
		(void)report_get(command, &own, engine);
	for (size_t i = 1; i < mesh.n_nodes; i++) {
		const struct node node = node_survey_fully(&data, mesh.nodes[i].name);

		/* Start this node's celldb too: it reaches the replicated tables. */
		if (may_have_rows(&node, table_engine_default()))
			(void)ops_health(call_at(command, ENGINE_DEFAULT, own.name),
					 &(struct ops_health_report){ 0 });
		table_engine_each(engine)
			advice = left_rows_print(&data, &node, &own, engine) ?: advice;
	}
	if (!advice || o->force || options_accept(o, "left-rows"))
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"nothing was changed; to take the rows along, %s; --accept left-rows leaves them behind",
		advice);
}

int holders_check_stable(struct command *command, const struct options *o,
			 const struct deploy_deployment *wanted,
			 const struct deploy_placement *next)
{
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	cell_cleanup(data_deinit) struct data data = { .command = command };
	const char *node = wanted->placement->node;
	struct version old;

	if (!stable || !node[0] || strcmp(node, next->node) == 0)
		return 0;
	/* The old version stays stopped after a copy. */
	if (next->separate_tables || o->force || (o->copies_rows && !wanted->count))
		return 0;
	/* check_tables() warns of an old version that no node has. */
	if (version_fetch(command, stable, &old) || data_read(&data, &old)) {
		command->error = (struct cell_error){ .code = 0 };
		return 0;
	}
	if (!is_holder(&data, node, true))
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"the running version of %s needs its rows on %s until the rollout has passed, "
		"so nothing was changed; deploy without --node first, and then with it",
		wanted->cell, node);
}
