/* Reads the marks of schemas, and makes routes of them. */
#include "../graphql/graph.h"
#include "../rest/fields.h"
#include "audit_marks.cell.h"
#include "auth_marks.cell.h"
#include "host.h"
#include "place_marks.cell.h"
#include "port.h"
#include "tree.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/http/port.h>
#include <cell/internal/policy.h>
#include <cell/internal/raw.h>
#include <cell/internal/steer_marks.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <cell/internal/trail.h>
#include <google/api/http.cell.h>

/* Collects the routes of one service. */
struct reader {
	struct cell_arena *arena;
	struct cell_error *err;
	struct route *routes; /* of all cells so far */
	size_t n_routes;
	struct route_cell *cell;
	const struct schema_method *method;
	struct http_style style;
	struct http_access access; /* of all the service's routes */
	bool has_access;
	struct route_guard guard; /* of the method */
};

#define wrong(reader, ...) cell_fail((reader)->err, CELL_INVALID_ARGUMENT, __VA_ARGS__)
#define mark_of(reader, element, number, type, ret_mark)                                     \
	schema_mark(&(element)->options, number, type, ret_mark, (reader)->arena,            \
		    (reader)->err)

static int steer_read(struct reader *reader, struct cell_steer_marks *marks)
{
	struct place_budget budget;
	struct place_near near;
	int r = mark_of(reader, reader->method, MARK_BUDGET, &place_budget_type, &budget);

	if (r >= 0)
		r = mark_of(reader, reader->method, MARK_NEAR, &place_near_type, &near);
	if (r < 0)
		return r;
	*marks = (struct cell_steer_marks){ .is_near = r > 0, .budget_ms = budget.ms };
	return 0;
}

static int route_add(struct reader *reader, struct route route)
{
	const struct schema_method *method = reader->method;
	struct route *added = array_push(reader->arena, reader->routes, reader->n_routes);
	int r;

	if (!added || !route.path)
		return no_memory(reader->err, "a route");
	if (route.kind == ROUTE_REST && added > reader->routes && added[-1].method == method)
		route.has_siblings = added[-1].has_siblings = true;
	r = (route.kind == ROUTE_REST ? pattern_parse
				      : pattern_parse_plain)(&route.pattern, route.path,
							     reader->arena, reader->err);
	if (r < 0)
		return cell_wrap(reader->err, r, "%s", route.path);
	route.cell = reader->cell;
	route.method = method;
	route.guard = reader->guard;
	route.is_of_auth = method && strcmp(reader->cell->ref.cell, AUTH_CELL) == 0;
	if (method)
		route.raw = (struct cell_method){
			.name = method->name,
			.full_name = method->full_name,
			.hash = cell_method_hash(method->full_name),
			.flags = (method->client_streams ? CELL_METHOD_CLIENT_STREAM : 0) |
				 (method->server_streams ? CELL_METHOD_SERVER_STREAM : 0) |
				 (method->is_idempotent ? CELL_METHOD_IDEMPOTENT : 0),
			.channel = CELL_CHANNEL_HTTP,
			.in = &cell_raw_type,
			.out = &cell_raw_type,
		};
	*added = route;
	if (!method)
		return 0;
	r = steer_read(reader, &added->steer);
	if (r < 0)
		return r;
	return fields_find_address(&added->address, method->in, reader->arena, reader->err);
}

/* How many paths MARK has. ROUTE gets the last one, and its verb. */
static unsigned paths_count(const struct http_route *mark, struct route *route)
{
	static const char *const verbs[] = { "GET", "DELETE", "PUT", "POST", "PATCH" };
	const char *const paths[] = { mark->get, mark->delete_, mark->put, mark->post,
				      mark->patch };
	unsigned n = 0;

	for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
		if (!paths[i] || !*paths[i])
			continue;
		*route = (struct route){ ROUTE_REST, verbs[i], paths[i], .mark = *mark };
		if (!*mark->body)
			route->mark.body = *verbs[i] == 'P' ? "*" : "-";
		n++;
	}
	return n;
}

static int rest_add(struct reader *reader, const struct http_route *mark)
{
	struct route route;

	if (paths_count(mark, &route) != 1)
		return wrong(reader, "a route has one of get, put, post, delete and patch");
	if (!mark->public_ && !reader->access.public_ && !reader->guard.text)
		return wrong(reader, "%s %s needs `public: true`, or a guard", route.verb,
			     route.path);
	if (mark->status && (mark->status < 200 || mark->status > 399))
		return wrong(reader, "a route's status is from 200 to 399");
	if (*route.path == '/')
		route.path = cell_arena_printf(reader->arena, "%s%s", reader->style.prefix,
					       route.path);
	return route_add(reader, route);
}

