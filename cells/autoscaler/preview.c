#include "preview.h"

#include <errno.h>

static const struct deploy_report *report_make(const struct node *node,
					       const struct deploy_deployment *planned,
					       const char *sender, struct cell_arena *arena)
{
	const struct deploy_revision_report revision = {
		.number = planned->stable,
		.refusal =
			node_obeys(node, sender) ? "" : "it takes no orders from this node",
	};
	const struct deploy_cell_report cell = { .cell = planned->cell,
						 .n_revisions = 1,
						 .revisions = &revision };
	const struct deploy_report report = { .n_cells = 1,
					      .cells = &cell,
					      .memory_free_bytes =
						      node->report->memory_free_bytes,
					      .drained = node->report->drained };

	return message_clone(arena, &deploy_report_type, &report);
}

int preview_mesh(const struct mesh *mesh, const struct deploy_deployment *planned,
		 const char *sender, struct cell_arena *arena, struct mesh *ret_mesh)
{
	struct node *nodes = cell_arena_calloc(arena, mesh->n + 1, sizeof *nodes);

	if (!nodes)
		return -ENOMEM;
	for (size_t i = 0; i < mesh->n; i++) {
		const struct node *node = &mesh->nodes[i];
		const struct nucleus_node texts = { .name = node->name,
						    .n_labels = node->n_labels,
						    .labels = node->labels };
		const struct nucleus_node *copy =
			message_clone(arena, &nucleus_node_type, &texts);

		if (!copy)
			return -ENOMEM;
		nodes[i] = *node;
		nodes[i].name = copy->name;
		nodes[i].labels = copy->labels;
		if (node->report &&
		    !(nodes[i].report = report_make(node, planned, sender, arena)))
			return -ENOMEM;
	}
	*ret_mesh = (struct mesh){ .nodes = nodes, .n = mesh->n };
	return 0;
}

int preview_place(struct record *record, struct mesh *mesh, struct place_memory *memory,
		  struct cell_arena *arena)
{
	struct deploy_deployment *planned = &record->wanted;
	uint32_t room;

	if (planned->scaling && planned->count < goals_least_count(planned))
		planned->count = goals_least_count(planned);
	if (planned->count > DEPLOYMENT_COUNT_MAX)
		planned->count = DEPLOYMENT_COUNT_MAX;
	return place(record, mesh, memory, 0, &planned->count, &room, arena);
}
