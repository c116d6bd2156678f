/*
 * Events that concern several parts of the kernel. Each goes to the instance first, then to
 * the requests that wait for it, then to the boot or shutdown order. Pure.
 */
#pragma once

#include "instance.h"

void step_ready(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns);
/* The process of INSTANCE has ended, or could not be started. */
void step_ended(struct kernel *kernel, struct kernel_instance *instance,
		const struct kernel_end *end, uint64_t now_ns);

/* Do all that is due. */
void step_tick(struct kernel *kernel, uint64_t now_ns);
/* Take the next instance that has work for the daemon (enum kernel_work). NULL: none. */
struct kernel_instance *step_next_work(struct kernel *kernel, uint64_t now_ns,
				       unsigned *ret_work);
