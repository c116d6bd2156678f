/* The macros collab::. See collab-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit collab_kit;

struct live_arguments {
	const char *name, *write, *read, *access, *path;
	int64_t recheck_ms;
	bool is_public;
};

/* The typed functions of the declared struct, as C. Returns 0, or negative after a refusal.
 */
int functions_text(struct cell_macro_work *work, const char *kind, const char **ret_text);

/* The handler of the WebSocket, with its route and its guard. These return as the kit's do.
 */
int handler_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int handler_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const struct live_arguments *live);