/* MARK has what google.api.http cannot say. */
static int google_add(struct reader *reader, const struct api_http_rule *rule,
		      struct http_route mark)
{
	mark.get = rule->has_get ? rule->get : "";
	mark.put = rule->has_put ? rule->put : "";
	mark.post = rule->has_post ? rule->post : "";
	mark.delete_ = rule->has_delete ? rule->delete_ : "";
	mark.patch = rule->has_patch ? rule->patch : "";
	mark.body = *rule->body ? rule->body : "-";
	mark.response_body = rule->response_body;
	return rest_add(reader, &mark);
}

static int rest_read(struct reader *reader)
{
	struct api_http_rule rule;
	struct http_route mark;
	int has_mark = mark_of(reader, reader->method, MARK_ROUTE, &http_route_type, &mark);
	int has_rule =
		mark_of(reader, reader->method, MARK_GOOGLE, &api_http_rule_type, &rule);
	int r = 0;

	if (has_mark < 0 || has_rule < 0)
		return CELL_INVALID_ARGUMENT;
	if (paths_count(&mark, &(struct route){ 0 }) || (has_mark && !has_rule)) {
		r = rest_add(reader, &mark);
	} else if (has_rule && (has_mark || reader->access.public_ ||
				(reader->has_access && reader->guard.text))) {
		r = google_add(reader, &rule, mark);
		for (size_t i = 0; r == 0 && i < rule.n_additional_bindings; i++)
			r = google_add(reader, &rule.additional_bindings[i], mark);
	}
	for (size_t i = 0; r == 0 && i < mark.n_also; i++)
		r = mark.also[i].n_also ? wrong(reader, "a route within `also` has no `also`")
					: rest_add(reader, &mark.also[i]);
	return r;
}

/* An RPC's message fills every member, so a client could forge what a proxy's header says. */
static int rpc_members_check(struct reader *reader, const struct schema_message *type)
{
	for (size_t i = 0; i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];
		struct http_member m;

		if (mark_of(reader, field, MARK_MEMBER, &http_member_type, &m) < 0)
			return CELL_INVALID_ARGUMENT;
		if ((*m.header && !m.address) || m.protocol || *m.cookie ||
		    (m.raw && field->is_repeated))
			return wrong(
				reader,
				"'%s' is bound to a header or cookie, but rpc would fill it "
				"from the body; put rpc only on other handlers",
				field->name);
	}
	return 0;
}

static int rpc_read(struct reader *reader)
{
	const struct schema_method *method = reader->method;
	struct http_access access;
	int r = mark_of(reader, method, MARK_RPC, &http_access_type, &access);

	if (r == 0)
		r = mark_of(reader, method->service, MARK_SERVICE_RPC, &http_access_type,
			    &access);
	if (r <= 0)
		return r ? CELL_INVALID_ARGUMENT : 0;
	if (!access.public_ && !reader->guard.text)
		return wrong(reader, "its mark rpc needs `public: true`, or a guard");
	r = rpc_members_check(reader, method->in);
	if (r < 0)
		return r;
	return route_add(reader,
			 (struct route){ ROUTE_RPC, "RPC",
					 .path = cell_arena_printf(reader->arena, "/%s",
								   method->full_name) });
}

/* graphs_enter() reads the marks. The method's other routes begin at FIRST. */
static int resolvers_read(struct reader *reader, size_t first)
{
	struct route route = { .kind = ROUTE_RESOLVER,
			       .verb = "GRAPHQL",
			       .path = GRAPHQL_PATH };
	int r = 0;

	for (uint32_t mark = MARK_QUERY; r == 0 && mark <= MARK_FIELD; mark++) {
		if (!graph_method_has_mark(reader->method, mark))
			continue;
		/* Through any other route, a client could supply the field's parent. */
		if (mark == MARK_FIELD) {
			route.has_siblings = reader->n_routes > first;
			reader->n_routes = first;
		}
		route.resolver_mark = mark;
		r = route_add(reader, route);
	}
	return r;
}

static void guard_print(struct strbuf *text, const struct auth_guard *mark)
{
	for (size_t i = 0; i < mark->n_require; i++)
		strbuf_put(text, "%s%s", text->len ? ", " : "", mark->require[i]);
	if (!*mark->owner)
		return;
	strbuf_put(text, "%sowner(%s)", text->len ? ", " : "", mark->owner);
	for (size_t i = 0; i < mark->n_owner_or; i++)
		strbuf_put(text, " or %s", mark->owner_or[i]);
}

