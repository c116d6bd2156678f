/* The bytes are a schema with a mark `near`; then they are both a plan and a request. */
#include "nucleus/steer/rule.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/steer.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct steering_method method = { .cell = "s",
						.name = "cell.steered.v1.Steered/ByInner" };
	const struct cell_bytes bytes = { .at = data, .len = size };
	const struct steering_target *target = NULL;
	struct cell_arena arena = { 0 };
	struct cell_error err = { 0 };
	struct steering_plan plan;
	struct near_rule rule;

	cell_assert(near_rule_read(descriptor_of(data, size), &method, &arena, &rule, &err) ==
			    0 ||
		    *err.text);
	if (message_decode(&arena, &steering_plan_type, bytes, &plan, NULL) == 0)
		target = steer_choose(&plan, bytes, size);
	cell_assert(!target || target->weight);
	cell_arena_deinit(&arena);
	return 0;
}
