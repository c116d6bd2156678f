/* http: passes requests from the web to the methods that are marked for it. */
#include "checks.h"
#include "door.h"
#include "roles.h"
#include "macros.h"
#include "route/dispatch.h"
#include <cell/internal/http/server.h>

#include <cell/cell.h>
#include <cell/internal/health.h>
#include <cell/internal/proxy.h>
#include <cell/internal/state.h>

static void health_check(struct cell_call *call, void *userdata)
{
	struct door *door = userdata;
	struct cell_error err;
	int r = store_load(door, &err);

	if (r == 0)
		r = sites_check(&door->sites, &err) ?: http_server_check(door->server, &err);
	if (r == 0 && !door->refused.code)
		r = executor_check(door, &err);
	if (r < 0)
		cell_set_health(call, err.text);
	else if (door->refused.code)
		cell_set_health(call, door->refused.text);
	else
		cell_set_health(call, passes_trouble(&door->passes));
}

int main(void)
{
	struct cell_call *call = cell_open(HTTP_CELL);
	struct door door = { .state = cell_state_folder() };
	int err =
		door.state
			? store_load(&door, cell_error_slot(call))
			: cell_refuse(call, CELL_FAILED_PRECONDITION,
				      "it has no state folder; start it with: cell run http");
	int exit_code;

	list_init(&door.readers);
	passes_init(&door.passes, call);
	err = err ?: cell_serve(call, &http_service, &door_handlers, &door);
	if (!err) /* of the first method, Request */
		door.figures = figures_of(call, http_methods);
	err = err ?: roles_serve(&door, call);
	err = err ?: cell_provide_kit(call, &door_kit, NULL);
	err = err ?: follow_start(&door, call);
	if (!err)
		err = executor_start(&door, call);
	if (!err)
		err = http_server_open(&door.server, call, door.state, dispatch, &door);
	if (!err) {
		http_server_filter_preflights(door.server, dispatch_wants_preflight);
		err = sites_start(&door, call);
	}
	if (!err)
		err = http_checks_serve(call, &door);
	if (!err)
		err = release_serve(&door, call);
	if (!err) {
		health_on_ask(call, health_check, &door);
		err = cell_loop_run(call);
		health_on_ask(call, NULL, NULL);
	}
	sites_stop(&door.sites, call);
	http_server_close(door.server);
	door.server = NULL;
	blobs_deinit(&door.blobs);
	passes_deinit(&door.passes);
	exit_code = cell_exit(call, err);
	route_table_unref(door.table);
	copies_deinit(&door.copies);
	sites_deinit(&door.sites);
	return exit_code;
}
