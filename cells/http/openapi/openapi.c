/* The document as a whole, and its paths. */
#include "openapi.h"

#include "../route/tree.h"
#include "document.h"

#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/out.h>
#include <ctype.h>
#include <inttypes.h>

#define ALNUM "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

struct paths {
	json_t *items;
	json_t *shapes; /* for a path without its names, the names */
	json_t *ids, *tags;
};

/* A name for each segment that is not literal: a parameter of OpenAPI is one segment. */
static json_t *names_make(struct document *d, const struct pattern *pattern, json_t *taken)
{
	json_t *names = json_array();

	for (size_t i = 0; i < pattern->n_segments; i++) {
		const char *name = "segment";

		if (*pattern->segments[i] != '*')
			continue;
		for (size_t k = 0; k < pattern->n_names; k++)
			if (pattern->spans[k].first <= i && i <= pattern->spans[k].last)
				name = pattern->names[k];
		/* Several tools take a dot in a path's parameter for an operator. */
		while (strchr(name, '.'))
			name = document_printf(d, "%.*s_%s", (int)strcspn(name, "."), name,
					       strchr(name, '.') + 1);
		name = document_free_name(d, taken, name, NULL);
		document_put(d, taken, name, json_null());
		document_push(d, names, json_string(name));
	}
	return names;
}

static const char *path_make(struct document *d, const struct pattern *pattern,
			     const json_t *names)
{
	const char *path = "";

	for (size_t i = 0, n = 0; i < pattern->n_segments; i++)
		path = *pattern->segments[i] != '*'
			       ? document_printf(d, "%s/%s", path, pattern->segments[i])
			       : document_printf(d, "%s/{%s}", path,
						 json_string_value(json_array_get(names, n++))
							 ?: "");
	return pattern->suffix ? document_printf(d, "%s:%s", path, pattern->suffix) : path;
}

/* Several routes of a method add verb and path, so no name passes to another route. */
static const char *id_make(struct document *d, const struct route *route)
{
	const char *id = document_printf(d, "%s_%s", route->method->service->short_name,
					 route->method->name);
	const char *at = document_printf(d, "%s%s", route->verb, route->path);

	while (route->has_siblings && *(at += strcspn(at, ALNUM))) {
		int len = (int)strspn(at, ALNUM);

		id = document_printf(d, "%s_%.*s", id, len, at);
		at += len;
	}
	return id;
}

static json_t *operation_make(struct document *d, struct paths *paths,
			      const struct route *route, const json_t *names)
{
	const struct schema_method *method = route->method;
	const char *tag = method->service->short_name;
	const char *id = document_free_name(d, paths->ids, id_make(d, route), NULL);
	json_t *operation = json_pack("{s:s, s:[s]}", "operationId", id, "tags", tag);

	document_put(d, paths->ids, id, json_null());
	document_put(d, paths->tags, tag,
		     document_describe(d, json_pack("{s:s}", "name", tag),
				       method->service->comment));
	document_describe(d, operation, method->comment);
	d->plan = route->plan;
	request_describe(d, operation, route, names);
	responses_describe(d, operation, route);
	types_finish(d);
	return operation;
}

/*
 * OpenAPI forbids two paths that differ only in their names, so later routes take those of
 * the first. Only "/a/{b}" and "/a/{c=**}" of one method cannot share a path.
 */
static void route_describe(struct document *d, struct paths *paths, const struct route *route)
{
	const char *shape = path_make(d, &route->pattern, NULL), *path;
	json_t *names = json_incref(json_object_get(paths->shapes, shape));
	json_t *taken = json_object(), *item;
	char verb[8] = "";

	for (size_t i = 0; route->verb[i] && i < sizeof verb - 1; i++)
		verb[i] = (char)tolower((unsigned char)route->verb[i]);
	if (!names) {
		names = names_make(d, &route->pattern, taken);
		document_put(d, paths->shapes, shape, json_incref(names));
	}
	for (;;) {
		path = path_make(d, &route->pattern, names);
		item = json_object_get(paths->items, path);
		if (d->has_failed || !json_object_get(item, verb))
			break;
		json_decref(names);
		names = names_make(d, &route->pattern, taken);
	}
	item = item ? json_incref(item) : json_object();
	document_put(d, item, verb, operation_make(d, paths, route, names));
	document_put(d, paths->items, path, item);
	json_decref(names);
	json_decref(taken);
}

