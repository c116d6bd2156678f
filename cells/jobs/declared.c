#include "declared.h"

#include "client/attempt.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

struct reader {
	struct declared *to;
	struct part schema;
	struct cell_arena *arena;
	struct cell_error *err;
	bool lacks_memory;
};

bool declared_is_name(const char *text)
{
	size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789_-");

	return len && len <= RUN_NAME_MAX && !text[len];
}

static const char *checked(struct reader *reader, const char *text)
{
	reader->lacks_memory |= !text;
	return text ?: "";
}

static const char *text_of(struct reader *reader, struct part outer, uint32_t number)
{
	const struct part part = descriptor_get(outer, number);
	const char *text =
		checked(reader, cell_arena_strndup(reader->arena, (const char *)part.at,
						   part_len(&part)));

	return text + (*text == '.');
}

static int job_check(const struct reader *reader, const struct declared_job *job)
{
	const struct declared *all = reader->to;

	if (!declared_is_name(job->name))
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "a job's name has 1 to %d letters, digits, '_' and '-'",
				 RUN_NAME_MAX);
	if (strlen(job->method) > METHOD_NAME_MAX || all->n_jobs == JOBS_MAX)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "a program may have %d jobs, with method names of %d bytes",
				 JOBS_MAX, METHOD_NAME_MAX);
	for (size_t i = 0; i < all->n_jobs; i++)
		if (strcmp(all->jobs[i].name, job->name) == 0)
			return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
					 "%s is the job '%s' already; give one a `name`",
					 all->jobs[i].method, job->name);
	return 0;
}

/* JOB has its method, its types, and the name that it has without one in MARKS. */
static int job_add(struct reader *reader, struct declared_job job,
		   struct descriptor_marks marks)
{
	struct declared_job *added;
	struct jobs_job mark;
	int r = descriptor_decode_mark(marks, MARK_JOB, &jobs_job_type, &mark, reader->arena,
				       reader->err);

	if (r >= 0)
		r = policy_read(&job.policy, &mark, reader->err);
	if (r == 0) {
		if (*mark.name)
			job.name = mark.name;
		job.first_name = job.name;
		job.unique = mark.unique;
		job.has_own_tables = mark.own_tables;
		r = job_check(reader, &job);
	}
	if (r < 0)
		return cell_wrap(reader->err, r, "%.100s", job.method);
	added = array_push(reader->arena, reader->to->jobs, reader->to->n_jobs);
	if (added)
		*added = job;
	else
		reader->lacks_memory = true;
	return 0;
}

static int method_read(struct reader *reader, const char *service, struct part method)
{
	const struct descriptor_marks marks =
		descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS);
	struct declared_job job;

	if (!descriptor_mark(marks, MARK_JOB).field)
		return 0;
	job = (struct declared_job){
		.name = text_of(reader, method, DESCRIPTOR_NAME),
		.schema = reader->schema,
		.input_type = text_of(reader, method, DESCRIPTOR_METHOD_INPUT),
		.output_type = text_of(reader, method, DESCRIPTOR_METHOD_OUTPUT)
	};
	job.method =
		checked(reader, cell_arena_printf(reader->arena, "%s/%s", service, job.name));
	return job_add(reader, job, marks);
}

int declared_add(struct declared *declared, const char *method, struct descriptor_marks marks,
		 struct cell_arena *arena, struct cell_error *err)
{
	const struct declared_job job = {
		.name = "", .method = method, .input_type = "", .output_type = ""
	};
	struct reader reader = { .to = declared, .arena = arena, .err = err };
	int r = job_add(&reader, job, marks);

	if (reader.lacks_memory)
		return no_memory(err, "the jobs of a program");
	return r;
}

static uint64_t digest_find(const struct jobs_step_digests *digests, const char *name)
{
	for (size_t i = 0; i < digests->n_steps; i++)
		if (strcmp(digests->steps[i].name, name) == 0)
			return digests->steps[i].digest;
	return 0;
}

static int steps_read(struct reader *reader, struct descriptor_marks marks)
{
	struct jobs_step_digests digests;
	struct jobs_passable mark;
	int r = descriptor_decode_mark(marks, MARK_STEPS, &jobs_passable_type, &mark,
				       reader->arena, reader->err);

	if (r < 0)
		return r;
	r = descriptor_decode_mark(marks, MARK_DIGESTS, &jobs_step_digests_type, &digests,
				   reader->arena, reader->err);
	if (r < 0)
		return r;
	for (size_t i = 0; i < mark.n_steps; i++) {
		const char *known = declared_shape(reader->to, mark.steps[i].name);
		struct declared_step *added;

		if (known && strcmp(known, mark.steps[i].shape) != 0)
			return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
					 "two steps are called '%s'; give one a `name`",
					 mark.steps[i].name);
		added = array_push(reader->arena, reader->to->steps, reader->to->n_steps);
		if (added)
			*added = (struct declared_step){
				.name = mark.steps[i].name,
				.shape = mark.steps[i].shape,
				.digest = digest_find(&digests, mark.steps[i].name),
			};
		reader->lacks_memory |= !added;
	}
	return 0;
}

static int service_read(struct reader *reader, const struct ops_schema_report *report,
			struct part file, struct part service)
{
	const char *package = text_of(reader, file, DESCRIPTOR_FILE_PACKAGE);
	const char *name =
		checked(reader, cell_arena_printf(reader->arena, "%s%s%s", package,
						  *package ? "." : "",
						  text_of(reader, service, DESCRIPTOR_NAME)));
	struct descriptor_marks marks = descriptor_marks(service, DESCRIPTOR_SERVICE_OPTIONS);
	struct part part;
	int r;

