#include "fallback.h"

#include <cell/internal/http/port.h>

/* A host's own routes come before those without a host, and then a longer path wins. */
static bool comes_before(const struct route *a, const struct route *b)
{
	const bool a_has_host = a->cell->site->n_hosts, b_has_host = b->cell->site->n_hosts;

	if (a_has_host != b_has_host)
		return a_has_host;
	return strlen(a->path) > strlen(b->path);
}

/* While an older version of the cell runs, its guards count, too. */
static const struct route *guard_find(const struct route_table *table,
				      const struct route *mount, const char *path)
{
	for (size_t i = 0; i < table->n_ports; i++) {
		const struct route *route = table->ports[i];

		if (route->guard.text && port_guard_has(route->path, path) &&
		    strcmp(route->cell->ref.cell, mount->cell->ref.cell) == 0)
			return route;
	}
	return NULL;
}

/* Whether this host needs auth's routes. If not, those paths belong to the service MOUNT. */
static bool needs_login(const struct reach *reach, const struct route *mount)
{
	const struct route_table *table = reach->table;

	if (table->auth->is_added || (reach->host && reach->host->needs_auth))
		return true;
	if (mount->cell->site->n_hosts)
		return false;
	for (size_t i = 0; i < table->n_routes; i++)
		if (route_needs_auth(&table->routes[i]) &&
		    !table->routes[i].cell->site->n_hosts)
			return true;
	return false;
}

/* Whether the service MOUNT gets a request that the route OTHER has matched. */
static bool wins_over(const struct reach *reach, const struct route *mount,
		      const struct route *other)
{
	if (other->is_of_auth)
		return !needs_login(reach, mount);
	return comes_before(mount, other);
}

int fallback_match(const struct reach *reach, const char *path, int result,
		   struct match *match)
{
	const struct route_table *table = reach->table;
	const struct route *best = NULL;

	if (result < 0 ||
	    (result == 0 && match->route->kind != ROUTE_FILES && !match->route->is_of_auth))
		return result;
	for (size_t i = 0; i < table->n_ports; i++) {
		const struct route *route = table->ports[i];

		if (!route->guard.text && port_prefix_has(route->path, path) &&
		    reach_has(reach, route) && (!best || comes_before(route, best)))
			best = route;
	}
	if (!best || (result == 0 && !wins_over(reach, best, match->route)))
		return result;
	match->route = guard_find(table, best, path) ?: best;
	match->allow = NULL;
	return 0;
}
