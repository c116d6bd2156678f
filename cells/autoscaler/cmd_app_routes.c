/* The door gives a route to one cell only. So no step may bring one that another cell still
 * has. */
#include "cmd_app.h"

#include "core.cell.h"
#include "http.cell.h"

#include <cell/internal/http_marks.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>

static struct declared_list declared_before(struct command *command, const struct step *step)
{
	if (!step->before)
		return (struct declared_list){ 0 };
	return declared_list(command, step->before->release,
			     revision_wanted(step->before)->bundle);
}

/* The routes without a host are together, too. */
static bool share_host(const struct declared_list *a, const struct declared_list *b)
{
	bool has_host = false;

	for (size_t i = 0; i < a->n; i++) {
		if (!starts_with(a->items[i].name, "host "))
			continue;
		if (declared_find(b, a->items[i].name))
			return true;
		has_host = true;
	}
	for (size_t i = 0; i < b->n; i++)
		has_host |= starts_with(b->items[i].name, "host ");
	return !has_host;
}

bool is_same_route(const char *a, const char *b)
{
	for (; *a && *a == *b; a++, b++)
		if (*a == '{') {
			a += strcspn(a + 1, "=}");
			b += strcspn(b + 1, "=}");
		}
	return *a == *b;
}

/* Such as "route GET /items"; or NULL. */
static const char *common_route(const struct declared_list *a, const struct declared_list *b)
{
	if (!share_host(a, b))
		return NULL;
	for (size_t i = 0; i < a->n; i++)
		for (size_t k = 0; k < b->n; k++)
			if (starts_with(a->items[i].name, "route ") &&
			    is_same_route(a->items[i].name, b->items[k].name))
				return a->items[i].name;
	return NULL;
}

static int clash_fail(struct command *command, const struct step *step,
		      const struct step *holder, const char *route)
{
	const struct deploy_application *app = step->version.policy.application;
	const char *env =
		app && *app->env ? command_text(command, " --env %s", app->env) : "";

	if (!holder->ends)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s needs the %s, which %s has, so nothing was changed; "
			"choose another path, or first deploy a release in which neither has it",
			step->cell, route, holder->cell);
	if (app && !step->before && !step->o.predecessor && !step->o.is_undo)
		command_note(
			command,
			"if %s is the new name of %s, add to %s.app:   [renamed] cell.%s = %s",
			step->cell, holder->cell, app->name, holder->cell, step->cell);
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"%s needs the %s, which %s has, so nothing was changed; run `cell forget %s%s` "
		"and repeat this. Its data stays, but its routes are down in between",
		step->cell, route, holder->cell, holder->cell, env);
}

int change_check_routes(struct command *command, const struct change *change)
{
	struct declared_list *running =
		command_alloc(command, change->n_steps * sizeof *running);
	const struct step *steps = change->steps;

	for (size_t i = 0; i < change->n_steps; i++)
		running[i] = declared_before(command, &steps[i]);
	for (size_t i = 0; i < change->n_steps; i++) {
		if (!steps[i].order.release)
			continue;
		running[i] = declared_list(command, steps[i].order.release,
					   steps[i].version.bundle.hash);
		for (size_t k = 0; k < change->n_steps; k++) {
			const char *route = common_route(&running[i], &running[k]);

			if (k != i && route &&
			    !change_joins(change, steps[i].cell, steps[k].cell))
				return clash_fail(command, &steps[i], &steps[k], route);
		}
	}
	return 0;
}

/* ---- cells that are no part of the change ---- */

static bool change_has(const struct change *change, const char *cell)
{
	for (size_t i = 0; i < change->n_steps; i++)
		if (strcmp(change->steps[i].cell, cell) == 0)
			return true;
	return false;
}

static struct declared_list declared_by_route(struct command *command,
					      const struct http_route_info *route)
{
	struct declared *items = command_alloc(command, (route->n_hosts + 1) * sizeof *items);

	items[0].name = command_text(command, "route %s %s", route->method, route->path);
	for (size_t i = 0; i < route->n_hosts; i++)
		items[i + 1].name = command_text(command, "host %s", route->hosts[i]);
	return (struct declared_list){ .items = items, .n = route->n_hosts + 1 };
}

static bool may_bring_routes_here(const struct step *step)
{
	const struct deploy_placement *placement = step->order.placement;

	if (!step->order.release)
		return false;
	if (step->version.policy.serves_mesh || step->version.policy.application)
		return true;
	if (placement->node[0])
		return strcmp(placement->node, step->order.revision->deployer) == 0;
	return !placement->n_labels;
}

static int step_check_door(struct command *command, const struct change *change,
			   const struct step *step, const struct http_route_list *door)
{
	const struct declared_list next =
		declared_list(command, step->order.release, step->version.bundle.hash);

	for (size_t i = 0; i < door->n_routes; i++) {
		const struct declared_list served =
			declared_by_route(command, &door->routes[i]);
		const struct step holder = { .cell = door->routes[i].cell };
		const char *route = common_route(&next, &served);

		/* An application may have its own /auth/login. */
		if (route && !change_has(change, holder.cell) &&
		    strcmp(holder.cell, AUTH_CELL) != 0)
			return clash_fail(command, step, &holder, route);
	}
	return 0;
}

int change_check_door(struct command *command, const struct change *change)
{
	struct cell_call *call = command_call(command);
	struct http_route_list door;
	struct core_cell_page page;
	int err = core_list_cells(call, &(struct core_list_request){ .cell = HTTP_CELL },
				  &page);

	/* A question would start it. */
	if (err || !page.n_cells || page.cells->of_user ||
	    page.cells->state != CORE_INSTANCE_STATE_READY)
		return 0;
	err = http_routes(call, &(struct http_cell_name){ .cell = "" }, &door);
	for (size_t i = 0; !err && i < change->n_steps; i++)
		if (may_bring_routes_here(&change->steps[i]))
			err = step_check_door(command, change, &change->steps[i], &door);
	return err;
}
