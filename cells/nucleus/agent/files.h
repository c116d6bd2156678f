/* The agent's files, in `deployments` of the nucleus' state folder. */
#pragma once

#include "../nucleus.h"

/* Read them all. One that is damaged is logged and left out. 0 or -errno. */
int files_read(struct nucleus *nucleus, struct cell_call *call);

/* Make HOLDING's file up to date, durably. Sets `unstored`, and returns its code. Waits. */
int files_write(struct holding *holding, struct cell_call *call);

/* The same for the mark of a drained node. The error is in CALL. */
int files_mark_drained(struct agent *agent, struct cell_call *call, bool is_drained);
