/* A call that runs beside another: see cell/hook.h. */
#pragma once

#include "context.h"

#include <cell/hook.h>

struct cell_branch {
	struct call_root root;
	struct call_context context;
	int (*fn)(struct cell_call *, void *);
	void *userdata;
	struct waiter *joiner;
	int result;
	bool has_begun, has_ended;
	bool is_orphan; /* nobody waits for it, so it frees itself */
};

/* Copy what BRANCH borrows of its parent, so that it may outlive that. 0 or -ENOMEM. */
int branch_set_free(struct cell_branch *branch);
