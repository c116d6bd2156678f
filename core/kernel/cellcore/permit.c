#include "permit.h"

#include "broker.h"
#include "instance.h"

static void set_due(struct kernel *kernel, struct kernel_instance *instance, uint64_t at_ns)
{
	kernel_not_due(kernel, instance->permit.due_ns);
	instance->permit.due_ns = at_ns;
	kernel_due(kernel, at_ns);
}

void permit_resolver_ready(struct kernel *kernel, const struct kernel_instance *resolver,
			   uint64_t now_ns)
{
	struct kernel_instance *instance;

	if (resolver->gives_permits)
		return;
	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		if (instance->has_process && instance->permit.is_awaited)
			permit_grant(kernel, instance, 0, 0, now_ns);
}

void permit_grant(struct kernel *kernel, struct kernel_instance *instance, uint64_t ticket,
		  uint64_t until_ns, uint64_t now_ns)
{
	instance->permit.ticket = ticket;
	instance->permit.until_ns = until_ns;
	set_due(kernel, instance,
		until_ns > PERMIT_TERM_NS ? until_ns - PERMIT_TERM_NS : until_ns);
	if (instance->permit.is_awaited) {
		instance->permit.is_awaited = false;
		instance->permit.is_for_caller = false;
		kernel_instance_touch(kernel, instance);
		kernel_instance_work(kernel, instance, KERNEL_WORK_SPAWN);
	}
	/* A permit that comes too late starts nothing. */
	permit_tick(kernel, instance, now_ns);
}

/* The instance ends through no fault of its own, so this does not count as a failure. */
static void excuse(struct kernel_instance *instance, bool may_retry)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(instance);
	struct kernel_permit *permit = &instance->permit;
	bool is_wanted = permit->is_awaited
				 ? !permit->is_for_caller
				 : manifest && manifest->restart != CELL_RESTART_NEVER;

	if (!instance->was_asked_to_end)
		permit->retries = may_retry && is_wanted;
	instance->was_asked_to_end = true;
}

void permit_deny(struct kernel *kernel, struct kernel_instance *instance,
		 const struct cell_error *why, uint64_t now_ns)
{
	excuse(instance, why->code != CELL_ALREADY_EXISTS);
	set_due(kernel, instance, 0);
	kernel_instance_kill(kernel, instance, why->text, now_ns);
	broker_cell_denied(kernel, instance->cell, why);
}

void permit_tick(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns)
{
	const struct kernel_permit *permit = &instance->permit;
	struct cell_error why;

	if (!permit->due_ns || now_ns < permit->due_ns)
		return;
	(void)cell_fail(&why, CELL_UNAVAILABLE,
			"%s is a singleton, and %s did not %s its permit in time",
			instance->cell->name, kernel->conf->resolver,
			permit->is_awaited ? "give" : "renew");
	if (now_ns >= permit->until_ns) {
		permit_deny(kernel, instance, &why, now_ns);
		return;
	}
	excuse(instance, true);
	set_due(kernel, instance, permit->until_ns);
	kernel_instance_stop(kernel, instance, why.text, now_ns);
}
