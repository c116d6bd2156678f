/* The personal members and the subject of a job's request, for the cell and its command. */
#pragma once

#include <cell/internal/personal_message.h>
#include <jobs.cell.h>

/* The plan lives in CALL. */
static inline int input_plan(struct cell_call *call, const struct jobs_details *types,
			     const struct cell_personal_plan **ret_plan)
{
	const struct cell_bytes set = { .at = types->schema, .len = types->n_schema };

	*ret_plan = NULL;
	if (!set.len)
		return 0;
	return personal_plan_for_store(call, set, types->input_type, types->program,
				       cell_arena(call), ret_plan);
}
