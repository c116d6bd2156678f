#include "tracing.h"

#include "core.cell.h"
#include "spawn.h"

void tracing_tell(struct daemon *daemon, struct kernel_instance *instance)
{
	const unsigned roles = kernel_cell_roles(&daemon->kernel, instance->cell);
	const struct core_tracing_note note = {
		.rate = daemon->conf.trace_sample,
		.not_for_handlers = roles & ROLE_FRONT_DOOR,
	};

	/*
	 * Shipped cells call each other all day, and every command calls them. Their own
	 * traces would hide those of requests, so they only continue a trace.
	 */
	if (instance->cell->origin.is_user || roles & (ROLE_FRONT_DOOR | ROLE_APPLICATION))
		spawn_tell(instance, FRAME_ONE_WAY, "Tracing", &note);
}

void tracing_tell_all(struct daemon *daemon)
{
	struct kernel_instance *instance;

	list_walk(instance, &daemon->kernel.instances, struct kernel_instance, in_all)
		if (instance->state == KERNEL_READY)
			tracing_tell(daemon, instance);
}
