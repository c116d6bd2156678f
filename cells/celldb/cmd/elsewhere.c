/* Notes on tables that are in other engines, or on other nodes. */
#include "cmd.h"

#include "core.cell.h"
#include "database.cell.h"

#include <cell/cell.h>
#include <cell/internal/deployment.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>

/* A note is not worth a long wait. */
#define ASK_MS 3000

size_t db_engines_note(struct command *command, const char *store, const char *name)
{
	size_t n = 0;

	table_engine_each(engine) {
		struct database_status_report report;

		if (!db_engine_lists(cell_within_ms(command_call(command), ASK_MS), engine,
				     &report))
			continue;
		for (size_t i = 0; i < report.n_tables + report.n_external; i++) {
			const struct database_table *it = db_engine_table(&report, i);

			if ((*store && strcmp(it->store, store) != 0) ||
			    (name && strcmp(it->name, name) != 0))
				continue;
			n++;
			if (name)
				command_note(
					command,
					"warning: this is celldb:%s/%s, but there is also %s:%s/%s",
					store, name, engine->name, store, name);
			else
				command_note(command, "in another engine: %s:%s/%s",
					     engine->name, it->store, it->name);
		}
	}
	return n;
}

void db_stopped_note(struct command *command, const struct facts *only)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);

	table_engine_each(engine) {
		const struct core_list_request request = { .cell = engine->name };
		struct core_cell_page page;

		if ((only && engine != only) || core_list_cells(call, &request, &page) < 0 ||
		    !page.n_cells || page.cells->of_user)
			continue;
		if (page.cells->has_state && !page.cells->instances)
			command_note(command,
				     "%s is stopped, so its tables were not searched; run: "
				     "cell %s %s",
				     engine->name, page.cells->disabled ? "enable" : "run",
				     engine->name);
	}
}

static bool declares_table(struct cell_arena *arena,
			   const struct deploy_deployment *deployment, const char *name)
{
	const struct ops_declarations *all;
	struct deploy_grant grant;

	if (deployment_grant(deployment->release, arena, &grant, &(struct cell_error){ 0 }) ||
	    !grant.n_bundles)
		return false;
	all = grant.bundles[0].declarations;
	for (size_t i = 0; all && i < all->n_items; i++)
		if (starts_with(all->items[i].name, "table ") &&
		    strcmp(all->items[i].name + strlen("table "), name) == 0)
			return true;
	return false;
}

int db_check_node(struct command *command, const char *store, const char *name)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	struct core_instance_page nuclei;
	struct core_node_status own;
	struct deploy_copies copies;

	if (core_list_instances(call, &(struct core_list_request){ .cell = "nucleus" },
				&nuclei) ||
	    !nuclei.n_instances || core_status(call, &own) ||
	    deploy_agent_list(call, &copies))
		return 0;
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *it = &copies.deployments[i];

		if (it->ended || !it->placement->node[0] ||
		    strcmp(it->placement->node, own.node) == 0)
			continue;
		if ((!*store || strcmp(it->cell, store) == 0) &&
		    (!name || declares_table(cell_arena(call), it, name)))
			return command_fail(
				command, CELL_NOT_FOUND,
				"%s keeps its local or external tables on %s; run this command there",
				it->cell, it->placement->node);
	}
	return 0;
}
