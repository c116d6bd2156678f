/* The door gives a route to one cell only. So no step may bring one that another cell still
 * has. */
#include "cmd_app.h"

#include <cell/internal/text.h>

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

/* The names of variables do not matter. */
static bool is_same_route(const char *a, const char *b)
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

			if (k != i && route)
				return clash_fail(command, &steps[i], &steps[k], route);
		}
	}
	return 0;
}
