/*
 * A cell that keeps its outside server in a table finds the original's there after a restore.
 * So a copy has a row of its own for that, and never reads the other. See held.h.
 */
#pragma once

#include <cell/internal/held.h>

/* The key of that row on this node. */
static inline int held_server_key(struct cell_call *call, const char **ret_key)
{
	bool is_copy = false;
	const int err = held_ask(call, HELD_COPY, &is_copy);

	if (!err)
		*ret_key = is_copy ? "server.copy" : "server";
	return err;
}
