#include "kernel.h"

#include <cell/defaults.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void kernel_init(struct kernel *kernel, const struct settings *conf, kernel_lookup_fn *lookup,
		 void *userdata)
{
	memset(kernel, 0, sizeof *kernel);
	kernel->conf = conf;
	kernel->lookup = lookup;
	kernel->userdata = userdata;
	list_init(&kernel->instances);
	list_init(&kernel->changed);
	list_init(&kernel->work);
	list_init(&kernel->outcomes);
	list_init(&kernel->resolving);
	list_init(&kernel->quotas);
	kernel->next_instance = kernel->next_link = 1;
}

static void instance_free(struct kernel_instance *instance)
{
	list_unlink(&instance->in_cell);
	list_unlink(&instance->in_all);
	list_unlink(&instance->in_changed);
	list_unlink(&instance->in_work);
	free(instance);
}

void kernel_deinit(struct kernel *kernel)
{
	struct kernel_instance *instance;

	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		instance_free(instance);
	for (size_t i = 0; i < kernel->n_cells; i++)
		free(kernel->cells[i]);
	free(kernel->cells);
	hash_deinit(&kernel->links);
	memset(kernel, 0, sizeof *kernel);
}

void kernel_due(struct kernel *kernel, uint64_t at_ns)
{
	if (at_ns && (!kernel->deadline_ns || at_ns < kernel->deadline_ns))
		kernel->deadline_ns = at_ns;
}

void kernel_not_due(struct kernel *kernel, uint64_t at_ns)
{
	if (at_ns && at_ns == kernel->deadline_ns)
		kernel->is_deadline_stale = true;
}

void kernel_due_renew(struct kernel *kernel)
{
	const struct kernel_instance *instance;
	const struct kernel_request *request;

	kernel->deadline_ns = kernel->stop_by_ns;
	kernel->is_deadline_stale = false;
	list_walk(instance, &kernel->instances, struct kernel_instance, in_all) {
		kernel_due(kernel, instance->deadline_ns);
		kernel_due(kernel, instance->permit.due_ns);
	}
	for (size_t i = 0; i < kernel->n_cells; i++)
		list_walk(request, &kernel->cells[i]->waiting, struct kernel_request, in_wait)
			kernel_due(kernel, request->deadline_ns);
	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		kernel_due(kernel, request->deadline_ns);
}

uint64_t kernel_next_due(struct kernel *kernel)
{
	if (kernel->is_deadline_stale)
		kernel_due_renew(kernel);
	return kernel->deadline_ns;
}

