/* A plan that is being made, as plan.c and side.c share it. Pure. */
#pragma once

#include "../route/route.h"
#include "plan.h"

#include <cell/internal/memory.h>

struct planner {
	const struct route *route;
	struct rest_plan *plan;
	struct cell_arena *arena;
	struct cell_error *err;
};

#define refuse(p, ...) cell_fail((p)->err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static inline int plan_no_memory(struct planner *p)
{
	return no_memory(p->err, "the plan of a route");
}

static inline bool is_printable(const char *text)
{
	while (*text >= ' ' && *text <= '~')
		text++;
	return !*text;
}

static inline bool is_integer(const struct schema_field *field)
{
	return !field->message && !field->enumeration &&
	       strpbrk(schema_type_name(field), "36");
}

/* Read the mark of FIELD, a member of TYPE. Returns as schema_mark() does. */
int side_member_read(struct planner *p, const struct schema_message *type,
		     const struct schema_field *field, struct http_member *member);

/* Bind the request's member NAME to the next placeholder of the path. */
int side_placeholder_bind(struct planner *p, const char *name);

/* TYPE with ONLY one field; or else with those that are bound, or are not. NULL: no memory.
 */
const struct schema_message *side_view_make(struct planner *p, const struct rest_side *side,
					    const struct schema_message *type,
					    const struct schema_field *only,
					    bool wants_bound);

/* BODY is "*" for all free members, "-" for none, or the name of one. */
int side_plan(struct planner *p, struct rest_side *side, const struct schema_message *type,
	      const char *body);
