/* Reads the marks of a type into a plan. Pure. */
#pragma once

#include <cell/internal/personal_message.h>

/* A message of attributes has its TYPE and linked marks. Any other is NAME in SET. */
struct plan_request {
	const struct cell_message_type *type;
	const struct cell_linked *const *begin, *const *end;
	struct part set;
	const char *name;
	const char *store; /* of a kind that names none; may be NULL */
};

enum { PLAN_NEEDS_STORE = 1 };

/* *RET_PLAN lives in ARENA. Returns 0, PLAN_NEEDS_STORE, CELL_INVALID_ARGUMENT or -ENOMEM. */
int personal_plan_make(const struct plan_request *request, struct cell_arena *arena,
		       const struct cell_personal_plan **ret_plan, struct cell_error *err);