/* The index of NAME in the sorted table, or where it would be inserted. */
static size_t cell_place(const struct kernel *kernel, const char *name, bool *ret_found)
{
	size_t low = 0, high = kernel->n_cells;

	*ret_found = false;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = strcmp(kernel->cells[middle]->name, name);

		if (order == 0) {
			*ret_found = true;
			return middle;
		}
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct kernel_cell *kernel_cell_find(const struct kernel *kernel, const char *name)
{
	bool found;
	size_t place = cell_place(kernel, name, &found);

	return found ? kernel->cells[place] : NULL;
}

struct kernel_cell *kernel_cell_add(struct kernel *kernel, const char *name)
{
	struct kernel_cell *cell;
	bool found;
	size_t place = cell_place(kernel, name, &found);

	if (found)
		return kernel->cells[place];
	if (kernel->n_cells == kernel->cells_size) {
		size_t size = kernel->cells_size ? 2 * kernel->cells_size : 16;
		struct kernel_cell **cells = realloc(kernel->cells, size * sizeof(*cells));

		if (!cells)
			return NULL;
		kernel->cells = cells;
		kernel->cells_size = size;
	}
	cell = calloc(1, sizeof *cell);
	if (!cell)
		return NULL;
	(void)snprintf(cell->name, sizeof cell->name, "%s", name);
	list_init(&cell->instances);
	list_init(&cell->waiting);
	list_init(&cell->revisions);
	memmove(kernel->cells + place + 1, kernel->cells + place,
		(kernel->n_cells - place) * sizeof(*kernel->cells));
	kernel->cells[place] = cell;
	kernel->n_cells++;
	return cell;
}

bool kernel_cell_is_known(const struct kernel_cell *cell)
{
	return cell->manifest || cell->broken.code < 0 || cell->has_deployment ||
	       kernel_cell_running(cell) > 0;
}

bool kernel_cell_starts_with_node(const struct kernel_cell *cell)
{
	return cell->manifest && !cell->has_deployment &&
	       (cell->manifest->start == CELL_START_BOOT || cell->is_deployed);
}

bool kernel_cell_is_passive(const struct kernel *kernel, const struct kernel_cell *cell)
{
	return cell->is_disabled || cell->has_deployment ||
	       settings_list_has(kernel->conf->passive, cell->name);
}

uint64_t kernel_ready_timeout_ns(const struct cell_manifest *manifest)
{
	return manifest && manifest->ready_timeout_ns ? manifest->ready_timeout_ns
						      : CELL_READY_TIMEOUT_MS * MS;
}

unsigned kernel_cell_running(const struct kernel_cell *cell)
{
	const struct kernel_instance *instance;
	unsigned n = 0;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		n += instance->has_process;
	return n;
}

struct kernel_instance *kernel_cell_in_state(const struct kernel_cell *cell,
					     enum kernel_state state)
{
	struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if (instance->state == state)
			return instance;
	return NULL;
}

struct kernel_instance *kernel_ready(const struct kernel *kernel, const char *name)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, name);

	return cell ? kernel_cell_in_state(cell, KERNEL_READY) : NULL;
}

const char *kernel_cell_part(const struct kernel *kernel, const struct kernel_cell *cell)
{
	const struct settings *conf = kernel->conf;

	if (strcmp(cell->name, conf->log) == 0)
		return "log"; /* not a cell */
	if (strcmp(cell->name, conf->resolver) == 0)
		return "resolver";
	if (strcmp(cell->name, conf->gateway) == 0)
		return "gateway"; /* not a cell */
	return NULL;
}

unsigned kernel_cell_roles(const struct kernel *kernel, const struct kernel_cell *cell)
{
	if (cell->has_deployment)
		return 0;
	if (cell->origin.is_user && !settings_list_has(kernel->conf->trusted, cell->name))
		return 0;
	return cell->origin.roles;
}

struct quota *kernel_quota_cell(struct kernel *kernel, const struct kernel_cell *cell)
{
	/* It keeps a connection to every instance. */
	static const struct quota_limits of_collector = {
		.max = { [QUOTA_CONNECTIONS] = CELL_CONNECTIONS_MAX,
			 [QUOTA_RING_BYTES] = CELL_CONNECTIONS_MAX * CELL_RING_CHARGE_BYTES,
			 [QUOTA_PENDING] = CELL_QUOTA_PENDING },
		.activations_per_s = CELL_QUOTA_ACTIVATIONS_PER_S,
	};
	bool is_boot = (kernel_cell_starts_with_node(cell) &&
			cell->manifest->start == CELL_START_BOOT) ||
		       kernel_cell_part(kernel, cell);
	const struct quota_limits *usual =
		is_boot ? &kernel->conf->limits_boot : &kernel->conf->limits;

	if (kernel_cell_roles(kernel, cell) & ROLE_COLLECTOR)
		usual = &of_collector;
	return quota_ref(&kernel->quotas, cell->name,
			 settings_limits(kernel->conf, cell->name, usual));
}

struct quota *kernel_quota_uid(struct kernel *kernel, uint32_t uid, bool is_owner)
{
	char owner[QUOTA_OWNER_MAX];

	(void)snprintf(owner, sizeof owner, "uid:%" PRIu32, uid);
	return quota_ref(&kernel->quotas, owner,
			 settings_limits(kernel->conf, owner,
					 is_owner ? &kernel->conf->limits_owner
						  : &kernel->conf->limits));
}

struct quota *kernel_quota_node(struct kernel *kernel, const char *node)
{
	char owner[QUOTA_OWNER_MAX];

