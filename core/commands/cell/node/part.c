#include "part.h"

#include "ops.cell.h"

#include <cell/cell.h>
#include <string.h>

size_t parts_of(const struct core_node_status *status, struct part ret_parts[PARTS_MAX])
{
	const struct part all[PARTS_MAX] = {
		{ "log", status->log },
		{ "resolver", status->resolver },
		{ "gateway", status->gateway },
	};
	size_t n = 0;

	for (size_t i = 0; i < PARTS_MAX; i++)
		if (all[i].cell[0])
			ret_parts[n++] = all[i];
	return n;
}

const char *part_played(struct cell_call *call, const char *cell)
{
	struct core_node_status status;
	struct part parts[PARTS_MAX];
	size_t n = core_status(call, &status) ? 0 : parts_of(&status, parts);

	for (size_t i = 0; i < n; i++)
		if (strcmp(parts[i].cell, cell) == 0)
			return parts[i].key;
	return NULL;
}

/* Who is ready says at once how it is. */
#define HEALTH_MS 2000

const char *part_trouble(struct cell_call *call, const struct part *part)
{
	const struct core_spawn_request in = { .cell = part->cell, .only_if_none = true };
	struct core_instance_info instance;
	struct ops_health_report report;
	int err = core_spawn(call, &in, &instance);

	if (!err)
		err = ops_health(cell_within_ms(cell_to(call, part->cell, instance.instance),
						HEALTH_MS),
				 &report);
	if (err && err != CELL_UNIMPLEMENTED)
		return cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	return err || report.healthy ? NULL : report.reason;
}