static int guard_read(struct reader *reader)
{
	const struct schema_method *method = reader->method;
	struct route_guard *guard = &reader->guard;
	struct strbuf text = strbuf_new(reader->arena);
	struct audit_refusals_mark audit;
	struct auth_guard own, common;
	int has_own = mark_of(reader, method, MARK_GUARD, &auth_guard_type, &own);
	int has_common = mark_of(reader, method->service, MARK_SERVICE_GUARD,
				 &auth_guard_type, &common);

	*guard = (struct route_guard){ 0 };
	if (has_own < 0 || has_common < 0)
		return CELL_INVALID_ARGUMENT;
	if (!has_own && !has_common)
		return 0;
	if (mark_of(reader, method, MARK_REFUSALS, &audit_refusals_mark_type, &audit) < 0 ||
	    strlen(audit.action) > TRAIL_ACTION_MAX)
		return wrong(reader, "its mark refusals is malformed");
	guard->audit_action = *audit.action ? audit.action : NULL;
	guard->audit_retention_s = audit.retention_s;
	guard_print(&text, &common);
	guard_print(&text, &own);
	guard->is_optional = !text.len && (has_own ? own.optional : common.optional);
	guard->is_off = own.off || common.off;
	if (!text.len)
		strbuf_put(&text, guard->is_optional ? "optional" : "protected");
	if (guard->is_off)
		strbuf_put(&text, " (off)");
	guard->text = strbuf_text(&text);
	return guard->text ? 0 : no_memory(reader->err, "a guard");
}

static int port_add(struct reader *reader, const struct schema_service *service,
		    struct route route, const char *method)
{
	int r;

	reader->method = NULL;
	for (size_t i = 0; i < service->n_methods; i++)
		if (strcmp(service->methods[i].name, method) == 0)
			reader->method = &service->methods[i];
	if (!reader->method || strcmp(service->name, http_port_service.name) != 0)
		return wrong(reader, "only %s can have a port_mark", http_port_service.name);
	r = route_add(reader, route);
	if (r == 0) {
		struct cell_method *raw = &reader->routes[reader->n_routes - 1].raw;

		raw->in = raw->out = &http_port_piece_type;
	}
	return r;
}

static int port_read(struct reader *reader, const struct schema_service *service)
{
	struct route_port *port = cell_arena_calloc(reader->arena, 1, sizeof *port);
	struct route route = { .kind = ROUTE_PORT, .verb = "ANY", .port = port };
	struct http_port_mark *mark;
	int r;

	if (!port)
		return no_memory(reader->err, "a route");
	mark = &port->mark;
	r = mark_of(reader, service, MARK_PORT, &http_port_mark_type, mark);
	if (r < 0)
		return CELL_INVALID_ARGUMENT;
	port->has_all_paths = strings_have(mark->prefixes, mark->n_prefixes, "/");
	reader->guard = (struct route_guard){ 0 };
	for (size_t i = 0; r >= 0 && i < mark->n_prefixes; i++) {
		route.path = mark->prefixes[i];
		r = port_add(reader, service, route, "Pass");
	}
	for (size_t i = 0; r >= 0 && i < mark->n_guards; i++) {
		const struct http_port_guard *guard = &mark->guards[i];
		struct strbuf text = strbuf_new(reader->arena);

		guard_print(&text, &(struct auth_guard){ .n_require = guard->n_require,
							 .require = guard->require,
							 .owner = "" });
		if (text.failed)
			return no_memory(reader->err, "a guard");
		reader->guard.text = text.len ? text.text : "protected";
		route.path = guard->prefix;
		r = port_add(reader, service, route, "PassUser");
	}
	return r < 0 ? r : 0;
}

static int service_read(struct reader *reader, const struct schema_service *service)
{
	struct http_files files;
	int has_access = mark_of(reader, service, MARK_SERVICE_ROUTES, &http_access_type,
				 &reader->access);
	int r = 0;

	if (has_access < 0 ||
	    mark_of(reader, service, MARK_STYLE, &http_style_type, &reader->style) < 0 ||
	    mark_of(reader, service, MARK_FILES, &http_files_type, &files) < 0)
		return cell_wrap(reader->err, CELL_INVALID_ARGUMENT, "%s", service->name);
	r = handlers_read(reader->cell, service, reader->arena, reader->err);
	reader->has_access = has_access;
	reader->method = NULL;
	reader->guard = (struct route_guard){ 0 };
	for (size_t i = 0; r == 0 && i < files.n_folders; i++)
		r = route_add(reader,
			      (struct route){ ROUTE_FILES, "FILES", files.folders[i].path,
					      .folder = files.folders[i] });
	for (size_t i = 0; r == 0 && i < service->n_methods; i++) {
		const size_t first = reader->n_routes;

		reader->method = &service->methods[i];
		r = guard_read(reader) ?: rest_read(reader) ?: rpc_read(reader);
		if (r == 0)
			r = resolvers_read(reader, first);
		if (r < 0)
			return cell_wrap(reader->err, r, "%s", reader->method->name);
	}
	return r < 0 ? r : port_read(reader, service);
}

