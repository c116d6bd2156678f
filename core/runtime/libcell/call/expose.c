/*
 * The channel http. cellcore sees no calls, so it cannot keep the cell `http` to the methods
 * that are marked for it. It gives that cell only this channel, and we serve only them on it.
 */
#include "guard.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/auth_handler.h>
#include <cell/internal/http_marks.h>
#include <ops.cell.h>
#include <string.h>

static void expose_on(struct runtime *rt, uint8_t channel, const char *method)
{
	struct method_entry *entry = server_find(rt, channel, cell_method_hash(method));

	if (entry && !entry->is_control)
		entry->is_exposed = true;
}

static void expose(void *rt, const char *method)
{
	expose_on(rt, CELL_CHANNEL_APP, method);
}

static void on_routed_field(void *err, const char *method)
{
	(void)cell_fail(err, CELL_INVALID_ARGUMENT,
			"%s: no client may supply a field's parent; put routes and rpc on "
			"other methods, and not on the service",
			method);
}

/* A door from before GraphQL would serve such a route, so we cannot leave this to the door. */
static int fields_check(struct cell_call *call, const struct ops_schema_report *report)
{
	struct cell_error err = { 0 };

	http_marks_routed_fields(report, on_routed_field, &err);
	return err.code ? cell_refuse(call, err.code, "%s", err.text) : 0;
}

int server_expose(struct runtime *rt, struct cell_call *call, bool *ret_has_routes)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct ops_schema_report report;
	size_t n_private = 0;
	bool has_folders = false, has_routes;
	int r = ops_handlers.schema(call, rt, &report);

	if (r == 0)
		r = fields_check(call, &report);
	if (r < 0)
		return r;
	has_routes = http_marks_scan(&report, expose, rt, &n_private);
	guards_settle(rt, has_routes || n_private);
	*ret_has_routes = has_routes && strcmp(rt->cell, HTTP_CELL) != 0;
	if (*ret_has_routes) {
		expose_on(rt, CELL_CHANNEL_OPS, "cell.ops.v1.Ops/Schema");
		expose(rt, CREDENTIALS_SERVICE "/Identify");
		r = server_expose_folders(rt, call, &report, &has_folders);
	}
	if (n_private)
		cell_log(CELL_LOG_WARN, "server", "routes_not_public",
			 "methods=%zu advice=\"google.api.http needs the service's option "
			 "(cell.http.service_routes) = { public: true }\"",
			 n_private);
	if (r == 0 && !has_folders)
		cell_rewind(call, mark);
	return r;
}
