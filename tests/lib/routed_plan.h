/* Plans for the methods of routed.proto. */
#pragma once

#include "http/rest/plan.h"
#include "http/route/route.h"
#include "routed.cell.h"

#include <cell/cell.h>

/* Plan METHOD with MARK, whose `get` or `patch` is its verb, and one PLACEHOLDER or NULL. */
static inline int routed_plan(struct rest_plan **ret_plan, const char *method,
			      struct http_route mark, const char *placeholder,
			      struct cell_arena *arena, struct cell_error *err)
{
	struct route route = { .verb = mark.get ? "GET" : "POST",
			       .names = &placeholder,
			       .n_names = placeholder != NULL };
	const struct schema *schema;

	if (mark.patch)
		route.verb = "PATCH";
	mark.body = mark.body ?: mark.get ? "-" : "*";
	mark.response_body = mark.response_body ?: "";
	mark.envelope = mark.envelope ?: "";
	route.mark = mark;
	cell_assert(json_schema_of(routed_service.schema, routed_service.schema_len, &schema,
				   err) == 0);
	cell_assert(schema_find_method(schema, method, &route.method, err) == 0);
	return rest_plan_make(ret_plan, &route, arena, err);
}