	if (!strings_have(report->services, report->n_services, name))
		return 0;
	r = steps_read(reader, marks);
	while (r == 0 && descriptor_next(&service, DESCRIPTOR_SERVICE_METHOD, &part))
		r = method_read(reader, name, part);
	return r;
}

int declared_read(struct declared *ret, const struct ops_schema_report *report,
		  struct cell_arena *arena, struct cell_error *err)
{
	const struct part set =
		descriptor_of(report->file_descriptor_set, report->n_file_descriptor_set);
	struct declared declared = { 0 };
	struct reader reader = { .to = &declared, .schema = set, .arena = arena, .err = err };
	int r = 0;

	descriptor_walk(file, set, DESCRIPTOR_SET_FILE)
		descriptor_walk(service, file, DESCRIPTOR_FILE_SERVICE)
			if (r == 0)
				r = service_read(&reader, report, file, service);
	if (reader.lacks_memory)
		return no_memory(err, "the jobs of a program");
	if (r == 0)
		*ret = declared;
	return r;
}

const struct declared_job *declared_find(const struct declared *declared, const char *method)
{
	for (size_t i = 0; i < declared->n_jobs; i++)
		if (strcmp(declared->jobs[i].method, method) == 0)
			return &declared->jobs[i];
	return NULL;
}

const char *declared_shape(const struct declared *declared, const char *name)
{
	for (size_t i = 0; i < declared->n_steps; i++)
		if (strcmp(declared->steps[i].name, name) == 0)
			return declared->steps[i].shape;
	return NULL;
}

bool declared_has_step(const struct declared *declared, const struct step *row)
{
	/* A library's step has no shape, and no program declares it. */
	if (!*row->shape)
		return true;
	for (size_t i = 0; i < declared->n_steps; i++) {
		const struct declared_step *step = &declared->steps[i];

		if (strcmp(step->name, row->name) == 0 &&
		    step_fits(row, step->shape, step->digest))
			return true;
	}
	return false;
}

/* With a digest, OLD has also taken the rows of other shapes. */
static bool keeps_step(const struct declared *now, const struct declared_step *old)
{
	for (size_t i = 0; i < now->n_steps; i++) {
		const struct declared_step *step = &now->steps[i];

		if (strcmp(step->name, old->name) == 0 &&
		    strcmp(step->shape, old->shape) == 0)
			return !old->digest || step->digest == old->digest;
	}
	return false;
}

bool declared_keeps_steps(const struct declared *old, const struct declared *now)
{
	for (size_t i = 0; i < old->n_steps; i++)
		if (!keeps_step(now, &old->steps[i]))
			return false;
	return true;
}

const struct declared_job *declared_named(const struct declared *declared,
					  const char *first_name)
{
	for (size_t i = 0; i < declared->n_jobs; i++)
		if (strcmp(declared->jobs[i].first_name, first_name) == 0)
			return &declared->jobs[i];
	return NULL;
}

void declared_rename(struct declared *declared, struct jobs_names names)
{
	for (size_t i = 0; i < declared->n_jobs; i++) {
		struct declared_job *job = &declared->jobs[i];

		job->first_name = name_first(names, NAME_OF_JOB, job->name);
	}
}

/* JOB is of the version OWN. A schedule's run must not wait for a version that may never
 * come. */
static struct declared_job job_beside(struct declared_job job, const struct declared *own,
				      const struct declared *other)
{
	const struct declared_job *twin = declared_named(other, job.first_name);

	job.is_partial =
		!policy_is_schedule(&job.policy) && !declared_find(other, job.method);
	if (twin && twin->policy.kind == job.policy.kind && !declared_find(own, twin->method))
		job.stable_method = twin->method;
	return job;
}

uint64_t declared_steps_digest(const struct declared *declared)
{
	const struct declared_step *steps = declared->steps;
	uint64_t digest = 1;

	if (declared->has_mixed_steps)
		return 0;
	for (size_t i = 0; i < declared->n_steps; i++) {
		size_t first = 0;

		while (strcmp(steps[first].name, steps[i].name) != 0)
			first++;
		if (first == i)
			digest += hash_of(steps[i].name, strlen(steps[i].name));
	}
	return digest;
}

int declared_merge(struct declared *newer, const struct declared *older,
		   struct cell_arena *arena, struct cell_error *err)
{
	const struct declared own = *newer;

	newer->jobs =
		array_copy(arena, own.jobs, own.n_jobs, older->n_jobs + 1, sizeof *own.jobs);
	if (!newer->jobs)
		return no_memory(err, "the jobs of a program");
	newer->n_jobs = 0;
	newer->has_mixed_steps = older->n_steps &&
				 declared_steps_digest(newer) != declared_steps_digest(older);
	for (size_t i = 0; i < own.n_jobs; i++)
		if (!policy_is_schedule(&own.jobs[i].policy) ||
		    declared_named(older, own.jobs[i].first_name))
			newer->jobs[newer->n_jobs++] = job_beside(own.jobs[i], &own, older);
	for (size_t i = 0; i < older->n_jobs; i++)
		if (!declared_named(&own, older->jobs[i].first_name))
			newer->jobs[newer->n_jobs++] =
				job_beside(older->jobs[i], older, &own);
	for (size_t i = 0; i < older->n_steps; i++) {
		struct declared_step *added = array_push(arena, newer->steps, newer->n_steps);

		if (!added)
			return no_memory(err, "the steps of a program");
		*added = older->steps[i];
	}
	return 0;
}
