#include "host.h"

#include "fallback.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <strings.h>

struct route_host *route_host_find(const struct route_table *table, const char *header)
{
	size_t len = strcspn(header, ":");

	if (len && header[len - 1] == '.')
		len--;
	for (size_t i = 0; i < table->n_hosts; i++) {
		const char *name = table->hosts[i].spec.host;

		if (strncasecmp(name, header, len) == 0 && !name[len])
			return &table->hosts[i];
	}
	return NULL;
}

struct route_host *route_host_add(struct route_table *table, const struct route_cell *cell,
				  const char *name)
{
	struct route_host *host = route_host_find(table, name);

	if (!host) {
		host = array_push(&table->arena, table->hosts, table->n_hosts);
		if (!host)
			return NULL;
		*host = (struct route_host){ 0 };
	}
	/* A cell's newest version comes first. */
	if (!host->cell || strcmp(cell->ref.cell, host->cell) < 0) {
		host->cell = cell->ref.cell;
		host->spec = plan_spec(cell->site, name);
	}
	return host;
}

bool reach_has(const struct reach *reach, const struct route *route)
{
	const struct ops_site *site = route->cell->site;
	const struct route_host *host = reach->host;

	if (site->n_hosts)
		return host && strings_have(site->hosts, site->n_hosts, host->spec.host);
	if (!reach->is_on_site_port)
		return true;
	return host && route->is_of_auth &&
	       (host->needs_auth || reach->table->auth->is_added);
}

static int typed_match(const struct reach *reach, const char *verb, const char *path,
		       struct cell_arena *arena, struct match *match)
{
	struct match other;
	int own = ROUTE_ABSENT, r;

	if (reach->host)
		own = route_match(reach->host->root, verb, path, arena, match);
	if (own < 0 || (own == 0 && match->route->kind != ROUTE_FILES))
		return own;
	r = route_match(reach->table->root, verb, path, arena, &other);
	if (r < 0 || r == ROUTE_BAD_PATH)
		return r;
	if (r == 0 ? !reach_has(reach, other.route) : reach->is_on_site_port)
		return own;
	if (own != ROUTE_ABSENT && (r != 0 || other.route->kind == ROUTE_FILES))
		return own;
	*match = other;
	return r;
}

int reach_match(const struct reach *reach, const char *verb, const char *path,
		struct cell_arena *arena, struct match *match)
{
	return fallback_match(reach, path, typed_match(reach, verb, path, arena, match), match);
}
