/* The system calls that guard.h watches, and the ones among them that end a build. */
#pragma once

#include <stdint.h>
#include <sys/types.h>

#include <cell/error.h>

struct watched_call {
	pid_t pid;
	uint32_t rule; /* the data of SECCOMP_RET_TRACE */
	uint64_t args[6];
};

/* Make this process and its children stop for their tracer at these calls. 0 or -errno. */
int watch_install(void);

/* CALL has returned RESULT, and its process is stopped. 0 or CELL_PERMISSION_DENIED. */
int watch_check(const struct watched_call *call, int64_t result, struct cell_error *err);
