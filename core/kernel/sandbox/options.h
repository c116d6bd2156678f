/* The command line of cell-sandbox, and the variables by which cellcore adds to it. */
#pragma once

#include "../../runtime/machine/sandbox_mode.h"
#include "build.h"
#include "fds.h"

#include <cell/error.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum action {
	ACTION_RUN,
	ACTION_PRINT,
	ACTION_CHECK,
	ACTION_CLEANUP,
	ACTION_GUARD,
	ACTION_HELP,
	ACTION_VERSION
};

struct options {
	enum action action;
	const char *manifest;
	char **args;
	const char *program;
	const char *name; /* NULL: that of the manifest */
	const char *state;
	const char *node;
	const char *cgroup; /* the node's folder of cgroups; NULL: by its name */
	const char *cgroup_root;
	const char *user;
	uint32_t instance;
	int status_fd;
	int describe_fd;
	const char *checked_user; /* sandboxes have worked for this default user; or NULL */
	bool reports_check;       /* on status_fd */
	bool is_metered; /* cellcore measures the cell's memory, and holds its limit */
	enum sandbox_mode mode;
	bool as_owner;
	bool is_command; /* ARGS are a command that runs in place of the program */
	struct build_options build;
	char build_cgroup[24];
	struct fds fds;
};

/* OPTIONS points into ARGV afterwards. Returns 0, or an error of usage. */
int options_parse(struct options *options, int argc, char **argv, struct cell_error *err);

void options_help(FILE *out);
