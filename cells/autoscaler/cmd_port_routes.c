#include "cmd_port_routes.h"

#include "cmd_check.h"

#include "core.cell.h"
#include "http.cell.h"

#include <cell/internal/http_marks.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>

static bool is_service(const struct http_route_info *route)
{
	return strcmp(route->method, "ANY") == 0;
}

static bool is_below(const char *path, const char *prefix)
{
	const char *rest = text_after(path, prefix);

	return rest && (!*rest || *rest == '/' || !prefix[1]);
}

/* The routes without a host are together, too. */
static bool share_host(const struct http_route_info *a, const struct http_route_info *b)
{
	for (size_t i = 0; i < a->n_hosts; i++)
		if (strings_have(b->hosts, b->n_hosts, a->hosts[i]))
			return true;
	return !a->n_hosts && !b->n_hosts;
}

static bool lifts_guard(const struct http_route_info *route,
			const struct http_route_info *guard)
{
	return !*route->guard && !is_service(route) && is_below(route->path, guard->path) &&
	       (share_host(route, guard) || !route->n_hosts || !guard->n_hosts);
}

static bool takes_login(const struct http_route_info *route,
			const struct http_route_info *mount)
{
	return *route->guard && share_host(route, mount) &&
	       (is_below("/auth", mount->path) || is_below(mount->path, "/auth"));
}

/* SERVICE is a prefix or a guard of a service. */
static void service_warn(struct command *command, const struct http_route_list *door,
			 const struct http_route_info *service, const char *cell)
{
	for (size_t i = 0; i < door->n_routes; i++) {
		const struct http_route_info *route = &door->routes[i];

		if (strcmp(route->cell, AUTH_CELL) == 0 ||
		    (strcmp(route->cell, cell) != 0 && strcmp(service->cell, cell) != 0))
			continue;
		if (*service->guard && lifts_guard(route, service))
			warn_always(command,
				    "%s %s of %s is public, although %s guards %s; give that "
				    "route a guard of its own",
				    route->method, route->path, route->cell, service->cell,
				    service->path);
		if (!*service->guard && takes_login(route, service)) {
			warn_always(
				command,
				"%s has a guard, so Cell answers /auth/login and the rest of "
				"`cell http routes auth` in place of %s; if %s has such "
				"paths, see cell-services(7)",
				route->cell, service->cell, service->cell);
			return;
		}
	}
}

void port_routes_warn(struct command *command, const char *cell)
{
	struct cell_call *call = command_call(command);
	struct http_route_list door;
	struct core_cell_page page;
	const int err =
		core_list_cells(call, &(struct core_list_request){ .cell = HTTP_CELL },
				&page);

	/* A question would start it. */
	if (err || !page.n_cells || page.cells->of_user ||
	    page.cells->state != CORE_INSTANCE_STATE_READY ||
	    http_routes(call, &(struct http_cell_name){ .cell = "" }, &door) < 0)
		return;
	for (size_t i = 0; i < door.n_routes; i++)
		if (is_service(&door.routes[i]))
			service_warn(command, &door, &door.routes[i], cell);
}