/* These texts become arguments of the ACME client, and headers. */
static int site_check(const struct ops_site *site, struct cell_error *err)
{
	int r = *site->acme ? policy_acme_check(site->acme, err) : 0;

	for (size_t i = 0; r == 0 && i < site->n_hosts; i++)
		r = policy_host_check(site->hosts[i], err);
	return r;
}

static int cell_read(struct reader *reader, const struct http_version *version)
{
	static const struct ops_site no_site = { .acme = "", .acme_root = "" };
	const struct ops_schema_report *report = version->schema;
	struct route_cell *cell = reader->cell;
	int r;

	*cell = (struct route_cell){ .ref = { .cell = version->cell }, .report = report };
	cell->site = version->site ? version->site : &no_site;
	r = site_check(cell->site, reader->err);
	if (r < 0)
		return r;
	if (!report || !report->n_services)
		return wrong(reader, "%s has no schema", version->cell);
	r = schema_parse(&cell->schema, report->file_descriptor_set,
			 report->n_file_descriptor_set, report->services, report->n_services,
			 reader->err);
	if (r < 0)
		return r == -ENOMEM
			       ? r
			       : cell_wrap(reader->err, CELL_INVALID_ARGUMENT, "its schema");
	for (size_t f = 0; f < cell->schema->n_files; f++) {
		const struct schema_file *file = &cell->schema->files[f];

		for (size_t i = 0; r == 0 && i < file->n_services; i++)
			if (file->services[i].is_served)
				r = service_read(reader, &file->services[i]);
	}
	return r;
}

/* Returns 1; 0 if a newer version of its cell has the route there already; or an error. */
static int tree_enter(struct route_table *table, struct route_node **root,
		      const struct route *route, struct cell_error *err)
{
	const struct route *other;

	if (tree_add(root, &table->arena, route, &other) < 0)
		return no_memory(err, "a route");
	if (other && other->cell == route->cell)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s %s (%s) and %s %s (%s) are one route", other->verb,
				 other->path,
				 other->method ? other->method->name : other->folder.dir,
				 route->verb, route->path,
				 route->method ? route->method->name : route->folder.dir);
	if (other && strcmp(other->cell->ref.cell, route->cell->ref.cell) != 0)
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"the cell %s has the route %s %s already; choose another path, or "
			"run `cell forget %s`",
			other->cell->ref.cell, other->verb, other->path,
			other->cell->ref.cell);
	if (other)
		(void)route_join(table, &table->routes[other - table->routes], route);
	return !other;
}

/* The same for the trees of all its hosts: 1 if one has taken it. */
static int trees_enter(struct route_table *table, const struct route *route,
		       struct cell_error *err)
{
	const struct ops_site *site = route->cell->site;
	bool is_taken = false;

	if (!site->n_hosts)
		return tree_enter(table, &table->root, route, err);
	for (size_t i = 0; i < site->n_hosts; i++) {
		struct route_host *host = route_host_add(table, route->cell, site->hosts[i]);
		int r;

		if (!host)
			return no_memory(err, "a host");
		r = tree_enter(table, &host->root, route, err);
		if (r < 0)
			return cell_wrap(err, r, "%s", site->hosts[i]);
		host->needs_auth |= r && route_needs_auth(route);
		is_taken |= r;
	}
	return is_taken;
}

/* Enter the route behind TABLE's last one. */
static int route_enter(struct route_table *table, struct cell_error *err)
{
	struct route *route = &table->routes[table->n_routes];
	int r = route->kind == ROUTE_RESOLVER ? graphs_enter(table, route, err)
					      : trees_enter(table, route, err);

	if (r <= 0)
		return r;
	table->n_routes++;
	table->needs_auth |= route_needs_auth(route);
	route->names = route->pattern.names;
	route->n_names = route->pattern.n_names;
	if (route->kind == ROUTE_PORT) {
		const struct route **added = array_push(&table->arena, table->ports, table->n_ports);

		if (!added)
			return no_memory(err, "a route");
		*added = route;
	}
	if (route->kind == ROUTE_REST)
		r = rest_plan_make(&route->plan, route, &table->arena, err);
	return r < 0 ? cell_wrap(err, r == -ENOMEM ? r : CELL_INVALID_ARGUMENT, "%s %s",
				 route->verb, route->path)
		     : 0;
}

