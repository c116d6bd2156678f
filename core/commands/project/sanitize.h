/* The option --sanitize of `cell test` and `cell dev`. */
#pragma once

#include <cell/error.h>
#include <stddef.h>

/*
 * From now on, make builds with AddressSanitizer, and the node lets such programs look for
 * leaks. That lasts until this process ends. Call it in the project's folder, once the node
 * has its run directory. MAKE_ARGS are those that make will get.
 *
 * Returns 0, CELL_FAILED_PRECONDITION if the Makefile would ignore it, or -errno.
 */
int sanitize_begin(char *const *make_args, size_t n_args, struct cell_error *err);

/* Add OPTIONS, such as "log_path=x", to those of the programs that we start. 0 or -ENOMEM. */
int sanitize_options_add(const char *options, struct cell_error *err);
