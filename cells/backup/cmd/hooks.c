#include "hooks.h"

#include "core.cell.h"

#include <backup_hooks.list.h>
#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/facts.h>
#include <string.h>

static const struct backup_hooks *const all[] = { BACKUP_HOOKS_AND_NULL };

const struct backup_hooks *hooks_next(const struct backup_hooks *hooks)
{
	size_t i = 0;

	if (!hooks)
		return all[0];
	while (all[i] != hooks)
		i++;
	return all[i + 1];
}

const struct backup_hooks *hooks_find(const char *cell)
{
	hooks_each(hooks)
		if (strcmp(hooks->cell, cell) == 0)
			return hooks;
	return NULL;
}

const char *hooks_folder(const struct backup_hooks *hooks, struct command *command,
			 const char *statedir)
{
	return command_text(command, "%s/%s%s", statedir, hooks->cell,
			    facts_state_suffix(facts_shipped(hooks->cell), statedir));
}

struct cell_call *backup_own_cell(struct cell_call *call, const char *cell)
{
	struct core_node_status status;
	const char *address = NULL;

	if (core_status(call, &status) == 0)
		address = cell_arena_printf(cell_arena(call), "%s@%s", cell, status.node);
	/* No cell has the empty name. */
	return cell_to(call, address ?: "", 0);
}
