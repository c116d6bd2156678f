/* What control.c, control_handlers.c and target.c share. callstate.h has the rest. */
#pragma once

#include "callstate.h"

struct core_peer;

/* Wait among WAITERS until *IS_BUSY is false. Returns 0, or what runtime_wait() says. */
int control_wait_turn(struct runtime *rt, struct call_root *root, struct list *waiters,
		      const bool *is_busy, uint64_t deadline_ns);
void control_wake_all(struct runtime *rt, struct list *waiters);

/* The result points into PEER, which may be NULL. */
struct cell_peer control_peer(const struct core_peer *peer);

/* Forget which instances have gone away. */
void targets_forgive(struct runtime *rt);
