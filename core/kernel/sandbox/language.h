/*
 * The needs of each language's runtime in a sandbox. A runtime cannot see its cgroup there,
 * so it would size its heap and thread pools for the whole machine. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct cell_manifest;

#define LANGUAGE_VARIABLES_MAX 5

struct language_variable {
	const char *name;
	char value[128];
	bool is_options; /* a list of options: those of the manifest's `env` follow ours */
};

/* The variables that pass the limits on, for a machine of CPUS. Returns their count. */
size_t language_variables(struct language_variable ret[static LANGUAGE_VARIABLES_MAX],
			  const struct cell_manifest *manifest, unsigned cpus);

/* A glob(7) pattern for the runtime's configuration in /etc, or NULL. */
const char *language_config(const struct cell_manifest *manifest);
