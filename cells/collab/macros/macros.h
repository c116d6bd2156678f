/* The macros collab::. See collab-macros(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit collab_kit;

struct live_arguments {
	const char *name, *write, *read, *access, *path, *subject;
	int64_t recheck_ms;
	bool is_public;
};

/*
 * The typed functions of the declared struct, as C. STORED gets its lines of the lock.
 * Returns 0, or negative after a refusal.
 */
int functions_text(struct cell_macro_work *work, const char *kind,
		   struct macro_kept_of *stored, const char **ret_text);

/* Keep STORED in the lock. Refuses if one member has gone and another has come. */
int lock_update(struct cell_macro_work *work, const struct macro_attribute *mine,
		const struct macro_kept_of *stored);

/* The handler of the WebSocket, with its route and its guard. These return as the kit's do.
 */
int handler_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int handler_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const struct live_arguments *live);
