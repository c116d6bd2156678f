/*
 * Finds a program that has its own copy of libcell from the release f218aac6 or earlier. The
 * size of its stacks is compiled in, so only a new link mends it.
 */
#pragma once

#include <cell/internal/command.h>

struct registry_bundle;

/* It follows the program's name. A packaged libcell.a may be older than the program: -B. */
#define OLD_LIBCELL_ADVICE                                                                   \
	"has an old libcell, which can mix the data of two requests or of two people; "      \
	"run `cell build -- -B` in its project and in those of its shared libraries, "       \
	"and deploy or run it again"

enum libcell_age {
	LIBCELL_UNKNOWN, /* the program cannot be read */
	LIBCELL_FINE,    /* or it has no copy */
	LIBCELL_OLD,
};

/* Of a process, or of a BUNDLE of this node, with its shared libraries. Both block. */
enum libcell_age libcell_age_of_process(struct command *command, uint32_t pid);
enum libcell_age libcell_age_of_bundle(struct command *command,
				       const struct registry_bundle *bundle);
