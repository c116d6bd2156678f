#include "graph.h"

#include "../rest/plan.h"
#include "../route/host.h"
#include "../route/tree.h"
#include "graphql_marks.cell.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <ctype.h>
#include <sodium.h>
#include <strings.h>

struct graph *graph_find(const struct route_table *table, const char *host)
{
	struct graph *graph = table->graphs;

	while (graph && strcasecmp(graph->host, host) != 0)
		graph = graph->next;
	return graph;
}

static bool is_same_cell(const struct route_cell *a, const struct route_cell *b)
{
	return strcmp(a->ref.cell, b->ref.cell) == 0;
}

/* ---- resolvers ---- */

bool graph_method_has_mark(const struct schema_method *method, uint32_t mark)
{
	return descriptor_get(descriptor_of(method->options.bytes, method->options.len), mark)
		.field;
}

/* Why ROUTE cannot have MARK; or NULL. */
static const char *mark_fault(const struct route *route, const struct graphql_resolver *mark)
{
	const struct schema_method *method = route->method;

	if (!mark->public_ && !route->guard.text)
		return "a resolver needs `public: true`, or a guard";
	if (method->client_streams)
		return "a resolver takes one request, and no stream";
	if (route->resolver_mark == MARK_SUBSCRIPTION && !method->server_streams)
		return "a subscription must stream its replies";
	if (route->resolver_mark != MARK_SUBSCRIPTION && method->server_streams)
		return "it streams its replies, so it must be a subscription";
	if (route->resolver_mark == MARK_FIELD && !*mark->of)
		return "a field needs `of`, the type that gets it";
	if (route->resolver_mark != MARK_FIELD && *mark->of)
		return "only a field has `of`";
	if (route->has_siblings)
		return "no client may supply a field's parent; put routes, rpc and other "
		       "resolvers on other methods, and not on the service";
	return NULL;
}

/* Fill FIELD from ROUTE's mark. The plan of REST places the headers and cookies. */
static int resolver_read(struct graphql_field *field, struct route *route,
			 struct cell_arena *arena, struct cell_error *err)
{
	static const char *const roots[] = { "Query", "Mutation", "Subscription" };
	const struct schema_method *method = route->method;
	struct graphql_resolver mark;
	int r = schema_mark(&method->options, route->resolver_mark, &graphql_resolver_type,
			    &mark, arena, err);

	if (r < 0)
		return r;
	if (mark_fault(route, &mark))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", mark_fault(route, &mark));
	*field = (struct graphql_field){ .method = method->full_name,
					 .name = mark.name,
					 .of = mark.of };
	if (!*mark.name)
		field->name = cell_arena_printf(arena, "%c%s", tolower(*method->name),
						method->name + 1);
	if (!field->name)
		return no_memory(err, "a resolver");
	if (route->resolver_mark != MARK_FIELD)
		field->kind = route->resolver_mark - MARK_QUERY;
	route->path =
		cell_arena_printf(arena, "%s.%s", *field->of ? field->of : roots[field->kind],
				  field->name);
	if (!route->path)
		return no_memory(err, "a resolver");
	route->mark = (struct http_route){ .body = "*", .response_body = "", .envelope = "" };
	r = rest_plan_make(&route->plan, route, arena, err);
	if (r == 0 && (route->plan->in.raw || route->plan->out.raw))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a resolver has no raw body; use a plain member of bytes");
	return r;
}

/* The graph of HOST; a new one if need be. NULL without memory. */
static struct graph *graph_get(struct route_table *table, const char *host)
{
	struct graph *graph = graph_find(table, host);

	if (graph)
		return graph;
	graph = cell_arena_alloc(&table->arena, sizeof *graph);
	if (!graph)
		return NULL;
	*graph = (struct graph){ .next = table->graphs, .host = host };
	table->graphs = graph;
	return graph;
}

/* If a newer version has only renamed the handler of OLDER, both can answer the field. */
static void newer_join(const struct route_table *table, const struct graph *graph,
		       const struct route *older)
{
	for (size_t i = 0; i < graph->n_resolvers; i++) {
		struct resolver *it = graph->resolvers[i];

		if (it->route.cell != older->cell &&
		    is_same_cell(it->route.cell, older->cell) &&
		    strcmp(it->route.path, older->path) == 0 &&
		    route_join(table, &it->route, older))
			it->is_partial = false;
	}
}

/* FAULT is that of MODEL, if it has a code. */
static int resolver_add(struct route_table *table, const char *host,
			const struct resolver *model, const struct cell_error *fault,
			struct cell_error *err)
{
	struct resolver *resolver = arena_copy(&table->arena, model, sizeof *model);
	struct graph *graph = graph_get(table, host);