static int by_path(const void *a, const void *b)
{
	const struct route *x = *(const struct route *const *)a;
	const struct route *y = *(const struct route *const *)b;

	return strcmp(x->path, y->path) ?: strcmp(x->verb, y->verb);
}

static json_t *document_make(struct document *d, const struct route **routes, size_t n,
			     const char *title)
{
	struct paths paths = { json_object(), json_object(), json_object(), json_object() };
	json_t *tags = json_array(), *tag;
	const char *name;

	d->schemas = json_pack("{s:o}", "Problem", responses_problem());
	d->responses = json_object();
	d->security = json_object();
	for (size_t i = 0; i < n; i++)
		route_describe(d, &paths, routes[i]);
	json_object_foreach(paths.tags, name, tag) document_push(d, tags, json_incref(tag));
	json_decref(paths.shapes);
	json_decref(paths.ids);
	json_decref(paths.tags);
	return json_pack("{s:s, s:{s:s}, s:o, s:o, s:{s:o, s:o, s:o}}", "openapi", "3.1.0",
			 "info", "title", title, "tags", tags, "paths", paths.items,
			 "components", "schemas", d->schemas, "responses", d->responses,
			 "securitySchemes", d->security);
}

/* Add ROUTE to the N ROUTES, which the tree at *ROOT has, too. Hosts may share a path. */
static int route_choose(const struct route **routes, size_t *n, struct route_node **root,
			const struct route *route, struct cell_arena *arena,
			struct cell_error *err)
{
	const struct route *other;

	if (tree_add(root, arena, route, &other) < 0)
		return no_memory(err, "the OpenAPI document");
	if (!other)
		routes[(*n)++] = route;
	else if (strcmp(other->cell->ref.cell, route->cell->ref.cell) != 0)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s and %s both have %s %s, for different hosts; name one: "
				 "cell http openapi %s",
				 other->cell->ref.cell, route->cell->ref.cell, route->verb,
				 route->path, route->cell->ref.cell);
	return 0;
}

int openapi_write(const char **ret_text, const struct route_table *table, const char *cell,
		  struct cell_arena *arena, struct cell_error *err)
{
	const struct route **routes =
		cell_arena_calloc(arena, table->n_routes + 1, sizeof(struct route *));
	struct document d = { .arena = arena };
	struct route_node *root = NULL;
	const char *kept;
	json_t *whole;
	size_t n = 0;
	char *text;

	if (!routes)
		return no_memory(err, "the OpenAPI document");
	for (size_t i = 0; i < table->n_routes; i++) {
		const struct route *it = &table->routes[i];

		if (it->kind != ROUTE_REST ||
		    (*cell && strcmp(it->cell->ref.cell, cell) != 0))
			continue;
		if (route_choose(routes, &n, &root, it, arena, err) < 0)
			return err->code;
	}
	if (!n)
		return cell_fail(err, CELL_NOT_FOUND,
				 "%.63s has no route to describe; http-macros(7) says how a "
				 "handler gets one",
				 *cell ? cell : "this node");
	/* The names must not depend on the order in which cells started. */
	qsort(routes, n, sizeof(struct route *), by_path);
	whole = document_make(&d, routes, n, *cell ? cell : "Cell");
	/* A schema has no version number, but OpenAPI needs one that changes with it. */
	text = whole ? out_json_text(whole, false) : NULL;
	document_put(&d, json_object_get(whole, "info"), "version",
		     text ? json_sprintf("%016" PRIx64,
					 fnv64(FNV64_BASIS, text, strlen(text)))
			  : NULL);
	free(text);
	text = d.has_failed ? NULL : out_json_text(whole, true);
	kept = text ? cell_arena_strdup(arena, text) : NULL;
	free(text);
	json_decref(whole);
	if (!kept)
		return no_memory(err, "the OpenAPI document");
	*ret_text = kept;
	return 0;
}
