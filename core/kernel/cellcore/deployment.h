/*
 * Deployed cells. The resolver says which revisions a cell has, starts their instances, and
 * places every connection. The kernel only restarts what crashes. Pure.
 */
#pragma once

#include "kernel.h"

/* Revisions that a deployment may list. */
#define DEPLOYMENT_REVISIONS_MAX 4

/*
 * CELL's has_deployment, or the is_listed of its revisions, may have changed. Drop the
 * instances that will not start again, and give SHED_MS to those that run.
 */
void deployment_changed(struct kernel *kernel, struct kernel_cell *cell, uint32_t shed_ms,
			uint64_t now_ns);

/* REVISION is not listed, and no record of an instance refers to it. */
bool deployment_is_done_with(const struct kernel *kernel,
			     const struct kernel_revision *revision);
