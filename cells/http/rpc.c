/* The methods of proto/http.proto. */
#include "door.h"
#include "openapi/openapi.h"
#include "site/list.h"
#include <cell/internal/http/server.h>

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/release.h>
#include <stdlib.h>

/* VERSION is that of an instance. The routes of a release come first. */
static int version_put(struct door *door, struct cell_call *call,
		       const struct http_version *version)
{
	int err;

	do {
		if (release_has_routes(door, version->cell) &&
		    release_is_in_force(call, version->cell))
			return 0;
		/* A new instance often comes with new files. */
		copies_expire(&door->copies);
		err = store_put(door, call, version->cell, version, 1, true);
	} while (err == CELL_ABORTED);
	return err;
}

static int routes_register(struct cell_call *call, void *self,
			   const struct ops_schema_report *in)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const struct http_version version = { .cell = peer->cell, .schema = in };
	struct door *door = self;
	int err;

	/* An outside program chooses its own name. */
	if (peer->is_outside || strcmp(peer->node, door->node) != 0)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only a cell of this node registers routes, and only its own");
	err = version_put(door, call, &version);
	if (err == CELL_ALREADY_EXISTS || err == CELL_INVALID_ARGUMENT) {
		/* Another cell or version may have gone without a word. */
		(void)follow_look(door, call);
		err = version_put(door, call, &version);
	}
	return err;
}

static int by_path(const void *a, const void *b)
{
	const struct http_route_info *x = a, *y = b;

	return strcmp(x->path, y->path) ?: strcmp(x->method, y->method) ?: strcmp(x->cell, y->cell);
}

static int list(struct cell_call *call, const struct door *door, const char *cell,
		struct http_route_list *out)
{
	const struct route_table *table = door->table;
	struct http_route_info *all =
		cell_arena_calloc(cell_arena(call), table->n_routes + 1, sizeof *all);

	if (!all)
		return no_memory(cell_error_slot(call), "%zu routes", table->n_routes);
	/* The reply is encoded before another task can replace the table. */
	out->routes = all;
	for (size_t i = 0; i < table->n_routes; i++) {
		const struct route *it = &table->routes[i];

		if (!*cell || strcmp(it->cell->ref.cell, cell) == 0)
			all[out->n_routes++] = (struct http_route_info){
				.method = it->verb,
				.path = it->path,
				.cell = it->cell->ref.cell,
				.handler =
					it->method ? it->method->full_name : it->folder.dir,
				.guard = it->guard.text,
				.n_hosts = it->cell->site->n_hosts,
				.hosts = it->cell->site->hosts,
			};
	}
	qsort(all, out->n_routes, sizeof *all, by_path);
	return 0;
}

/* Every cell can reach all of these methods, on the channel http. */
static int owner_check(struct cell_call *call, const char *cell)
{
	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may do that");
	return !cell || cell_name_is_valid(cell)
		       ? 0
		       : cell_refuse(call, CELL_INVALID_ARGUMENT,
				     "'%.63s' is not a valid cell name", cell);
}

static int add(struct cell_call *call, void *self, const struct http_cell_name *in,
	       struct http_route_list *out)
{
	int err = owner_check(call, in->cell);

	if (!err)
		(void)follow_look(self, call);
	err = err ?: follow_add(self, call, in->cell);
	return err ?: list(call, self, in->cell, out);
}

static int routes_remove(struct door *door, struct cell_call *call, const char *cell)
{
	int err = store_load(door, cell_error_slot(call));

	if (err)
		return err;
	for (size_t i = 0; i < door->table->n_cells; i++)
		if (strcmp(door->table->stored.versions[i].cell, cell) == 0)
			return store_put(door, call, cell, NULL, 0, false);
	return cell_refuse(call, CELL_NOT_FOUND,
			   "%s has no route here; see `cell http routes`", cell);
}

static int remove_added(struct cell_call *call, void *self, const struct http_cell_name *in)
{
	int err = owner_check(call, in->cell);

	if (err)
		return err;
	do
		err = routes_remove(self, call, in->cell);
	while (err == CELL_ABORTED);
	return err;
}

static int routes(struct cell_call *call, void *self, const struct http_cell_name *in,
		  struct http_route_list *out)
{
	int err = owner_check(call, NULL);

	/* A cell that does not answer keeps its routes. */
	if (!err)
		(void)follow_look(self, call);
	return err ?: list(call, self, in->cell, out);
}

static int describe(struct cell_call *call, void *self, const struct http_subject *in,
		    struct http_document *out)
{
	const struct http_stored given = { in->n_versions, in->versions };
	struct route_table *table = NULL;
	struct door *door = self;
	int err = owner_check(call, NULL);

	if (!err && in->n_versions)
		err = route_table_new(&table, &given, cell_error_slot(call));
	else if (!err)
		(void)follow_look(door, call);
	if (!err && table && !table->n_routes)
		err = cell_refuse(call, CELL_NOT_FOUND,
				  "the schema has no route to describe; see http-macros(7)");
	if (!err)
		err = openapi_write(&out->openapi, table ?: door->table, in->cell,
				    cell_arena(call), cell_error_slot(call));
	route_table_unref(table);
	return err;
}

static int describe_graph(struct cell_call *call, void *self, const struct http_host_name *in,
			  struct http_graph_schema *out)
{
	struct route_table *table;
	struct door *door = self;
	struct graph *graph;
	int err = owner_check(call, NULL);

	if (err)
		return err;
	(void)follow_look(door, call);
	table = door->table;
	err = graph_choose(&graph, table, in->host, cell_error_slot(call));
	if (err)
		return err;
	table->n_refs++;
	err = executor_describe(door, call, graph, &out->sdl);
	if (!err)
		err = graph_check(graph, cell_error_slot(call));
	route_table_unref(table);
	return err;
}

static int address(struct cell_call *, void *self, struct http_addresses *out)
{
	out->urls = http_server_urls(((struct door *)self)->server, &out->n_urls);
	return 0;
}

static int sites(struct cell_call *call, void *self, struct http_site_list *out)
{
	int err = owner_check(call, NULL);

	if (err)
		return err;
	sites_look(self, call);
	return sites_list(self, call, out);
}

static int renew(struct cell_call *call, void *self, const struct http_host_name *in)
{
	return owner_check(call, NULL) ?: sites_renew(self, call, in->host);
}

static int leave(struct cell_call *call, void *self, struct http_leaving *out)
{
	int err = owner_check(call, NULL);

	if (!err)
		ready_leave(self, out);
	return err;
}

static int close_(struct cell_call *call, void *self, const struct http_closing *in)
{
	return owner_check(call, NULL) ?: ready_close(self, call, in->drain_ms);
}

static int follow(struct cell_call *call, void *self, struct http_served_request_sink *out)
{
	return owner_check(call, NULL) ?: feed_send(self, call, out);
}

const struct http_handlers door_handlers = {
	.register_ = routes_register,
	.add = add,
	.remove = remove_added,
	.routes = routes,
	.describe = describe,
	.address = address,
	.sites = sites,
	.renew = renew,
	.leave = leave,
	.close = close_,
	.follow = follow,
	.describe_graph = describe_graph,
};
