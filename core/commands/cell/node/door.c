#include "door.h"

#include "core.cell.h"
#include "http.cell.h"

#include <cell/cell.h>
#include <cell/internal/http_marks.h>
#include <inttypes.h>

#define ANSWER_MS 2000

static struct cell_call *to_instance(struct cell_call *call, uint64_t instance, uint64_t ms)
{
	return cell_within_ms(cell_to(call, HTTP_CELL, instance), ms);
}

static struct core_instance_page instances_list(struct cell_call *call)
{
	const struct core_list_request in = { .cell = HTTP_CELL };
	struct core_instance_page page;

	if (core_list_instances(cell_within_ms(call, ANSWER_MS), &in, &page) < 0)
		return (struct core_instance_page){ 0 };
	return page;
}

bool door_leave(struct command *command, uint64_t max_ms)
{
	struct cell_call *call = command_call(command);
	struct core_instance_page page = instances_list(call);
	uint64_t wait_ms = 0;
	bool is_public = false;

	for (size_t i = 0; i < page.n_instances; i++) {
		const struct core_instance_info *it = &page.instances[i];
		struct http_leaving leaving;

		if (it->state != CORE_INSTANCE_STATE_READY ||
		    http_leave(to_instance(call, it->instance, ANSWER_MS), &leaving) < 0)
			continue;
		is_public |= leaving.is_public;
		if (leaving.wait_ms > wait_ms)
			wait_ms = leaving.wait_ms;
	}
	if (wait_ms > max_ms)
		wait_ms = max_ms;
	if (wait_ms) {
		command_note(command, "waiting %" PRIu64 " s for load balancers to notice",
			     (wait_ms + 999) / 1000);
		(void)cell_sleep_ms(call, wait_ms);
	}
	return is_public;
}

void door_close(struct command *command, uint64_t drain_ms)
{
	struct cell_call *call = command_call(command);
	struct core_instance_page page = instances_list(call);

	for (size_t i = 0; i < page.n_instances; i++)
		(void)http_close(to_instance(call, page.instances[i].instance,
					     drain_ms + ANSWER_MS),
				 &(struct http_closing){ .drain_ms = drain_ms });
}
