/* Runs cell-sandbox for a command, with the settings that cellcore gives to an instance. */
#pragma once

#include <cell/internal/manifest.h>
#include <cell/internal/subprocess.h>

#include <core.cell.h>

struct sandbox {
	struct cell_call *call;
	struct core_node_status node;
	const char *overrides; /* their folder */
	struct cell_manifest *manifest;
	const char *program, *cgroup;
	pid_t pid; /* 0: it was not started */
};

/* Ask the node, and read the manifest at PATH. The caller frees the manifest. */
int sandbox_open(struct sandbox *sandbox, struct cell_call *call, const char *path);

/* Start COMMAND. The launcher gets the socket LINK. TERMINAL is its terminal, or -1. */
int sandbox_start(struct sandbox *sandbox, char *const *command, int link, int terminal);

/* End all that is left of it. Blocks. */
void sandbox_stop(const struct sandbox *sandbox);