	if (!resolver || !graph ||
	    !array_push(&table->arena, graph->resolvers, graph->n_resolvers))
		return no_memory(err, "a resolver");
	graph->resolvers[graph->n_resolvers - 1] = resolver;
	newer_join(table, graph, &resolver->route);
	if (fault->code && !graph->fault.code)
		graph->fault = *fault;
	return 0;
}

static bool has_resolver(const struct route_cell *version, const struct route *route)
{
	const struct schema_method *method =
		schema_method(version->schema, route->raw.full_name);

	return method && graph_method_has_mark(method, route->resolver_mark);
}

static bool is_partial(const struct route_table *table, const struct route *route)
{
	if (table->stored.versions[route->cell - table->cells].has_unmarked_peer)
		return true;
	for (size_t i = 0; i < table->n_cells; i++) {
		const struct route_cell *other = &table->cells[i];

		if (is_same_cell(other, route->cell) && !has_resolver(other, route))
			return true;
	}
	return false;
}

static bool is_listed(const struct route_table *table, const struct route *route)
{
	for (size_t i = 0; i < table->n_routes; i++)
		if (is_same_cell(table->routes[i].cell, route->cell) &&
		    strcmp(table->routes[i].path, route->path) == 0)
			return true;
	return false;
}

int graphs_enter(struct route_table *table, struct route *route, struct cell_error *err)
{
	const struct ops_site *site = route->cell->site;
	struct resolver model = { .is_partial = is_partial(table, route) };
	struct cell_error fault = { 0 };
	int r = 0;

	if (resolver_read(&model.field, route, &table->arena, err) < 0)
		(void)cell_fail(&fault, err->code, "%s: %s: %s", route->cell->ref.cell,
				route->method->name, err->text);
	model.route = *route;
	if (!site->n_hosts)
		r = resolver_add(table, "", &model, &fault, err);
	for (size_t i = 0; r == 0 && i < site->n_hosts; i++) {
		struct route_host *host = route_host_add(table, route->cell, site->hosts[i]);

		if (!host)
			return no_memory(err, "a host");
		host->needs_auth |= route_needs_auth(route);
		r = resolver_add(table, site->hosts[i], &model, &fault, err);
	}
	if (r < 0 || fault.code)
		return r;
	return !is_listed(table, route);
}

/* ---- graphs ---- */

/* Whether all resolvers in GRAPH are of other versions of VERSION's cell. */
static bool is_changing_over(const struct graph *graph, const struct route_cell *version)
{
	for (size_t i = 0; i < graph->n_resolvers; i++) {
		const struct route_cell *cell = graph->resolvers[i]->route.cell;

		if (cell == version || !is_same_cell(cell, version))
			return false;
	}
	return true;
}

/* A cell may replace its own route with resolvers. The route lasts as its version does. */
static int path_enter(struct route_table *table, const struct route *route,
		      struct cell_error *err)
{
	const struct graph *graph = route->graph;
	struct route_node **root = &table->root;
	const struct route *other;

	if (*graph->host)
		root = &route_host_find(table, graph->host)->root;
	if (tree_add(root, &table->arena, route, &other) < 0)
		return no_memory(err, "a route");
	if (!other || is_changing_over(graph, other->cell))
		return 0;
	return cell_fail(err, CELL_ALREADY_EXISTS,
			 "the cell %s has the route %s %s, which GraphQL needs; "
			 "give that route another path",
			 other->cell->ref.cell, other->verb, other->path);
}

/* The resolvers of one version are neighbours. False without memory. */
static bool parts_make(struct graph *graph, struct cell_arena *arena)
{
	struct graphql_field *fields =
		cell_arena_calloc(arena, graph->n_resolvers, sizeof *fields);
	struct graphql_graph_part *part = NULL;

	if (!fields)
		return false;
	for (size_t i = 0; i < graph->n_resolvers; i++) {
		const struct route_cell *cell = graph->resolvers[i]->route.cell;

		fields[i] = graph->resolvers[i]->field;
		if (part && cell == graph->resolvers[i - 1]->route.cell) {
			part->n_fields++;
			continue;
		}
		part = array_push(arena, graph->parts, graph->n_parts);
		if (!part)
			return false;
		*part = (struct graphql_graph_part){
			.cell = cell->ref.cell,
			.descriptors = cell->report->file_descriptor_set,
			.n_descriptors = cell->report->n_file_descriptor_set,
			.services = cell->report->services,
			.n_services = cell->report->n_services,
			.fields = &fields[i],
			.n_fields = 1,
		};
	}
	return true;
}

/* A cell chooses its own fingerprint, so the id is a hash of the bytes. False without memory.
 */
static bool id_make(struct graph *graph)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	crypto_generichash_state state;

	(void)crypto_generichash_init(&state, NULL, 0, sizeof graph->id);
	for (size_t i = 0; i < graph->n_parts; i++) {
		const struct cell_bytes part =
			message_encode(&arena, &graphql_graph_part_type, &graph->parts[i]);

		if (!part.at)
			return false;
		(void)crypto_generichash_update(&state, (const uint8_t *)&part.len,
						sizeof part.len);
		(void)crypto_generichash_update(&state, part.at, part.len);
		cell_arena_reset(&arena);
	}
	(void)crypto_generichash_final(&state, graph->id, sizeof graph->id);
	return true;
}

