/*
 * cell-sandbox --build: a command runs in one folder, and sees the same paths, user and
 * environment on every machine. A supervisor stays outside; guard.h is inside.
 */
#pragma once

#include <stdint.h>

#include "files.h"

#define BUILD_TASKS        2048
#define BUILD_SHOWN_MAX    256
#define BUILD_MEMORY_BYTES (UINT64_C(4) << 30)
#define BUILD_TIMEOUT_NS   (600 * UINT64_C(1000000000))

struct build_options {
	const char *folder; /* NULL: this is no build */
	uint64_t memory_bytes;
	uint64_t timeout_ns;
	struct sandbox_mount shown[BUILD_SHOWN_MAX];
	size_t n_shown;
};

/* Add the mount "PATH=SOURCE", which is split in place. 0 or CELL_INVALID_ARGUMENT. */
int build_show(struct build_options *options, char *text, struct cell_error *err);

/* A manifest for the guard, which reports to STATUS_FD unless that is negative. */
int build_manifest(struct cell_manifest **ret, const struct build_options *options,
		   int status_fd, struct cell_error *err);

/* The whole environment of a build. */
char *const *build_environ(void);

/*
 * Fork. The child returns 0, and goes on to join instance 0 of the cgroup GROUP below
 * CGROUP_ROOT. The parent waits until all processes of the build are gone, and removes the
 * cgroup. It then exits with the child's status, or returns why it ended the build.
 */
int build_supervise(const struct build_options *options, const struct cell_manifest *manifest,
		    const char *cgroup_root, const char *group, struct cell_error *err);
