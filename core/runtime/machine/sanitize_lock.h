/*
 * A node's owner lets sanitized cells look for leaks by holding a lock on a file in the run
 * directory. So the permission ends with the process that gave it, however that ends.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

/*
 * ASAN_OPTIONS for a search for leaks. The fast unwinder stops at code without frame
 * pointers, such as libc and libcell, and would not name the caller.
 */
#define SANITIZE_OPTIONS "detect_leaks=1:fast_unwind_on_malloc=0"

/* Hold the lock until this process ends. Several may. Returns 0 or -errno. */
int sanitize_lock_hold(const char *rundir, struct cell_error *err);

bool sanitize_lock_is_held(const char *rundir);
