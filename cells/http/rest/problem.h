/* The body of an error: a problem of RFC 9457, or what the service's template says. Pure. */
#pragma once

#include "plan.h"

/* All of it is for the client to see. The texts need not be UTF-8. */
struct problem {
	unsigned status;
	int code;
	const char *detail; /* or NULL */
	struct json_fault *faults;
	size_t n_faults;
	const char *title; /* the name of the status */
};

/* One sentence in UTF-8: its first fault, its detail, or the name of its status. */
const char *problem_message(const struct problem *problem, struct cell_arena *arena);

/* One line of JSON in ARENA. NULL without memory. */
const char *problem_text(const struct problem *problem, const struct rest_plan *plan,
			 struct cell_arena *arena);

/* A handler's NAME of a field, "line_items[2].unit_price", as the client knows it. */
const char *problem_field_name(const struct rest_plan *plan, const char *name,
			       struct cell_arena *arena);
