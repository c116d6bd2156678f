/*
 * A start tells `http` and the deliverers of the methods that they are to call. They ignore
 * that while the program's release tells them: see proto/ops_release.proto.
 */
#include "server.h"

#include <cell/cell.h>
#include <cell/facts.h>
#include <cell/internal/deliver.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/ticket.h>
#include <ops.cell.h>

/* Less than the default ready-timeout: a cell starts even if `http` hangs. */
#define ROUTES_MS 8000

static int register_at(struct runtime *rt, struct cell_call *call, const char *cell,
		       uint8_t channel)
{
	static struct cell_ref none = { .cell = "" };
	const char *name = channel == CELL_CHANNEL_HTTP
				   ? "cell.http.v1.Http/Register"
				   : "cell.deliver.v1.Deliverer/Register";
	const struct cell_arena_mark mark = cell_mark(call);
	const struct cell_method method = { .name = "Register",
					    .full_name = name,
					    .hash = cell_method_hash(name),
					    .flags = CELL_METHOD_IDEMPOTENT |
						     CELL_METHOD_SHIPPED,
					    .channel = channel,
					    .in = &ops_schema_report_type,
					    .out = &common_empty_type };
	struct ops_schema_report report;
	int r = ops_handlers.schema(call, rt, &report);

	if (r == 0)
		r = cell_invoke(cell_to(call, cell, 0), &none, &method, &report,
				&(struct common_empty){ 0 });
	if (r == 0)
		cell_rewind(call, mark);
	return r;
}

static int routes_register(struct runtime *rt, struct cell_call *call)
{
	int r;

	/* The door fetches the routes of `auth`, and only if it has guarded ones. */
	if (strcmp(rt->cell, AUTH_CELL) == 0)
		return 0;
	r = register_at(rt, cell_within_ms(call, ROUTES_MS), HTTP_CELL, CELL_CHANNEL_HTTP);
	if (r == 0 || r == CELL_ALREADY_EXISTS || r == CELL_INVALID_ARGUMENT)
		return r;
	cell_log(CELL_LOG_WARN, "server", "routes_not_registered",
		 "reason=\"%s\" advice=\"cell http add %s\"", cell_error(call)->text,
		 rt->cell);
	return 0;
}

static bool is_called_by(const struct runtime *rt, const char *cell)
{
	for (unsigned i = 0; i < rt->methods_size; i++)
		if (rt->methods[i] && rt->methods[i]->deliverer &&
		    strcmp(rt->methods[i]->deliverer, cell) == 0)
			return true;
	return false;
}

int server_register_marks(struct runtime *rt, struct cell_call *call, bool has_routes)
{
	int r = has_routes ? routes_register(rt, call) : 0;

	if (r < 0)
		return r;
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		if (!facts_have_role(it, ROLE_DELIVERER) || !is_called_by(rt, it->name))
			continue;
		r = register_at(rt, call, it->name, CELL_CHANNEL_DELIVER);
		if (r < 0)
			return cell_wrap(cell_error_slot(call), r, "registering at cell '%s'",
					 it->name);
	}
	return 0;
}
