#include "server.h"

#include "guard.h"
#include "load.h"

#include <cell/internal/fnv.h>
#include <stdlib.h>

#include <core.cell.h>
#include <ops.cell.h>

static unsigned slot_of(const struct runtime *rt, uint32_t hash)
{
	return hash & (rt->methods_size - 1);
}

struct method_entry *server_find(struct runtime *rt, uint8_t channel, uint32_t hash)
{
	unsigned i;

	if (!rt->methods_size)
		return NULL;
	for (i = slot_of(rt, hash); rt->methods[i]; i = (i + 1) & (rt->methods_size - 1))
		if (rt->methods[i]->method->hash == hash &&
		    (rt->methods[i]->channel == channel ||
		     (channel == CELL_CHANNEL_HTTP && rt->methods[i]->is_exposed)))
			return rt->methods[i];
	return NULL;
}

static void table_put(struct runtime *rt, struct method_entry *entry)
{
	unsigned i = slot_of(rt, entry->method->hash);

	while (rt->methods[i])
		i = (i + 1) & (rt->methods_size - 1);
	rt->methods[i] = entry;
}

static int table_reserve(struct runtime *rt, size_t more)
{
	struct method_entry **old = rt->methods;
	unsigned old_size = rt->methods_size, size = old_size ? old_size : 64;

	while (size < 2 * (rt->n_methods + more))
		size *= 2;
	if (size == old_size)
		return 0;
	rt->methods = calloc(size, sizeof *rt->methods);
	if (!rt->methods) {
		rt->methods = old;
		return -ENOMEM;
	}
	rt->methods_size = size;
	for (unsigned i = 0; i < old_size; i++)
		if (old[i])
			table_put(rt, old[i]);
	free(old);
	return 0;
}

int server_register(struct runtime *rt, const struct cell_service *service, const void *handlers,
		    void *self, bool is_control, struct cell_error *err)
{
	struct method_entry *entries;
	int r;

	for (size_t i = 0; i < service->n_methods; i++) {
		const struct cell_method *method = &service->methods[i];
		struct method_entry *other = server_find(rt, method->channel, method->hash);

		if (other)
			return cell_fail(err, CELL_ALREADY_EXISTS, "%s: %s has the same hash %08x",
					 method->full_name, other->method->full_name, method->hash);
	}
	if (rt->n_services == sizeof rt->services / sizeof *rt->services)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "%s: %u services are served already",
				 service->name, rt->n_services);
	if (table_reserve(rt, service->n_methods) < 0)
		return cell_fail(err, -ENOMEM, "%s: its methods", service->name);
	entries = calloc(service->n_methods ? service->n_methods : 1, sizeof *entries);
	if (!entries)
		return cell_fail(err, -ENOMEM, "%s: its methods", service->name);
	for (size_t i = 0; i < service->n_methods; i++) {
		entries[i] = (struct method_entry){
			.service = service,
			.method = &service->methods[i],
			.invoke = service->invoke[i],
			.handlers = handlers,
			.self = self,
			.channel = service->methods[i].channel,
			.is_control = is_control,
			.is_first = i == 0,
		};
	}
	/* The built-in services have no guards, so no process reads their schemas at its start. */
	r = is_control || service == &ops_service ? 0 : guards_read(rt, service, entries, err);
	if (r < 0 || service->n_methods == 0)
		free(entries);
	if (r < 0)
		return r;
	for (size_t i = 0; i < service->n_methods; i++)
		table_put(rt, &entries[i]);
	rt->n_methods += (unsigned)service->n_methods;
	if (!is_control) {
		rt->services[rt->n_services++] = service;
		rt->schema = fnv64(rt->schema, service->schema, service->schema_len);
	}
	return 0;
}

int server_register_builtin(struct runtime *rt, struct cell_error *err)
{
	int r = server_register(rt, &core_instance_service, &control_handlers, rt, true, err);
	struct method_entry *stats;

	if (r == 0)
		r = server_register(rt, &ops_service, &ops_handlers, rt, false, err);
	if (r < 0)
		return r;
	stats = server_find(rt, CELL_CHANNEL_OPS, cell_method_hash("cell.ops.v1.Ops/Stats"));
	rt->stats_method = *stats->method;
	rt->stats_method.out = &full_stats_type;
	stats->method = &rt->stats_method;
	server_find(rt, CELL_CHANNEL_OPS, full_load_method.hash)->method = &full_load_method;
	return 0;
}

int cell_serve(struct cell_call *call, const struct cell_service *service, const void *handlers,
	       void *self)
{
	struct call_root *root = call->root;

	if (!root->rt)
		return root->error.code;
	if (root->rt->is_serving)
		return call_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s: must be served before cell_loop_run()",
				   service->name);
	return server_register(root->rt, service, handlers, self, false, &root->error);
}

void server_methods_free(struct runtime *rt)
{
	for (unsigned i = 0; i < rt->methods_size; i++)
		if (rt->methods[i])
			free(rt->methods[i]->faults);
	for (unsigned i = 0; i < rt->methods_size; i++)
		if (rt->methods[i] && !rt->methods[i]->is_first)
			rt->methods[i] = NULL;
	for (unsigned i = 0; i < rt->methods_size; i++)
		free(rt->methods[i]); /* the first of each service's array */
	free(rt->methods);
	guards_free(rt);
	rt->methods = NULL;
	rt->methods_size = 0;
}
