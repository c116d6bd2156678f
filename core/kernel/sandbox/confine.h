/*
 * The mode landlock: a sandbox without namespaces. Landlock allows the files that bwrap would
 * show. The seccomp filter refuses what namespaces would hide and this kernel's Landlock
 * cannot.
 */
#pragma once

#include <stdio.h>

#include <cell/arena.h>
#include <cell/error.h>

#include "argv.h"
#include "landlock.h"
#include "seccomp.h"
#include "user.h"

/*
 * Check that the mode works here, and that no cell could read the node's folders. Returns
 * Landlock's version, or CELL_PERMISSION_DENIED.
 */
int confine_check(struct cell_error *err);

/*
 * Make the rules for PLAN, before we become USER. Returns 0, CELL_PERMISSION_DENIED or
 * -errno.
 */
int confine_prepare(struct landlock *ret_rules, const struct sandbox_plan *plan,
		    const struct user *user, struct cell_arena *arena,
		    struct cell_error *err);

/* Bind this process to RULES, and to the filter of OPTIONS. Returns 0 or -errno. */
int confine_apply(struct landlock *rules, struct seccomp_options options,
		  const struct user *user, struct cell_error *err);

/* Print what the version ABI does not protect from cells of USER, one line for each. */
void confine_print_gaps(FILE *out, int abi, const struct user *user);
