/*
 * Many child processes, which sleep until they get a job.
 */
#pragma once

#include "scale.h"

/* MEMBER counts from 0. It returns one number. */
typedef double crowd_job(const struct scale_side *side, size_t member);

/* Fork one member for each unit of SIDE. They end with this process. */
void crowd_start(const struct scale_side *side);

/* Let N members from FIRST on run JOB at once, and wait for them. Returns the sum of their
 * numbers. */
double crowd_run(size_t first, size_t n, crowd_job *job);

/* For jobs: whether to go on. It becomes false MS after crowd_run_for() began. */
bool crowd_goes_on(void);

/* crowd_run() for all members, with a job that asks crowd_goes_on(). */
double crowd_run_for(unsigned ms, crowd_job *job);

/* The CPU time of all members. */
uint64_t crowd_cpu_ns(void);
