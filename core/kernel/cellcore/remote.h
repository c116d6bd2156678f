/*
 * Requests for cells of other nodes. The resolver says where a cell runs, and the gateway
 * takes the client there. While either of them restarts, requests wait for it. Pure.
 */
#pragma once

#include "kernel.h"

bool remote_may_ask(const struct kernel *kernel, const struct kernel_request *request);
/* Whether the resolver runs, or is about to. */
bool remote_resolver_is_up(struct kernel *kernel);
/* Have the daemon ask the resolver where REQUEST's cell runs, unless node_data.h says it. */
void remote_ask(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns);
/* Connect REQUEST to the other node or mesh that it names. */
void remote_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns);
/* As broker_resolved(). Returns the request if no other node runs its cell, else NULL. */
struct kernel_request *remote_resolved(struct kernel *kernel, uint64_t id,
				       const struct kernel_remote *remote,
				       const struct cell_error *why, uint64_t now_ns);

/* The resolver has ended. Its open questions go to the next one. */
void remote_resolver_lost(struct kernel *kernel);
/* The cell PART is ready: go on with the requests that wait for it. */
void remote_part_ready(struct kernel *kernel, const char *part, uint64_t now_ns);
/* After an upgrade: REQUEST waited for the resolver or the gateway. */
void remote_restore(struct kernel *kernel, struct kernel_request *request);
/* Refuse the requests that wait for a part, because the node stops. */
void remote_stop(struct kernel *kernel);
/* Refuse the requests whose time is up. */
void remote_tick(struct kernel *kernel, uint64_t now_ns);
