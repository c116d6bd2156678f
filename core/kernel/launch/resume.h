/*
 * The table that an upgrade hands to the next program: all state that cannot be read again
 * from files. It is a memfd in a private, versioned format of numbers and strings.
 */
#pragma once

#include "launch.h"

/* The exit status of --check-table for yes. Another program will hardly use it by chance. */
#define RESUME_UNDERSTOOD 86
/* Its exit status for no. The reason is on its stderr. */
#define RESUME_REFUSED 87

/* The Upgrade order that waits for its answer. */
struct resume_asker {
	struct process *process; /* NULL: gone */
	uint64_t call_id;
};

/* The descriptors that must stay open across exec. */
struct resume_fds {
	int *fds;
	size_t n;
};

/* Returns the memfd, or -errno. The caller frees RET_KEPT->fds in both cases. */
int resume_write(struct launch *launch, struct resume_asker asker,
		 struct resume_fds *ret_kept);
/* Only the head, which is enough for resume_check(). */
int resume_write_head(struct launch *launch);

/* 0 if this program can read the table in FD, else -EPROTO. */
int resume_check(int fd, struct cell_error *err);
/* Read the table in FD into an empty LAUNCH and a zeroed ASKER. -EPROTO if it is corrupt. */
int resume_take(struct launch *launch, int fd, struct resume_asker *asker,
		struct cell_error *err);
