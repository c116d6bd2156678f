#include "step.h"

#include "boot.h"
#include "broker.h"
#include "permit.h"
#include "pulse.h"
#include "shutdown.h"

#include <string.h>

void step_ready(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns)
{
	if (!kernel_instance_ready(kernel, instance, now_ns))
		return;
	if (strcmp(instance->cell->name, kernel->conf->resolver) == 0)
		permit_resolver_ready(kernel, instance, now_ns);
	broker_cell_ready(kernel, instance, now_ns);
	boot_step(kernel, now_ns);
}

void step_ended(struct kernel *kernel, struct kernel_instance *instance,
		const struct kernel_end *end, uint64_t now_ns)
{
	if (!instance->has_process)
		return;
	kernel_instance_ended(kernel, instance, end, now_ns);
	broker_cell_ended(kernel, instance, now_ns);
	boot_step(kernel, now_ns);
	shutdown_step(kernel, instance->cell, now_ns);
}

void step_tick(struct kernel *kernel, uint64_t now_ns)
{
	struct kernel_instance *instance;

	if (!kernel->deadline_ns || now_ns < kernel->deadline_ns)
		return;
	shutdown_tick(kernel, now_ns);
	list_walk(instance, &kernel->instances, struct kernel_instance, in_all) {
		permit_tick(kernel, instance, now_ns);
		if (!instance->deadline_ns || now_ns < instance->deadline_ns)
			continue;
		instance->deadline_ns = 0;
		if (instance->state == KERNEL_READY)
			pulse_timeout(kernel, instance, now_ns);
		else if (kernel_instance_timeout(kernel, instance, now_ns))
			broker_cell_ended(kernel, instance, now_ns);
	}
	broker_tick(kernel, now_ns);
	kernel_due_renew(kernel);
}

struct kernel_instance *step_next_work(struct kernel *kernel, uint64_t now_ns,
				       unsigned *ret_work)
{
	struct kernel_end unspawned = { .is_clean = true, .reason = "never started" };
	struct kernel_instance *instance;

	while ((instance = list_first(&kernel->work, struct kernel_instance, in_work))) {
		list_unlink(&instance->in_work);
		*ret_work = instance->work;
		instance->work = 0;
		if (!(*ret_work & KERNEL_WORK_SPAWN || instance->permit.is_awaited) ||
		    instance->ending == KERNEL_NOT_ENDING)
			return instance;
		step_ended(kernel, instance, &unspawned, now_ns);
	}
	return NULL;
}
