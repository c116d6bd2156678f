#include "deployment.h"

#include "broker.h"

void deployment_changed(struct kernel *kernel, struct kernel_cell *cell, uint32_t shed_ms,
			uint64_t now_ns)
{
	struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell) {
		if (instance->state == KERNEL_READY && shed_ms != cell->shed_ms)
			kernel_instance_work(kernel, instance, KERNEL_WORK_TELL);
		if (!instance->has_process &&
		    !(instance->revision && instance->revision->is_listed))
			kernel_instance_set(kernel, instance, KERNEL_GONE);
	}
	cell->shed_ms = shed_ms;
	broker_cell_retry(kernel, cell, now_ns);
}

bool deployment_is_done_with(const struct kernel *kernel,
			     const struct kernel_revision *revision)
{
	const struct kernel_instance *instance;

	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		if (instance->revision == revision)
			return false;
	return !revision->is_listed;
}