static int graph_finish(struct route_table *table, struct graph *graph,
			struct cell_error *err)
{
	const struct route *first = &graph->resolvers[0]->route;

	graph->door = (struct route_cell){ .ref.cell = HTTP_CELL, .site = first->cell->site };
	graph->get = (struct route){ .kind = ROUTE_GRAPHQL,
				     .verb = "GET",
				     .path = GRAPHQL_PATH,
				     .pattern = first->pattern,
				     .cell = &graph->door,
				     .graph = graph };
	graph->post = graph->get;
	graph->post.verb = "POST";
	if (path_enter(table, &graph->get, err) < 0 ||
	    path_enter(table, &graph->post, err) < 0)
		graph->fault = *err;
	if (graph->fault.code == -ENOMEM)
		return no_memory(err, "the GraphQL schema");
	if (graph->fault.code || (parts_make(graph, &table->arena) && id_make(graph)))
		return 0;
	return no_memory(err, "the GraphQL schema");
}

int graphs_finish(struct route_table *table, struct cell_error *err)
{
	int r = 0;

	for (struct graph *graph = table->graphs; r == 0 && graph; graph = graph->next)
		r = graph_finish(table, graph, err);
	return r;
}

void graphs_deinit(struct route_table *table)
{
	for (struct graph *graph = table->graphs; graph; graph = graph->next)
		for (size_t i = 0; i < graph->n_resolvers; i++)
			cell_arena_deinit(&graph->resolvers[i]->pin.arena);
}

/* ---- verdicts ---- */

bool graph_is_same(const struct graph *a, const struct graph *b)
{
	return !a->fault.code && !b->fault.code && memcmp(a->id, b->id, sizeof a->id) == 0;
}

void graphs_inherit(struct route_table *table, const struct route_table *old)
{
	for (struct graph *graph = table->graphs; graph; graph = graph->next)
		for (const struct graph *it = old->graphs; it; it = it->next)
			if (it->verdict.is_known && graph_is_same(graph, it))
				graph->verdict = it->verdict;
}

void graph_take_verdict(struct graph *graph, const struct graphql_verdict *verdict)
{
	graph->verdict = (struct graph_verdict){
		.is_known = true,
		.has_orphan = verdict->has_orphan && verdict->orphan < graph->n_resolvers,
		.orphan = verdict->orphan,
	};
	if (verdict->n_fault)
		(void)cell_fail(&graph->verdict.fault,
				verdict->is_conflict ? CELL_ALREADY_EXISTS
						     : CELL_INVALID_ARGUMENT,
				"%.*s", (int)verdict->n_fault, (const char *)verdict->fault);
}

const struct cell_error *graph_fault(const struct graph *graph)
{
	if (graph->fault.code)
		return &graph->fault;
	return graph->verdict.fault.code ? &graph->verdict.fault : NULL;
}

int graph_check(const struct graph *graph, struct cell_error *err)
{
	if (!graph_fault(graph))
		return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "%s" GRAPHQL_PATH " is not served: %s", graph->host,
			 graph_fault(graph)->text);
}

static int orphan_report(const struct graph *graph, struct cell_error *err)
{
	const struct resolver *it = graph->resolvers[graph->verdict.orphan];

	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "GraphQL lacks the field '%s' of the cell %s, since "
			 "no resolver returns '%s'; start a cell that does%s%s",
			 it->field.name, it->route.cell->ref.cell, it->field.of,
			 *graph->host ? ", with the host " : "", graph->host);
}

int graphs_check(const struct route_table *table, struct cell_error *err)
{
	for (const struct graph *graph = table->graphs; graph; graph = graph->next) {
		int r = graph_check(graph, err);

		if (r < 0)
			return r;
		if (graph->verdict.has_orphan)
			return orphan_report(graph, err);
	}
	return 0;
}

int graph_choose(struct graph **ret_graph, const struct route_table *table, const char *host,
		 struct cell_error *err)
{
	struct graph *graph = graph_find(table, host);

	if (!table->graphs)
		return cell_fail(err, CELL_NOT_FOUND,
				 "no cell has a resolver here; see graphql-macros(7)");
	if (!*host && !table->graphs->next)
		graph = table->graphs;
	if (!graph && *host)
		return cell_fail(err, CELL_NOT_FOUND,
				 "no resolver has the host '%.100s'; see `cell http routes`",
				 host);
	if (!graph)
		return cell_fail(
			err, CELL_NOT_FOUND,
			"each host has its own schema; name one: cell graphql schema %s",
			table->graphs->host);
	*ret_graph = graph;
	return 0;
}
