/* The caller's side of the marks `near` and `budget`: see place-macros(7). */
#pragma once

#include <cell/hook.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls --- */

struct cell_steer_marks {
	bool is_near;
	uint32_t budget_ms; /* 0 = none */
};

struct cell_steer {
	struct cell_hook hook;
	const struct cell_method *method;
	struct cell_steer_marks marks;
};

bool cell_steer_wants(const struct cell_hook *hook, struct cell_call *call,
		      const struct cell_outgoing *outgoing);
int cell_steer_around(const struct cell_hook *hook, struct cell_call *call,
		      struct cell_outgoing *outgoing);

/* The hook is the innermost one, so that each retry gets a whole budget. */
#define CELL_LINK_STEER(name, method, is_near, budget_ms)                                    \
	static const struct cell_steer name = {                                              \
		{ CELL_HOOK_RECORD, ~0u, cell_steer_wants, cell_steer_around, 0, { 0 } },    \
		method,                                                                      \
		{ is_near, budget_ms }                                                       \
	};                                                                                   \
	CELL_LINK_HOOK(name##_link, name.hook)

#ifdef __cplusplus
}
#endif
