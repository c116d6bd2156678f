/* A handle names one run to other cells; see proto/jobs_cancel.proto. */
#pragma once

#include "jobs.h"

#include <cell/context.h>

#define HANDLE_SIZE (JOB_NAME_SIZE + CELL_KEY_MAX_BYTES + RUN_ID_MAX + 2)

void handle_write(char handle[static HANDLE_SIZE], const struct job *job,
		  const struct run *run);
int handles_serve(struct cell_call *call, struct jobs *all);
