#include <cell/internal/override.h>

#include "config.cell.h"
#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>

#define CHANGE_MS 60000

static size_t servers_count(struct cell_call *call)
{
	struct core_servers servers;

	return core_get_servers(call, &servers) == 0 ? servers.n_nodes : 0;
}

void override_share(struct command *command, const char *cell, bool adds_host)
{
	const struct config_order order = {
		.cell = cell,
		.action = adds_host ? CONFIG_ACTION_SHARE : CONFIG_ACTION_REPLACE,
	};
	struct cell_call *call = command_call(command);
	const size_t n_servers = servers_count(call);
	struct config_outcome outcome = { 0 };

	if (n_servers &&
	    config_change(cell_within_ms(call, CHANGE_MS), &order, &outcome) < 0 &&
	    n_servers > 1)
		command_note(
			command,
			"the servers do not share the hosts (%s); on each other node, run: cell %s allow",
			cell_error(call)->text, cell);
	for (size_t i = 0; i < outcome.n_misses; i++)
		command_note(command, "cell nucleus share %s: %s %s", cell,
			     outcome.misses[i].node, outcome.misses[i].reason);
}

int override_resume(struct command *command, const char *cell)
{
	const struct config_order order = { .cell = cell, .action = CONFIG_ACTION_RESUME };
	struct cell_call *call = command_call(command);
	int err;

	if (!servers_count(call))
		return 0;
	err = config_change(cell_within_ms(call, CHANGE_MS), &order,
			    &(struct config_outcome){ 0 });
	return err == CELL_UNIMPLEMENTED ? 0 : err;
}
