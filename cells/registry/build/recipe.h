/* One build, from a release's tree to its products. The functions return as build.h says. */
#pragma once

#include "../resolve/lock.h"

#include <cell/internal/command.h>

/* The shell command that builds PIN, or NULL if its products are in its tree. */
const char *recipe_command(const struct pin *pin);

/* All that PIN needs, directly or not. */
struct lock recipe_needs(struct pin *pin);

/* The linker's options for the libraries of LOCK. */
const char *recipe_libs(const struct lock *lock);

/* Copy the headers, libraries and protos of the built LOCK to FOLDER; see copy.h for
 * IS_INPUT. */
int recipe_merge(const struct lock *lock, const char *folder, bool is_input,
		 struct cell_error *err);

/* Build PIN, whose needs are built, in FOLDER, and fill PRODUCTS. Neither exists yet. */
int recipe_run(struct command *command, struct pin *pin, const char *folder,
	       const char *products);
