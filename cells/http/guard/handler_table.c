/* The part of handler.h that fills the table of routes. It needs no server. */
#include "handler.h"

#include "../route/route.h"
#include "auth_marks.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <stdio.h>

bool handler_has_scheme(const struct handler *handler, const char *scheme)
{
	return strcasecmp(handler->header, "authorization") == 0 &&
	       strcasecmp(handler->scheme, scheme) == 0;
}

/* Some browsers read only the first challenge of a header, so Basic wins. */
static int challenge_set(struct handlers *all, const struct handler *it,
			 struct cell_arena *arena)
{
	if (handler_has_scheme(it, "basic"))
		all->challenge =
			cell_arena_printf(arena, "Basic realm=\"%s\", charset=\"UTF-8\"",
					  it->cell);
	else if (!all->challenge && *it->scheme && handler_has_scheme(it, it->scheme))
		all->challenge =
			cell_arena_printf(arena, "%s realm=\"%s\"", it->scheme, it->cell);
	else
		return 0;
	return all->challenge ? 0 : -ENOMEM;
}

int handlers_read(struct route_cell *cell, const struct schema_service *service,
		  struct cell_arena *arena, struct cell_error *err)
{
	struct handlers *all = &cell->handlers;
	struct auth_handler_list list;

	if (schema_mark(&service->options, MARK_HANDLERS, &auth_handler_list_type, &list,
			arena, err) < 0)
		return cell_wrap(err, CELL_INVALID_ARGUMENT, "%s", service->name);
	for (size_t i = 0; i < list.n_handler; i++) {
		const struct auth_handler *mark = &list.handler[i];
		const char *fault = handler_fault(mark->header, mark->scheme);
		struct handler *it;

		if (fault)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the handler for '%.64s': %s", mark->header, fault);
		it = array_push(arena, all->own, all->n_own);
		if (!it)
			return no_memory(err, "a handler");
		*it = (struct handler){ 0 };
		(void)snprintf(it->cell, sizeof it->cell, "%s", cell->ref.cell);
		(void)snprintf(it->header, sizeof it->header, "%s", mark->header);
		(void)snprintf(it->scheme, sizeof it->scheme, "%s", mark->scheme);
		if (challenge_set(all, it, arena) < 0)
			return no_memory(err, "a handler");
	}
	return 0;
}

static bool share_a_host(const struct ops_site *a, const struct ops_site *b)
{
	for (size_t i = 0; i < a->n_hosts; i++)
		if (strings_have(b->hosts, b->n_hosts, a->hosts[i]))
			return true;
	return !a->n_hosts && !b->n_hosts;
}

static bool has_basic(const struct route_cell *cell)
{
	for (size_t i = 0; i < cell->handlers.n_own; i++)
		if (handler_has_scheme(&cell->handlers.own[i], "basic"))
			return true;
	return false;
}

static int others_add(struct route_cell *cell, const struct route_cell *other,
		      struct cell_arena *arena, struct cell_error *err)
{
	const bool is_shared = share_a_host(cell->site, other->site);
	struct handlers *all = &cell->handlers;

	if (strcmp(cell->ref.cell, other->ref.cell) == 0)
		return 0;
	if (is_shared && has_basic(cell) && has_basic(other))
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"%s and %s both ask for Basic, so browsers would send each the other's passwords; give each its own host, see cell-site(7)",
			cell->ref.cell, other->ref.cell);
	/* On the door's own port, a cell without a host answers for every host. */
	if (!is_shared && cell->site->n_hosts)
		return 0;
	for (size_t i = 0; i < other->handlers.n_own; i++) {
		struct handler *it = array_push(arena, all->others, all->n_others);

		if (!it)
			return no_memory(err, "a handler");
		*it = other->handlers.own[i];
	}
	return 0;
}

int handlers_compare(struct route_table *table, struct cell_error *err)
{
	int r = 0;

	for (size_t i = 0; i < table->n_cells; i++)
		for (size_t k = 0; r == 0 && k < table->n_cells; k++)
			r = others_add(&table->cells[i], &table->cells[k], &table->arena,
				       err);
	return r;
}
