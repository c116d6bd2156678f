/*
 * The program's services, built from its answer to Ops/Schema. Their messages stay encoded
 * (struct cell_raw). Pure.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/message.h>

struct ops_schema_report;

struct services {
	struct cell_service *all;
	size_t n;
};

/*
 * Build the services that REPORT names, with INVOKE as the handler of every method. They live
 * in ARENA and REPORT. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM.
 */
int services_build(struct services *ret_services, const struct ops_schema_report *report,
		   cell_invoke_fn *invoke, struct cell_arena *arena, struct cell_error *err);
