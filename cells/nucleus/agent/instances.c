#include "instances.h"

#include "pick.h"

#include <cell/internal/memory.h>
#include <stdlib.h>

int instances_list(struct cell_call *call, const char *cell, struct instances *ret_instances)
{
	struct core_list_request request = { .cell = cell, .after_name = "" };
	struct core_instance_page page = { .more = true };
	struct instances list = { 0 };
	int err = 0;

	while (page.more && !(err = core_list_instances(call, &request, &page))) {
		struct core_instance_info *all =
			cell_arena_calloc(cell_arena(call), list.n + page.n_instances + 1,
					  sizeof *all);

		if (!all)
			return no_memory(cell_error_slot(call), "the instances of %s", cell);
		if (list.n)
			memcpy(all, list.all, list.n * sizeof *all);
		list.all = all;
		for (size_t i = 0; i < page.n_instances; i++) {
			request.after = page.instances[i].instance;
			if (page.instances[i].state != CORE_INSTANCE_STATE_GONE)
				list.all[list.n++] = page.instances[i];
		}
	}
	*ret_instances = list;
	return err;
}

uint64_t instance_revision(const struct core_instance_info *info)
{
	static const char key[] = PICK_LABEL "=";

	if (!info->n_labels || strncmp(info->labels[0], key, sizeof key - 1) != 0)
		return 0;
	return strtoull(info->labels[0] + sizeof key - 1, NULL, 10);
}

bool instances_have_strays(const struct instances *instances)
{
	for (size_t i = 0; i < instances->n; i++)
		if (!instance_revision(&instances->all[i]))
			return true;
	return false;
}

int cell_look_up(struct cell_call *call, const char *cell, struct core_cell_info *ret_info)
{
	struct core_cell_page page;
	int err = core_list_cells(call, &(struct core_list_request){ .cell = cell }, &page);

	if (!err)
		*ret_info = page.n_cells ? page.cells[0] : (struct core_cell_info){ 0 };
	return err;
}
