#include "boot.h"

#include "instance.h"

#include <string.h>

/* Start the part NAME. True once it is ready, or never will be. */
static bool boot_part(struct kernel *kernel, const char *name, uint64_t now_ns)
{
	struct kernel_cell *cell;

	if (!name[0])
		return true;
	kernel_look_up(kernel, name);
	cell = kernel_cell_find(kernel, name);
	if (!cell || !cell->manifest)
		return true;
	if (!cell->was_booted)
		kernel_cell_boot(kernel, cell, now_ns);
	return kernel_cell_in_state(cell, KERNEL_READY) ||
	       !kernel_cell_in_state(cell, KERNEL_STARTING);
}

static unsigned starting_count(const struct kernel *kernel)
{
	const struct kernel_instance *instance;
	unsigned n = 0;

	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		n += instance->state == KERNEL_STARTING;
	return n;
}

/* The cell that must serve the node's metrics, or "". */
static const char *collector_name(const struct kernel *kernel)
{
	if (!kernel->conf->metrics[0] || strcmp(kernel->conf->metrics, "off") == 0)
		return "";
	for (size_t i = 0; i < kernel->n_cells; i++) {
		const struct kernel_cell *cell = kernel->cells[i];

		if (!cell->origin.is_user && kernel_cell_roles(kernel, cell) & ROLE_COLLECTOR)
			return cell->name;
	}
	return "";
}

void boot_step(struct kernel *kernel, uint64_t now_ns)
{
	const char *const parts[] = { kernel->conf->log, kernel->conf->resolver,
				      kernel->conf->gateway,
				      kernel->is_booting ? collector_name(kernel) : "" };

	if (!kernel->is_booting)
		return;
	for (; kernel->boot_stage < sizeof parts / sizeof parts[0]; kernel->boot_stage++)
		if (!boot_part(kernel, parts[kernel->boot_stage], now_ns))
			return;
	for (size_t i = 0; i < kernel->n_cells; i++) {
		struct kernel_cell *cell = kernel->cells[i];

		if (!kernel_cell_starts_with_node(cell) || cell->was_booted ||
		    cell->is_disabled)
			continue;
		if (starting_count(kernel) >= BOOT_AT_ONCE)
			return;
		kernel_cell_boot(kernel, cell, now_ns);
	}
	kernel->is_booting = false;
}

void boot_begin(struct kernel *kernel, uint64_t now_ns)
{
	kernel->is_booting = true;
	kernel->boot_stage = 0;
	boot_step(kernel, now_ns);
}
