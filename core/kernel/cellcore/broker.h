/*
 * Requests to connect, spawn and retire. The broker takes them in, lets them wait for
 * instances, and hands them back with an outcome. route.h decides the connects. Pure.
 */
#pragma once

#include "kernel.h"

void broker_asker_init(struct kernel_asker *asker);
/* ASKER is gone. Its requests are cancelled; its links last until the server closes. */
void broker_asker_deinit(struct kernel *kernel, struct kernel_asker *asker);

/*
 * Submit REQUEST, with the fields above `outcome` filled and the rest zero. It belongs to
 * the kernel until broker_next_outcome() hands it back.
 */
void broker_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns);
/* After an upgrade: REQUEST waits for CELL, or for the resolver if CELL is NULL. */
void broker_restore(struct kernel *kernel, struct kernel_request *request,
		    struct kernel_cell *cell);
/* False if ASKER has no such request that waits. */
bool broker_cancel(struct kernel *kernel, struct kernel_asker *asker, uint64_t call_id);
/*
 * The resolver's answer to the request with this resolve_id: a place, or WHY if REMOTE is
 * NULL. An unknown id is a late answer, and is ignored.
 */
void broker_resolved(struct kernel *kernel, uint64_t id, const struct kernel_remote *remote,
		     const struct cell_error *why, uint64_t now_ns);

/*
 * The next request with an outcome, or NULL. Unless the outcome is KERNEL_ASK, the caller
 * calls broker_request_deinit() and frees it.
 */
struct kernel_request *broker_next_outcome(struct kernel *kernel);
void broker_request_deinit(struct kernel_request *request);

/* INSTANCE is ready, or never will be: go on with the requests that wait for its cell. */
void broker_cell_ready(struct kernel *kernel, struct kernel_instance *instance,
		       uint64_t now_ns);
void broker_cell_ended(struct kernel *kernel, struct kernel_instance *instance,
		       uint64_t now_ns);
/* Route CELL's connects again: they may wait for a restart that was cancelled. */
void broker_cell_retry(struct kernel *kernel, struct kernel_cell *cell, uint64_t now_ns);
/* A singleton has no permit. Its callers are refused, or sent to the node where it runs. */
void broker_cell_denied(struct kernel *kernel, struct kernel_cell *cell,
			const struct cell_error *why);
/* Refuse the requests whose time is up. */
void broker_tick(struct kernel *kernel, uint64_t now_ns);
/* The node stops: refuse the requests that wait for a start. */
void broker_stop(struct kernel *kernel);
