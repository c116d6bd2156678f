/*
 * Upgrading in place: the same process runs another program and keeps every descriptor.
 *
 * A child first asks the new program whether it can read our table (resume.h). Then we
 * execute it with --resume=FD. If either step fails, the node goes on as before.
 */
#pragma once

#include "launch.h"

/* An Upgrade order for PATH; "" is the running program. Returns ORDER_LATER or an error. */
int upgrade_request(struct process *process, uint64_t call_id, const char *path,
		    struct cell_error *err);
/* PROCESS is gone. An upgrade that it ordered goes on. */
void upgrade_forget(struct process *process);
/* If the ended child PID tried the new program, take its answer and return true. */
bool upgrade_reap(struct launch *launch, pid_t pid);
/* At the end of a turn: execute the new program, if there is one that passed its trial. */
void upgrade_execute(struct launch *launch);

/* Whether a package manager is replacing Cell's programs and libraries now. */
bool upgrade_is_unpacking(void);
