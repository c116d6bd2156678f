/*
 * The routes of a handler that a deploy renames. The release ends before the last instance of
 * the other version retires, so that version's name must outlast it for a while.
 */
#include "../graphql/graph.h"
#include "route.h"

#include <string.h>

#define FORMER_KEEP_NS (60 * UINT64_C(1000000000))

bool route_join(const struct route_table *table, struct route *newer,
		const struct route *older)
{
	const struct schema_method *is = newer->method, *was = older->method;

	/* Only a deploy has checked that both methods read the same messages. */
	if (!table->stored.versions[newer->cell - table->cells].is_released)
		return false;
	if (!is || !was || strcmp(is->full_name, was->full_name) == 0 ||
	    is->client_streams != was->client_streams ||
	    is->server_streams != was->server_streams)
		return false;
	newer->former = older->raw;
	return true;
}

bool route_has_former(const struct route *route, uint64_t now_ns)
{
	return route->former.full_name &&
	       (!route->former_until_ns || now_ns < route->former_until_ns);
}

static void route_inherit(struct route *route, const struct route *old,
			  struct cell_arena *arena, uint64_t now_ns)
{
	struct cell_method other;

	if (!route_has_former(old, now_ns) || !route->method || route->former.full_name ||
	    strcmp(route->cell->ref.cell, old->cell->ref.cell) != 0 ||
	    strcmp(route->verb, old->verb) != 0)
		return;
	/* After a rollback, the version that goes is the newer one. */
	if (strcmp(route->raw.full_name, old->raw.full_name) == 0)
		other = old->former;
	else if (strcmp(route->raw.full_name, old->former.full_name) == 0)
		other = old->raw;
	else
		return;
	other.name = other.full_name = cell_arena_strdup(arena, other.full_name);
	route->former = other;
	route->former_until_ns = old->former_until_ns ?: now_ns + FORMER_KEEP_NS;
}

static void heirs_find(struct route_table *table, const struct route *old, uint64_t now_ns)
{
	if (!route_has_former(old, now_ns))
		return;
	for (size_t i = 0; i < table->n_routes; i++)
		route_inherit(&table->routes[i], old, &table->arena, now_ns);
	for (const struct graph *graph = table->graphs; graph; graph = graph->next)
		for (size_t i = 0; i < graph->n_resolvers; i++)
			route_inherit(&graph->resolvers[i]->route, old, &table->arena,
				      now_ns);
}

void route_table_inherit(struct route_table *table, const struct route_table *old,
			 uint64_t now_ns)
{
	for (size_t i = 0; i < old->n_routes; i++)
		heirs_find(table, &old->routes[i], now_ns);
	for (const struct graph *graph = old->graphs; graph; graph = graph->next)
		for (size_t i = 0; i < graph->n_resolvers; i++)
			heirs_find(table, &graph->resolvers[i]->route, now_ns);
}
