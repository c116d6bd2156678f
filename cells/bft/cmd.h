/* The options and verbs of `cell bft`. */
#pragma once

#include <cell/internal/command.h>

struct options {
	const char *listen;
	uint64_t credits;
	uint64_t heartbeat_ns;
	bool is_successor;
	bool is_confirmed;
	uint64_t version; /* UINT64_MAX: any */
	bool stale;
};

typedef int verb_fn(struct command *command, const struct options *options);

verb_fn cmd_init, cmd_found, cmd_inspect, cmd_join, cmd_takeover, cmd_leave;
verb_fn cmd_status, cmd_put, cmd_get, cmd_list, cmd_transfer, cmd_payment, cmd_grant,
	cmd_revoke;
