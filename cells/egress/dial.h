/* Makes one TCP connection for a cell: directly, or through the proxy of egress.conf. */
#pragma once

#include "proxy.h"

struct dial {
	struct cell_call *call;
	const char *cell; /* who asks, for messages */
	struct rules rules;
	struct proxy proxy;
	struct host_rule server;
	const char *word; /* SERVER as a manifest would list it */
};

/* Read HOST and PORT into DIAL. Refuse them if its rules do not list them. */
int dial_aim(struct dial *dial, const char *host, uint32_t port);

/* Waits. *RET_FD does not block, and the caller closes it. Errors are in the call. */
int dial_run(struct dial *dial, int *ret_fd);
