/* The variables with which a container starts its node. See cell-up(1). */
#pragma once

#include <cell/internal/command.h>
#include <cell/internal/command_setup.h>

/* Of the inviter. */
#define VARIABLES_ADDRESSES_MAX 4

struct variables {
	uint64_t stop_timeout_ms;
	/* The parts of CELL_JOIN. Without it, TOKEN is NULL. */
	char line[512];
	const char *token;
	const char *addresses[VARIABLES_ADDRESSES_MAX];
	size_t n_addresses;
	bool joins_as_server;
};

/* Read and check them, store the node's first name, and tell the gateway its address. */
int variables_apply(struct variables *variables, struct command *command,
		    const struct setup *setup);

/* The node runs now. If it is in no mesh, it joins the one of CELL_JOIN. Waits. */
int variables_enter_mesh(const struct variables *variables, struct command *command);