/* Applications could have these paths before auth did. Its logins work without them. */
static bool is_optional(const struct route *route)
{
	return route->is_of_auth && (strcmp(route->path, "/auth/remove") == 0 ||
				     starts_with(route->path, "/auth/factor/") ||
				     starts_with(route->path, "/auth/links/") ||
				     starts_with(route->path, "/auth/pages/"));
}

/* Whether an application has auth's ROUTE. One with a host comes first anyway. */
static bool is_overridden(const struct reader *reader, const struct route *route)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct route *other = NULL;
	struct route_node *root = NULL;

	for (size_t i = 0; i < reader->n_routes; i++) {
		const struct route *it = &reader->routes[i];

		if (it->kind != ROUTE_RESOLVER && !it->is_of_auth && !it->cell->site->n_hosts)
			(void)tree_add(&root, &arena, it, &other);
	}
	return tree_add(&root, &arena, route, &other) == 0 && other;
}

static bool is_other_name(const struct http_version *a, const struct http_version *b)
{
	if (strcmp(a->cell, b->cell) == 0)
		return false;
	return strings_have(a->names, a->n_names, b->cell) ||
	       strings_have(b->names, b->n_names, a->cell);
}

/* Whether the cell of VERSION has its routes under another of its names. */
static bool gives_way(const struct http_stored *stored, const struct http_version *version)
{
	for (size_t i = 0; i < stored->n_versions; i++) {
		const struct http_version *other = &stored->versions[i];

		if (!is_other_name(version, other))
			continue;
		if (version->waits == other->waits ? other > version : version->waits)
			return true;
	}
	return false;
}

static int table_fill(struct route_table *table, struct cell_error *err)
{
	struct reader reader = { .arena = &table->arena, .err = err };
	size_t n = table->stored.n_versions;
	int r = 0;

	table->cells = cell_arena_calloc(&table->arena, n + 1, sizeof *table->cells);
	if (!table->cells)
		return no_memory(err, "the table of routes");
	for (; r == 0 && table->n_cells < n; table->n_cells++) {
		const struct http_version *version = &table->stored.versions[table->n_cells];
		const size_t n_routes = reader.n_routes;

		if (!table->auth && strcmp(version->cell, AUTH_CELL) == 0)
			table->auth = version;
		reader.cell = &table->cells[table->n_cells];
		r = cell_read(&reader, version);
		if (gives_way(&table->stored, version)) {
			reader.n_routes = n_routes;
			reader.cell->handlers = (struct handlers){ 0 };
		}
	}
	if (r == 0)
		r = handlers_compare(table, err);
	table->routes = reader.routes;
	for (size_t i = 0; r == 0 && i < reader.n_routes; i++) {
		if (is_optional(&reader.routes[i]) &&
		    is_overridden(&reader, &reader.routes[i]))
			continue;
		table->routes[table->n_routes] = reader.routes[i];
		r = route_enter(table, err);
	}
	return r ?: graphs_finish(table, err);
}

int route_table_new(struct route_table **ret_table, const struct http_stored *stored,
		    struct cell_error *err)
{
	struct route_table *table = calloc(1, sizeof *table);
	int r;

	if (!table)
		return no_memory(err, "the table of routes");
	table->n_refs = 1;
	r = message_copy(&table->arena, &http_stored_type, stored, &table->stored, err)
		    ?: table_fill(table, err);
	if (r < 0)
		route_table_unref(table);
	else
		*ret_table = table;
	return r;
}

void route_table_unref(struct route_table *table)
{
	if (!table || --table->n_refs)
		return;
	graphs_deinit(table);
	for (size_t i = 0; i < table->n_ports; i++)
		cell_arena_deinit(&table->ports[i]->port->pin.arena);
	for (size_t i = 0; i < table->n_cells; i++)
		schema_release(table->cells[i].schema);
	cell_arena_deinit(&table->arena);
	free(table);
}

/* USERDATA points to the name that is missing so far. */
static void on_method(void *userdata, const char *method)
{
	const char **missing = userdata;

	if (*missing && strcmp(*missing, method) == 0)
		*missing = NULL;
}

bool route_is_served_by(const struct route *route, const struct ops_schema_report *schema)
{
	const char *missing = route->raw.full_name;

	(void)http_marks_scan(schema, on_method, &missing, &(size_t){ 0 });
	return !missing;
}