	(void)snprintf(owner, sizeof owner, "node:%s", node);
	return quota_ref(&kernel->quotas, owner,
			 settings_limits(kernel->conf, owner, &kernel->conf->limits_node));
}

void kernel_instance_touch(struct kernel *kernel, struct kernel_instance *instance)
{
	instance->changed = ++kernel->next_change;
	list_move(&kernel->changed, &instance->in_changed);
}

void kernel_instance_deadline(struct kernel *kernel, struct kernel_instance *instance,
			      uint64_t at_ns)
{
	kernel_not_due(kernel, instance->deadline_ns);
	instance->deadline_ns = at_ns;
	kernel_due(kernel, at_ns);
}

void kernel_instance_set(struct kernel *kernel, struct kernel_instance *instance,
			 enum kernel_state state)
{
	if (state == KERNEL_GONE && instance->state != KERNEL_GONE) {
		kernel->n_gone++;
		kernel_instance_deadline(kernel, instance, 0);
		list_unlink(&instance->in_cell);
	}
	instance->state = state;
	kernel_instance_touch(kernel, instance);
}

void kernel_instance_work(struct kernel *kernel, struct kernel_instance *instance,
			  enum kernel_work work)
{
	instance->work |= work;
	list_move(&kernel->work, &instance->in_work);
}

const char *kernel_instance_name(const struct kernel_instance *instance,
				 char out[KERNEL_INSTANCE_NAME_MAX])
{
	(void)snprintf(out, KERNEL_INSTANCE_NAME_MAX, "%s/%" PRIu64, instance->cell->name,
		       instance->id);
	return out;
}

const char *kernel_instance_reason(const struct kernel_instance *instance)
{
	const struct kernel_cell *cell = instance->cell;
	uint64_t revision = instance->revision ? instance->revision->number : 0;
	bool is_successor = !cell->was_retired && instance->started_ns >= cell->ended_ns &&
			    revision == cell->ended_revision;

	return is_successor && !instance->reason[0] ? cell->reason : instance->reason;
}

struct kernel_instance *kernel_instance_find(const struct kernel_cell *cell, uint64_t id)
{
	struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if (instance->id == id)
			return instance;
	return NULL;
}

struct kernel_instance *kernel_instance_add(struct kernel *kernel, struct kernel_cell *cell,
					    uint64_t id)
{
	struct kernel_instance *instance = calloc(1, sizeof *instance);

	if (!instance)
		return NULL;
	instance->id = id;
	instance->cell = cell;
	list_init(&instance->served);
	list_append(&cell->instances, &instance->in_cell);
	list_append(&kernel->instances, &instance->in_all);
	return instance;
}

void kernel_instance_restore(struct kernel *kernel, struct kernel_instance *instance)
{
	struct kernel_instance *before = NULL;

	list_walk_back(before, &kernel->changed, struct kernel_instance, in_changed)
		if (before->changed < instance->changed)
			break;
	if (before && before->changed < instance->changed)
		list_append(before->in_changed.next, &instance->in_changed);
	else
		list_append(kernel->changed.next, &instance->in_changed);
	if (instance->work)
		list_move(&kernel->work, &instance->in_work);
	kernel_due(kernel, instance->deadline_ns);
	kernel_due(kernel, instance->permit.due_ns);
}

void kernel_forget(struct kernel *kernel, uint64_t change)
{
	struct kernel_instance *instance;

	if (kernel->n_gone == 0)
		return;
	list_walk(instance, &kernel->changed, struct kernel_instance, in_changed) {
		if (instance->changed > change && kernel->n_gone <= KERNEL_GONE_MAX)
			return;
		if (instance->state != KERNEL_GONE || instance->asker)
			continue;
		if (kernel->forgotten < instance->changed)
			kernel->forgotten = instance->changed;
		kernel->n_gone--;
		instance_free(instance);
	}
}

bool kernel_is_empty(const struct kernel *kernel)
{
	const struct kernel_instance *instance;

	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		if (instance->has_process)
			return false;
	return true;
}
