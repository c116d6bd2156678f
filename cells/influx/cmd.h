/* The parts of `cell influx`. Each returns 0, or an error for command_end(). */
#pragma once

#include "client/point.h"

#include <cell/cell.h>
#include <cell/internal/show.h>

#define WAIT_MS 600000

struct options {
	const char *from, *to;
	uint64_t every_ns, limit;
	const char *database, *user, *password_secret;
	bool wants_table;
};

int cmd_read(struct command *command, const struct options *options);
int cmd_server(struct command *command, const struct options *options);
int cmd_allow(struct command *command);
