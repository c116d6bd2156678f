/*
 * The channel http. cellcore sees no calls, so it cannot keep the cell `http` to the methods
 * that are marked for it. It gives that cell only this channel, and we serve only them on it.
 */
#include "guard.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/ticket.h>
#include <ops.cell.h>
#include <string.h>

/* Less than the default ready-timeout: a cell starts even if `http` hangs. */
#define REGISTER_MS 8000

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

static int routes_register(struct runtime *rt, struct cell_call *call,
			   const struct ops_schema_report *report)
{
	static const char name[] = "cell.http.v1.Http/Register";
	static struct cell_ref http = { .cell = HTTP_CELL };
	const struct cell_method method = { .name = "Register",
					    .full_name = name,
					    .hash = cell_method_hash(name),
					    .flags = CELL_METHOD_IDEMPOTENT,
					    .channel = CELL_CHANNEL_HTTP,
					    .in = &ops_schema_report_type,
					    .out = &common_empty_type };
	int r = cell_invoke(cell_to(cell_within_ms(call, REGISTER_MS), HTTP_CELL, 0), &http,
			    &method, report, &(struct common_empty){ 0 });

	if (r == 0 || r == CELL_ALREADY_EXISTS || r == CELL_INVALID_ARGUMENT)
		return r;
	cell_log(CELL_LOG_WARN, "server", "routes_not_registered",
		 "reason=\"%s\" advice=\"cell http add %s\"", cell_error(call)->text,
		 rt->cell);
	return 0;
}

int server_expose(struct runtime *rt, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct ops_schema_report report;
	size_t n_private = 0;
	bool has_folders = false, has_routes;
	int r = ops_handlers.schema(call, rt, &report);

	if (r < 0)
		return r;
	has_routes = http_marks_scan(&report, expose, rt, &n_private);
	guards_settle(rt, has_routes || n_private);
	if (has_routes && strcmp(rt->cell, HTTP_CELL) != 0) {
		expose_on(rt, CELL_CHANNEL_OPS, "cell.ops.v1.Ops/Schema");
		r = server_expose_folders(rt, call, &report, &has_folders);
		/* The door fetches the routes of `auth`, and only if it has guarded ones. */
		if (r == 0 && strcmp(rt->cell, AUTH_CELL) != 0)
			r = routes_register(rt, call, &report);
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
