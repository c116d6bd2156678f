#include "shutdown.h"

#include "broker.h"
#include "instance.h"

#include <string.h>

/* The cells that have waited for the programs on a port have at least so long to drain. */
#define AFTER_PORTS_NS (3000 * MS)

static bool has_port(const struct kernel_instance *instance)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(instance);

	return manifest && manifest->port != CELL_PORT_NONE;
}

static bool ports_run(const struct kernel *kernel)
{
	const struct kernel_instance *instance;

	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		if (instance->has_process && has_port(instance))
			return true;
	return false;
}

static bool cell_has_port(const struct kernel_cell *cell)
{
	const struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if (has_port(instance))
			return true;
	return false;
}

static bool cell_is_log(const struct kernel *kernel, const struct kernel_cell *cell)
{
	return strcmp(cell->name, kernel->conf->log) == 0;
}

/* Count CELL in, or out, as a user of the cells in its [uses]. The log does not count. */
static void users_count(struct kernel *kernel, const struct kernel_cell *cell, bool is_user)
{
	if (!cell->manifest || cell_is_log(kernel, cell))
		return;
	for (size_t i = 0; i < cell->manifest->n_uses; i++) {
		struct kernel_cell *used =
			kernel_cell_find(kernel, cell->manifest->uses[i].cell);

		if (!used || used == cell)
			continue;
		if (is_user)
			used->n_users++;
		else if (used->n_users > 0)
			used->n_users--;
	}
}

static void stop_cell(struct kernel *kernel, struct kernel_cell *cell, uint64_t now_ns)
{
	uint64_t left_ns = kernel->stop_by_ns > now_ns ? kernel->stop_by_ns - now_ns : 1;
	struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if (instance->has_process && !instance->was_asked_to_end)
			kernel_instance_retire(kernel, instance, left_ns, false,
					       "the node stops", now_ns);
}

/*
 * Every cell uses the log, though no manifest says so. And the resolver renews the permit of
 * a singleton on a port, which may save for longer than one permit lasts.
 */
static bool stop_must_wait(const struct kernel *kernel, const struct kernel_cell *cell)
{
	if (cell->n_users > 0 || cell_is_log(kernel, cell))
		return true;
	return strcmp(cell->name, kernel->conf->resolver) == 0 && ports_run(kernel);
}

/*
 * Stop every cell that has no user left. If then nothing is ending, the remaining cells use
 * each other in a circle, and all stop at once, but those on a port first. The log stops when
 * it is alone.
 */
static void stop_unused(struct kernel *kernel, uint64_t now_ns)
{
	struct kernel_instance *instance;
	const bool has_ports = ports_run(kernel);
	bool others = false;

	for (size_t i = 0; i < kernel->n_cells; i++)
		if (!stop_must_wait(kernel, kernel->cells[i]))
			stop_cell(kernel, kernel->cells[i], now_ns);
	list_walk(instance, &kernel->instances, struct kernel_instance, in_all) {
		if (instance->has_process && instance->was_asked_to_end)
			return;
		others |= instance->has_process && !cell_is_log(kernel, instance->cell);
	}
	for (size_t i = 0; i < kernel->n_cells; i++) {
		if (has_ports && !cell_has_port(kernel->cells[i]))
			continue;
		if (!others || !cell_is_log(kernel, kernel->cells[i]))
			stop_cell(kernel, kernel->cells[i], now_ns);
	}
}

void shutdown_begin(struct kernel *kernel, uint64_t grace_ns, uint64_t now_ns)
{
	struct kernel_instance *instance;

	/* Again: only sooner. */
	if (kernel->is_stopping && kernel->stop_by_ns <= now_ns + grace_ns)
		return;
	kernel->stop_by_ns = now_ns + grace_ns;
	kernel_due(kernel, kernel->stop_by_ns);
	if (kernel->is_stopping)
		return;
	kernel->is_stopping = true;
	kernel->is_booting = false;
	for (size_t i = 0; i < kernel->n_cells; i++)
		if (kernel_cell_running(kernel->cells[i]) > 0)
			users_count(kernel, kernel->cells[i], true);
	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		if (!instance->has_process && instance->state != KERNEL_GONE)
			kernel_instance_set(kernel, instance, KERNEL_GONE);
	broker_stop(kernel);
	stop_unused(kernel, now_ns);
}

void shutdown_step(struct kernel *kernel, const struct kernel_cell *cell, uint64_t now_ns)
{
	if (!kernel->is_stopping)
		return;
	if (kernel_cell_running(cell) == 0)
		users_count(kernel, cell, false);
	if (!kernel->stop_by_ns && ports_run(kernel))
		return;
	if (cell_has_port(cell) && !ports_run(kernel) &&
	    kernel->stop_by_ns < now_ns + AFTER_PORTS_NS) {
		kernel_not_due(kernel, kernel->stop_by_ns);
		kernel->stop_by_ns = now_ns + AFTER_PORTS_NS;
		kernel_due(kernel, kernel->stop_by_ns);
	}
	stop_unused(kernel, now_ns);
}

void shutdown_tick(struct kernel *kernel, uint64_t now_ns)
{
	struct kernel_instance *instance;
	bool has_ports;

	if (!kernel->stop_by_ns || now_ns < kernel->stop_by_ns)
		return;
	kernel->stop_by_ns = 0;
	has_ports = ports_run(kernel);
	list_walk(instance, &kernel->instances, struct kernel_instance, in_all) {
		if (has_ports && !has_port(instance) && !instance->was_asked_to_end)
			continue;
		instance->was_asked_to_end |= instance->has_process;
		kernel_instance_stop(kernel, instance, "the node stops", now_ns);
	}
}
