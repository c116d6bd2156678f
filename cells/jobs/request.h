/* Whether two versions of a job take the same request. Pure. */
#pragma once

#include "declared.h"

/* The name of JOB's request. It lacks its package, which a program may rename. */
const char *request_name(const struct declared_job *job);

/*
 * True if the requests have the same name: `cell deploy` compares those. Others must have the
 * same fields, with the same numbers, names and types.
 */
bool request_is_same(const struct declared_job *a, const struct declared_job *b);
