/* Before a rollout: what would the clients of the routes notice? None of it is refused. */
#pragma once

#include "cmd_app.h"
#include "cmd_check.h"

/* The declarations of the stable version, and of the new one. */
struct api {
	struct declared_list before, after;
};

/* CELL has a stable version, and its order has a release. */
struct api api_read(struct command *command, const struct planned *cell);

/* Whether METHOD, a full name, has a route in the stable version. */
bool api_had_route(const struct api *api, const char *method);

/* Whether the new version's method IS serves a route of the stable version's method WAS. */
bool api_passes_route(const struct api *api, const char *was, const char *is);

/*
 * Warn, also with --quiet, of each route that is gone or has another path, each weaker guard,
 * and each member that clients know by another name. It says nothing of a program that tells
 * no schema. Returns 0, or -ENOMEM.
 */
int api_warn(struct command *command, const struct api *api, const struct program *stable,
	     const struct program *next);
