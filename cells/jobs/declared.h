/* The jobs and steps that a program's schema has marks for. Pure. */
#pragma once

#include "client/names.h"
#include "policy.h"

#include <cell/internal/deliver.h>
#include <cell/internal/part.h>
#include <ops.cell.h>

#define MARK_JOB     MARK_JOBS_FIRST
#define MARK_STEPS   (MARK_JOBS_FIRST + 1)
#define MARK_DIGESTS (MARK_JOBS_FIRST + 2)

#define JOBS_MAX        1024 /* of one program */
#define METHOD_NAME_MAX 255

struct declared_job {
	const char *name, *first_name;                 /* its rows have the second */
	const char *method, *input_type, *output_type; /* full names */
	const char *
		stable_method; /* in the other version of a rollout, if it differs; or NULL */
	struct part schema;    /* that has its types */
	const char *unique;    /* or "" */
	bool has_own_tables;
	bool is_partial; /* another version that runs lacks its method */
	struct job_policy policy;
};

struct declared_step {
	const char *name, *shape;
	uint64_t digest; /* 0 in a program of an earlier release */
};

struct declared {
	struct declared_job *jobs;
	size_t n_jobs;
	struct declared_step *steps;
	size_t n_steps;
	bool has_mixed_steps; /* the two versions of a rollout have different ones */
};

/* Whether TEXT can name a job or a step. */
bool declared_is_name(const char *text);

/*
 * All of *RET lives in ARENA. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT naming the method.
 */
int declared_read(struct declared *ret, const struct ops_schema_report *report,
		  struct cell_arena *arena, struct cell_error *err);

/*
 * Add the job of METHOD, a full name, whose options are MARKS. Its types stay "". METHOD must
 * live as long as ARENA. Returns as declared_read().
 */
int declared_add(struct declared *declared, const char *method, struct descriptor_marks marks,
		 struct cell_arena *arena, struct cell_error *err);

/* Give each job the first name that NAMES have for it. */
void declared_rename(struct declared *declared, struct jobs_names names);

/*
 * What counts while NEWER is rolled out: it gets the jobs and steps that only OLDER has, and
 * its new schedules wait. Returns 0 or -ENOMEM.
 */
int declared_merge(struct declared *newer, const struct declared *older,
		   struct cell_arena *arena, struct cell_error *err);

/* A digest of the steps' names, in any order. 0 with `has_mixed_steps`. It is stored. */
uint64_t declared_steps_digest(const struct declared *declared);

/* The job with this METHOD, or NULL. */
const struct declared_job *declared_find(const struct declared *declared, const char *method);

/* The job with this FIRST_NAME, or NULL. */
const struct declared_job *declared_named(const struct declared *declared,
					  const char *first_name);

/* The shape of the step NAME, or NULL. */
const char *declared_shape(const struct declared *declared, const char *name);

/* Whether DECLARED has a step that fits the stored call ROW. */
bool declared_has_step(const struct declared *declared, const struct step *row);

/* Whether NOW has every step of OLD, with the same shape and fields. */
bool declared_keeps_steps(const struct declared *old, const struct declared *now);
