/* Whether two versions of a job take the same request. Pure. */
#pragma once

#include "declared.h"

/* The request of JOB. It points to the texts of JOB, and has no `job` yet. */
struct jobs_request request_of(const struct declared_job *job);

/*
 * True if the requests have the same name: `cell deploy` compares those. Others must have the
 * same fields, with the same numbers, names and types.
 */
bool request_is_same(const struct jobs_request *a, const struct jobs_request *b);
