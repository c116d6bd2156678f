/* Work in the background that is repeated until it succeeds. */
#pragma once

#include <cell/call.h>
#include <stdbool.h>

struct auth;

struct retry {
	int (*attempt)(struct auth *auth, struct cell_call *call);
	uint64_t min_ms, max_ms; /* of the pause between attempts */
	/* retry.c sets these. */
	struct auth *auth;
	bool is_running;
};

/* Start a task for RETRY, unless it has one. Never waits. */
void retry_start(struct retry *retry, struct auth *auth);
