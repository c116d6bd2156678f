/*
 * Servers that this one has not heard of since its start. One of them may have recovered the
 * mesh meanwhile, and only it can tell so. See cell-recover(1).
 */
#pragma once

#include <cell/call.h>
#include <stddef.h>

/* The warning about the server %s. */
#define UNHEARD_TEXT                                                                         \
	"%s has not answered since this server started. If `cell recover` ran there, this "  \
	"server has old data: stop it, and see cell-recover(1)"

/* Their number; 0 on a node that is no server. *RET_NAMES lives in CALL. Waits 1 s at most.
 */
size_t unheard_servers(struct cell_call *call, const char *const **ret_names);
