/* Finds the nodes that have a file with a program's rows, such as an adopted one. */
#include "cmd_tables.h"

#include "nucleus.cell.h"
#include "ops_checks.cell.h"

#define ASK_MS 10000

static struct cell_call *call_at(struct command *command, const char *cell, const char *node)
{
	return cell_within_ms(cell_to(command_call(command),
				      command_text(command, "%s@%s", cell, node), 0),
			      ASK_MS);
}

static bool has_store(const struct tables *tables, const struct facts *engine,
		      const char *store)
{
	for (const struct table *it = tables->at; it < tables->at + tables->n; it++)
		if (table_engine_of_namespace(it->declared.ns) == engine &&
		    (!store || strcmp(it->schema->told->store, store) == 0))
			return true;
	return false;
}

/* Returns 1, 0 or an error. ENGINE reports each store that has rows as a resource. */
static int node_has_rows(struct command *command, const char *node,
			 const struct facts *engine, const struct tables *tables)
{
	struct ops_check_report report = { 0 };
	struct ops_host_survey survey;
	int err = ops_host_survey(call_at(command, "nucleus", node), &survey);

	for (size_t i = 0; !err && i < survey.n_reporters; i++)
		if (strcmp(survey.reporters[i].cell, engine->name) == 0)
			err = ops_checks_report(call_at(command, engine->name, node),
						&report);
	for (size_t i = 0; !err && i < report.n_resources; i++)
		if (has_store(tables, engine, report.resources[i].name))
			return 1;
	return err;
}

static bool is_holder(struct command *command, const char *node, const struct tables *tables)
{
	table_engine_each(engine) {
		int r;

		if (engine == table_engine_default() ||
		    table_engine_has(engine, ENGINE_SAME_ROWS) ||
		    !has_store(tables, engine, NULL))
			continue;
		r = node_has_rows(command, node, engine, tables);
		if (r > 0)
			return true;
		if (r < 0)
			command_note(command,
				     "warning: %s does not say whether it has rows in %s: %s",
				     node, engine->name,
				     cell_error(command_call(command))->text);
	}
	return false;
}

int holders_find(struct command *command, const struct version *version,
		 const struct nucleus_node_list *mesh, const char **ret_nodes)
{
	cell_cleanup(tables_deinit) struct tables tables = { 0 };
	struct program program;
	int err = program_read(command, &version->bundle, &program);

	if (!err)
		err = tables_parse(command, &program, &tables, &command->error);
	for (size_t i = 0; !err && i < mesh->n_nodes; i++)
		if (is_holder(command, mesh->nodes[i].name, &tables))
			*ret_nodes++ = mesh->nodes[i].name;
	*ret_nodes = NULL;
	return err;
}
