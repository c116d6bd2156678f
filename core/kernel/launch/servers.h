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

/* The fault if the line `server` of CONF founds no mesh, since it has done so before; or NULL. */
const char *servers_fault(const struct launch *launch, const struct settings *conf);

/* The warning if that line could found a second mesh; or NULL. */
const char *servers_warning(const struct launch *launch, const struct settings *conf);

/* GetServers and SetServers of proto/core.proto. */
int order_get_servers(struct order_call *call);
int order_set_servers(struct order_call *call);
