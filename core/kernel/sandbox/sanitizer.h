/*
 * What a program with AddressSanitizer gets. To look for leaks it must stop its own threads
 * with ptrace. Any program can claim that, so the node's owner must agree: see
 * sanitize_lock.h.
 */
#pragma once

#include <stdbool.h>

/* All zeros for an ordinary program. */
struct sanitizer {
	const char *options; /* for ASAN_OPTIONS */
	bool is_allowed;     /* to look for leaks, and to reserve any amount of addresses */
};

/* Logs a warning if the program has the sanitizer, and is not allowed. RUNDIR may be NULL. */
struct sanitizer sanitizer_find(int program_fd, const char *rundir);
