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
bool request_has_same_fields(const struct jobs_request *a, const struct jobs_request *b);

#define MEMBER_NAME_SIZE 128

/*
 * Whether the stored INPUT has a value that the job WAS reads and the job IS does not, at any
 * depth. MEMBER then gets the name of the first. If WAS is NULL, each value counts.
 */
bool request_drops_member(const struct declared_job *was, const struct declared_job *is,
			  struct cell_bytes input, char member[static MEMBER_NAME_SIZE]);
