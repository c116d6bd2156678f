/* Runs a shell script under `cell-sandbox --build`. */
#pragma once

#include "language.h"

#include <cell/internal/command.h>

struct sandbox_job {
	const char *folder; /* it is /build inside; root gives it to the build's user */
	const char *script;
	struct languages languages;
	struct strings variables; /* NAME=VALUE */
	const char *memory;       /* NULL: the defaults */
	const char *timeout;
};

/*
 * Blocks. With -v the output goes to stderr as it comes; otherwise only its last lines do,
 * after a failure. Returns as the functions of build.h.
 */
int sandbox_run(struct command *command, const struct sandbox_job *job);
