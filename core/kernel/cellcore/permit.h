/*
 * Permits for singletons. The resolver decides whether one may run here, and for how long.
 * The kernel enforces that, so the instance ends in time even if the resolver hangs or dies.
 */
#pragma once

#include "kernel.h"

/* It gets TERM so long before its permit ends, and KILL at the end. */
#define PERMIT_TERM_NS UINT64_C(1000000000)

/* The resolver is ready. If it gives no permits, nobody waits for one. */
void permit_resolver_ready(struct kernel *kernel, const struct kernel_instance *resolver,
			   uint64_t now_ns);

/* INSTANCE may run until UNTIL_NS; 0: without an end. TICKET is kept for the resolver. */
void permit_grant(struct kernel *kernel, struct kernel_instance *instance, uint64_t ticket,
		  uint64_t until_ns, uint64_t now_ns);

/*
 * INSTANCE does not start, or is killed. WHY is for its callers: CELL_ALREADY_EXISTS if the
 * cell runs on another node, else CELL_UNAVAILABLE.
 */
void permit_deny(struct kernel *kernel, struct kernel_instance *instance,
		 const struct cell_error *why, uint64_t now_ns);

/* Do what is due by permit.due_ns. */
void permit_tick(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns);
