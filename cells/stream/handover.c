#include "handover.h"

#include "subscribe.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

bool is_own_cell(const struct topics_group *group, const char *cell)
{
	return strcmp(group->cell, cell) == 0 ||
	       strings_have(group->cell_names, group->n_cell_names, cell);
}

const char *handover_former_cell(const struct group *group)
{
	for (size_t i = 0; i < group->declared.n_cells; i++)
		if (!is_own_cell(&group->declared, group->declared.cells[i]))
			return group->declared.cells[i];
	return NULL;
}

bool handover_is_allowed(const struct group *group, const struct topics_group *next)
{
	return strings_have(next->cells, next->n_cells, next->cell) &&
	       strings_have(next->cells, next->n_cells, group->declared.cell);
}

bool handover_awaits(const struct group *group, const char *cell)
{
	const struct topics_group *successor = group->declared.successor;

	return successor && strcmp(successor->cell, cell) == 0;
}

int handover_prepare(struct stream *self, struct cell_call *call, const struct group *group,
		     const struct topics_group *next)
{
	struct topics_group present = group->declared;

	present.successor = next;
	present.n_cells = next->n_cells;
	present.cells = next->cells;
	present.n_aliases = next->n_aliases;
	present.aliases = next->aliases;
	return group_store(self, call, &present);
}

int handover_cancel(struct group *group, struct cell_call *call)
{
	struct topics_group present;
	int r = task_lock_take(&group->self->catalog, call);

	if (r < 0)
		return r;
	present = group->declared;
	present.successor = NULL;
	r = group_store(group->self, call, &present);
	task_lock_release(&group->self->catalog);
	return r;
}

int handover_finish(struct group *group, struct cell_call *call)
{
	const struct topics_group *next = group->declared.successor;

	if (!next || !group->declared.is_withdrawn)
		return 0;
	next = message_clone(cell_arena(call), &topics_group_type, next);
	if (!next)
		return no_memory(cell_error_slot(call), "a group");
	return subscription_declare_stored(group->self, call, next);
}
