/*
 * The servers of the mesh, as the gateway has named them last. The file `.servers` in the
 * state directory has their names, so cells that start before the gateway get the same
 * answer.
 */
#pragma once

#include "../cellcore/rpc.h"
#include "launch.h"

/* Add the stored servers to CONF, unless it refuses them. */
void servers_load(const struct launch *launch, struct settings *conf);

/* The fault if CONF has the line `server`, but the node is none and founds no mesh; or NULL.
 */
const char *servers_fault(const struct launch *launch, const struct settings *conf,
			  struct cell_arena *arena);

/* GetServers and SetServers of proto/core.proto. */
int order_get_servers(struct order_call *call);
int order_set_servers(struct order_call *call);
