/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

struct cell_call;
struct jobs;

int jobs_checks_serve(struct cell_call *call, struct jobs *jobs);
