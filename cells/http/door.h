/* The shared state of the cell `http`. */
#pragma once

#include "blobs/blobs.h"
#include "files/copies.h"
#include "graphql/executor.h"
#include "guard/passes.h"
#include "route/pin.h"
#include "site/ready.h"
#include "site/sites.h"

#include <cell/internal/condition.h>
#include <ev.h>
#include <sys/stat.h>

/* Versions of one cell whose routes count at one time. */
#define VERSIONS_MAX 8

struct door {
	const char *state; /* the folder */
	struct http_server *server;
	struct method_stats *figures; /* of all requests */
	struct route_table *table;    /* never NULL while it serves */
	struct stat loaded;           /* of the file that the table was made from */
	uint64_t n_tables;            /* so far */
	uint64_t n_changes;           /* so far, of the instances of cells with routes */
	struct cell_event wake;       /* something may have changed for a cell with routes */
	ev_stat file;
	struct task_lock looking;
	struct cell_error
		refused; /* why the last look left a running version out, if it did */
	uint64_t auth_refused_by; /* the last table that had no room for the routes of `auth`
				   */
	struct list readers;      /* of feed.c */
	struct executor executor;
	struct copies copies;
	struct blobs blobs;
	struct passes passes;
	struct sites sites;
	struct readiness ready;
	const char *node, *resolver; /* the latter is "" if there is none */
};

/* ---- store.c: the file `routes`, which all instances share. ---- */

#define STORE_FILE "routes"

/*
 * Make the table from the file, if that has changed. After an error the old table stays.
 * Never waits.
 */
int store_load(struct door *door, struct cell_error *err);

/*
 * Give CELL the N VERSIONS. With KEEPS_OLD its other versions stay behind these.
 * If that changes a GraphQL schema, this waits for the verdict of the cell `graphql`.
 *
 * After an error nothing has changed. The errors are those of route_table_new(), also for a
 * schema; CELL_UNAVAILABLE without a verdict; CELL_ABORTED if CELL's versions have changed
 * during the wait; -errno.
 */
int store_put(struct door *door, struct cell_call *call, const char *cell,
	      const struct http_version *versions, size_t n, bool keeps_old);

/* ---- release.c: the routes of deployed cells ---- */

int release_serve(struct door *door, struct cell_call *call);

/* Whether a release gives CELL its routes. Never waits. */
bool release_has_routes(struct door *door, const char *cell);

/* ---- follow.c: keeps the other routes in step with what runs ---- */

int follow_start(struct door *door, struct cell_call *call);

/* Look at every cell that has routes, now. Waits. */
int follow_look(struct door *door, struct cell_call *call);

/* Add the routes of the cell `auth` if a guard needs them, or else drop them. Waits. */
int follow_auth(struct door *door, struct cell_call *call);

/* An instance to ask. Of a deployed cell, one for each revision is enough. */
struct witness {
	const char *place; /* "shop" or "shop@node2" */
	uint64_t instance;
	const char *revision; /* or NULL */
};

/* Such instances of CELL in the whole mesh, as far as they can be found; in CALL. Waits. */
const struct witness *follow_witnesses(const struct door *door, struct cell_call *call,
				       const char *cell, size_t *ret_n);

/*
 * Direct CALL to the next instance of ROUTE's version. PIN is zeroed at first, and keeps the
 * instances for a while. May wait. Returns 0 or a status: CELL_UNAVAILABLE if none runs.
 */
int follow_pin(const struct door *door, struct cell_call *call, const struct route *route,
	       struct route_pin *pin, struct cell_call **ret_call);

/* Ask CELL for its routes, and store them. Waits. */
int follow_add(struct door *door, struct cell_call *call, const char *cell);

/* ---- feed.c: the requests, for `cell dev` ---- */

/* Send each request to OUT when it has ended, until CALL ends. Waits. */
int feed_send(struct door *door, struct cell_call *call,
	      struct http_served_request_sink *out);

extern const struct http_handlers door_handlers;
