/*
 * A server with guards (guarded.proto) in a child, without a node. It is its own cell `auth`,
 * whose key the test has. It reaches itself as "near" with tickets, and as "far" without.
 */
#pragma once

#include <cell/cell.h>
#include <guarded.cell.h>
#include <sys/types.h>
#include <ticket.cell.h>

#define GUARDED_KEY 7

/* Start it. Returns a client, whose stubs reach it over a ring. */
struct cell_call *guarded_start(pid_t *ret_pid);

/* CLAIMS, signed. Its expires_ms counts from now. An absent node or key is the right one. */
struct cell_bytes guarded_sign(struct cell_call *call, struct ticket_claims claims);

/* The same call, which sends BYTES as its ticket, whatever they are. */
struct cell_call *guarded_with(struct cell_call *call, struct cell_bytes bytes);
