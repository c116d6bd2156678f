#include "node_data.h"

#include "link.h"
#include "request.h"

const struct facts *node_data_of(const struct kernel *kernel,
				 const struct kernel_request *request)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	const struct facts *facts = facts_shipped(request->cell_name);

	if (!kernel->data_marks || !facts_have_node_data(facts))
		return NULL;
	if (cell && kernel_cell_is_known(cell) && cell->origin.is_user)
		return NULL;
	return request_seeks_namesake(kernel, request) ? NULL : facts;
}

bool node_data_is_here(const struct kernel *kernel, const struct kernel_request *request)
{
	const struct facts *facts = node_data_of(kernel, request);

	return facts && kernel->data_marks->is_here(kernel->userdata, facts);
}

void node_data_answered(struct kernel *kernel, const struct kernel_asker *asker, uint64_t id)
{
	const struct kernel_link *link = link_find(kernel, id);

	if (link && link->borrowed && link->server == asker->instance)
		kernel->data_marks->lender_put(kernel->userdata, link->borrowed, link->node);
}
