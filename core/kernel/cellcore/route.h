/* Which instance a client gets, or whether one is started for it. Pure. */
#pragma once

#include "kernel.h"

/* Check the asker's rights, then route REQUEST to this node or another. */
void route_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns);
/* Route it to CELL of this node: grant it, let it wait, or refuse it. */
void route_local(struct kernel *kernel, struct kernel_request *request,
		 struct kernel_cell *cell, uint64_t now_ns);
/* The same for the cell that it names. The resolver places an unknown or deployed one. */
void route_by_name(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns);

void route_refuse_disabled(struct kernel *kernel, struct kernel_request *request,
			   const struct kernel_cell *cell, int code);
/* Returns CELL_NOT_FOUND for the cell NAME, and suggests a similar name in ERR. */
int route_unknown(const struct kernel *kernel, const char *name, struct cell_error *err);
