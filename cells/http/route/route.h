/*
 * The table of routes: which method of which cell answers a request. A table is made from the
 * cells' schemas, and never changes. Pure.
 */
#pragma once

#include "../guard/handler.h"
#include "../site/plan.h"
#include "http.cell.h"
#include "http_marks.cell.h"
#include "pattern.h"

#include <cell/call.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/proxy.h>
#include <cell/steer.h>

struct graph;
struct rest_plan;
struct route_node;
struct route_port;
struct route_table;

/*
 * Connections to one cell. Each goes to one instance, so unary calls get one for each.
 * Streams last long, and have others: they must not use up the calls that a connection
 * allows.
 */
#define LANES_UNARY  16
#define LANES_STREAM 4

/* One version of a cell. */
struct route_cell {
	struct cell_ref ref;
	struct schema *schema;
	const struct ops_schema_report *report; /* has the schema's bytes */
	const struct ops_site *site;            /* never NULL; it may have no host */
	struct handlers handlers;
	struct cell_ref lanes[LANES_UNARY + LANES_STREAM];
	unsigned n_instances, turn;
	uint64_t asked; /* for follow.c: which instances it has asked last */
};

/* No path leads to a ROUTE_RESOLVER. Requests reach it through a ROUTE_GRAPHQL. */
enum route_kind { ROUTE_REST, ROUTE_RPC, ROUTE_FILES, ROUTE_GRAPHQL, ROUTE_RESOLVER, ROUTE_PORT };

/* The guards of a method and of its service. The cell checks them. */
struct route_guard {
	const char *text; /* for people: "articles:write, owner(id)"; NULL if there is none */
	bool is_optional; /* it takes a call without a user */
	bool is_off;      /* built without the feature `auth` */
	const char *audit_action; /* for its refusals; or NULL */
	uint32_t audit_retention_s;
};

struct route {
	enum route_kind kind;
	const char *verb; /* "GET"; for the other kinds "RPC", "FILES", "GRAPHQL" and "ANY" */
	const char *path; /* with the service's prefix */
	struct pattern pattern;
	struct route_cell *cell;
	const struct schema_method *method; /* NULL for files */
	bool has_siblings; /* its method has other REST routes; a field's, any others */
	struct cell_method raw; /* the method by bytes, on the channel http */
	/* The same of the cell's older version, if its handler has another name; or zeros. */
	struct cell_method former;
	uint64_t former_until_ns; /* 0 while the table has that version */
	struct cell_steer_marks steer;
	struct route_guard guard;
	const struct schema_field *address; /* the member for http::address; or NULL */
	struct route_tally tally; /* the one part that changes: dispatch.c fills it */
	bool is_of_auth; /* its cell is `auth` */

	/* For REST and resolvers. google.api.http has become such a mark, too. */
	struct http_route mark;    /* `body` is never "" */
	const char *const *names; /* of the placeholders: "id", "book.id" */
	size_t n_names;
	struct rest_plan *plan;

	struct http_folder folder; /* only for ROUTE_FILES */
	struct graph *graph;       /* only for ROUTE_GRAPHQL */
	uint32_t resolver_mark;    /* only for ROUTE_RESOLVER: MARK_QUERY or the like */

	/* Only for ROUTE_PORT. Each prefix is such a route, and so is each guard. */
	struct route_port *port;
};

static inline bool route_needs_auth(const struct route *route)
{
	return route->guard.text && !route->guard.is_off && !route->is_of_auth;
}

/* Whether a cell with this SCHEMA lets the door call ROUTE's method. */
bool route_is_served_by(const struct route *route, const struct ops_schema_report *schema);

/*
 * NEWER and OLDER are one route in two versions of a cell of TABLE. If only their methods'
 * names differ, this sets NEWER's `former`, and returns true.
 */
bool route_join(const struct route_table *table, struct route *newer,
		const struct route *older);

bool route_has_former(const struct route *route, uint64_t now_ns);

/* TABLE replaces OLD. Its routes keep their handlers' other names for a minute. */
void route_table_inherit(struct route_table *table, const struct route_table *old,
			 uint64_t now_ns);

/* The routes for one host name. */
struct route_host {
	struct site_spec spec; /* of the first cell by name, so that all doors agree */
	const char *cell;      /* that one */
	bool needs_auth;
	struct route_node *root;
};

struct route_table {
	struct route *routes;
	size_t n_routes;
	struct http_stored stored;
	struct route_cell *cells; /* one for each of its versions */
	size_t n_cells;
	bool needs_auth;                 /* a route of another cell has a guard */
	const struct http_version *auth; /* that cell's newest version; or NULL */
	struct route_node *root;         /* of the routes without a host */
	struct route_host *hosts;
	size_t n_hosts;
	const struct route **ports; /* those of ROUTE_PORT */
	size_t n_ports;
	struct graph *graphs;
	struct cell_arena arena;
	unsigned n_refs;
};

struct match {
	const struct route *route;
	const char *values[ROUTE_VALUES_MAX]; /* of route->names: decoded, valid UTF-8 */
	const char *rest;  /* of files: the decoded path behind theirs, without a '/' first */
	const char *allow; /* with ROUTE_WRONG_VERB or files: "POST, PUT"; or NULL */
};

/*
 * Make a table of STORED, which it copies. Of a cell's versions, the first that has a route
 * answers it. A renamed cell has routes under one name only; see Version in http.proto.
 * Returns 0; CELL_ALREADY_EXISTS if two cells have one route for a host;
 * CELL_INVALID_ARGUMENT for a wrong mark; -ENOMEM. A wrong resolver only spoils its graph.
 */
int route_table_new(struct route_table **ret_table, const struct http_stored *stored,
		    struct cell_error *err);

/* Accepts NULL. The last reference frees the table. */
void route_table_unref(struct route_table *table);

enum { ROUTE_ABSENT = 1, ROUTE_WRONG_VERB, ROUTE_BAD_PATH };

/*
 * Find the route for VERB and the raw PATH, which has no query, below the ROOT of a table or
 * a host. Texts of *MATCH are in ARENA. Returns 0, one of the outcomes above, or -ENOMEM.
 */
int route_match(const struct route_node *root, const char *verb, const char *path,
		struct cell_arena *arena, struct match *match);
