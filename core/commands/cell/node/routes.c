#include <cell/internal/routes.h>

#include "http.cell.h"
#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_node.h>
#include <cell/internal/http_marks.h>
#include <string.h>

#define ASK_MS  3000
#define STEP_MS 120000

/* A program on a port has no mark that says `public`. */
static void public_name(struct command *command, const char *cell,
			const struct http_route_list *list)
{
	for (size_t i = 0; i < list->n_routes; i++)
		if (strcmp(list->routes[i].method, "ANY") == 0 && !*list->routes[i].guard)
			command_note(command, "%s is public at %s, except where it has a guard",
				     cell, list->routes[i].path);
}

void routes_announce(struct command *command, const char *cell, uint64_t instance)
{
	struct cell_call *call = command_call(command);
	struct ops_schema_report schema;
	struct http_addresses addresses;
	struct http_route_list list = { 0 };
	size_t n_private = 0, n = 0;

	if (ops_schema(cell_within_ms(cell_to(call, cell, instance), ASK_MS), &schema) == 0)
		n = http_marks_scan(&schema, NULL, NULL, &n_private);
	if (n_private)
		command_note(command,
			     "google.api.http gives a route only with `public: true`; %s has "
			     "%zu without that mark (see http-macros(7))",
			     cell, n_private);
	if (!n || strcmp(cell, HTTP_CELL) == 0)
		return;
	if (http_add(call, &(struct http_cell_name){ cell }, &list) ||
	    http_address(call, &addresses))
		command_note(command,
			     "warning: this node does not serve the routes of %s: %s", cell,
			     cell_error(call)->text);
	else if (addresses.n_urls)
		command_note(command, "the routes of %s are at %s", cell, addresses.urls[0]);
	/* A deploy has said so before it began. */
	if (instance)
		public_name(command, cell, &list);
}

bool routes_need(struct cell_call *call, const char *cell)
{
	struct http_route_list list;

	return strcmp(cell, HTTP_CELL) == 0 && node_runs(call, cell) &&
	       (http_routes(cell_within_ms(call, ASK_MS), &(struct http_cell_name){ "" },
			    &list) ||
		list.n_routes);
}

static int health_of(struct cell_call *call, uint64_t instance)
{
	struct ops_health_report report;
	int err = ops_health(cell_within_ms(cell_to(call, HTTP_CELL, instance), STEP_MS),
			     &report);

	return err || report.healthy
		       ? err
		       : cell_refuse(call, CELL_FAILED_PRECONDITION,
				     "the new instance is unhealthy: %s", report.reason);
}

/* Retire the instances whose ids are from FIRST to LAST. CELL_NOT_FOUND: one had gone. */
static int retire_listed(struct cell_call *call, uint64_t first, uint64_t last)
{
	struct core_retire_request in = { .cell = HTTP_CELL };
	const struct core_instance_info *all;
	size_t n = 0;
	int err = node_instances(call, HTTP_CELL, &all, &n);

	for (size_t i = 0; i < n; i++) {
		in.instance = all[i].instance;
		if (in.instance >= first && in.instance <= last)
			err = core_retire(cell_within_ms(call, STEP_MS), &in,
					  &(struct core_instance_info){ 0 })
				      ?: err;
	}
	return err;
}

/* One that has gone meanwhile may have a successor. */
static int retire(struct cell_call *call, uint64_t first, uint64_t last)
{
	int err = CELL_NOT_FOUND;

	for (unsigned tries = 0; err == CELL_NOT_FOUND && tries < 5; tries++)
		err = retire_listed(call, first, last);
	return err == CELL_NOT_FOUND ? 0 : err;
}

void routes_give_up(struct cell_call *call, const char *cell)
{
	const struct core_instance_info *all;
	size_t n;

	if (strcmp(cell, HTTP_CELL) != 0 || node_instances(call, cell, &all, &n))
		return;
	while (n && all[n - 1].state != CORE_INSTANCE_STATE_READY)
		n--;
	if (n)
		(void)retire(call, all[n - 1].instance + 1, UINT64_MAX);
}

int routes_restart(struct command *command)
{
	const struct core_spawn_request in = { .cell = HTTP_CELL };
	struct cell_call *call = command_call(command);
	const struct core_instance_info *old;
	struct core_instance_info new = { 0 };
	size_t n, n_ready = 0;
	bool was_well = false;
	uint64_t last;
	int err = node_instances(call, HTTP_CELL, &old, &n);

	if (err)
		return err;
	last = n ? old[n - 1].instance : 0;
	for (size_t i = 0; i < n; i++)
		if (old[i].state == CORE_INSTANCE_STATE_READY) {
			n_ready++;
			was_well = was_well || health_of(call, old[i].instance) == 0;
		}
	for (size_t i = 0; !err && i < (n_ready ?: 1); i++) {
		err = core_spawn(cell_within_ms(call, STEP_MS), &in, &new);
		if (!err && was_well)
			err = health_of(call, new.instance);
	}
	if (err) {
		const struct cell_error why = *cell_error(call);

		/* Or the node would start them again and again. */
		(void)retire(call, last + 1, UINT64_MAX);
		return command_fail(command, err, "%s", why.text);
	}
	err = retire(call, 1, last);
	if (err || command->is_json)
		return err ?: command_json(command, node_instance_json(&new));
	command_note(command, "http has restarted");
	if (!was_well && health_of(call, new.instance))
		command_note(command, "warning: %s", cell_error(call)->text);
	return 0;
}
