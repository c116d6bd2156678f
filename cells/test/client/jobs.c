/*
 * The jobs that are linked into a test run in the test. The cell `jobs` still decides when.
 * It sends each attempt down a stream, and this file makes it a call of the stand-in.
 */
#include "runner.h"

#include <cell/context.h>
#include <cell/extend.h>
#include <cell/own.h>
#include <cell/permanent.h>
#include <jobs.cell.h>
#include <stdio.h>
#include <string.h>

static int jobs_find(struct cell_call *call, struct jobs_linked *linked)
{
	linked_walk(at) {
		const struct cell_linked_mark *mark = cell_test_mark(*at, MARK_JOB);
		struct jobs_linked_job job;
		int err;

		if (!mark)
			continue;
		job = (struct jobs_linked_job){
			.service = mark->service,
			.method = cell_test_method_of(mark),
			.n_options = mark->option_len,
			.options = (const uint8_t *)mark->option,
		};
		err = cell_append(call, linked->n_jobs, linked->jobs, job);
		if (err)
			return err;
	}
	return 0;
}

/* Create the tables of runs and steps, and say in LINKED where they are. */
static int tables_find(struct cell_call *call, struct jobs_linked *linked)
{
	linked_walk(at) {
		const struct cell_own_table *own = (const void *)*at;
		const struct cell_table *table;
		int err;

		if ((*at)->kind != CELL_LINKED_OWN || !own->writer ||
		    strcmp(own->writer, "jobs") != 0)
			continue;
		err = cell_own_table(call, own, &table);
		if (err)
			return err;
		linked->program = table->store;
		linked->database = table->ref->cell;
	}
	return 0;
}

static int linked_describe(struct cell_call *call, struct jobs_linked *ret_linked)
{
	int err = jobs_find(call, ret_linked);

	if (err || !ret_linked->n_jobs)
		return err;
	ret_linked->program = ret_linked->jobs[0].service;
	return tables_find(call, ret_linked);
}

static int job_call(struct cell_call *call, const struct jobs_delivery *delivery,
		    struct cell_bytes *ret_output)
{
	const struct cell_bytes input = { .at = delivery->input, .len = delivery->n_input };

	if (delivery->n_trace)
		cell_call_set_trace(call, delivery->trace);
	call = cell_with_key(call, delivery->key, strlen(delivery->key));
	for (size_t i = 0; i < delivery->n_values; i++)
		call = cell_with_value(call, delivery->values[i].name,
				       delivery->values[i].text);
	return cell_test_deliver(cell_within_ms(call, delivery->timeout_ms), delivery->method,
				 input, ret_output);
}

/* A test may want a job to fail, so that is printed, but is no mistake. */
static int attempt_run(struct cell_call *call, const void *item)
{
	const struct jobs_delivery *delivery = item;
	struct jobs_outcome outcome = { .token = delivery->token };
	struct cell_bytes output = { 0 };
	const int err = job_call(call, delivery, &output);
	const struct cell_error error = *cell_error(call);

	/* The test is ending. The cell `jobs` then takes the run back. */
	if (cell_call_is_cancelled(call))
		return 0;
	if (err) {
		(void)fprintf(stderr, "%s: an attempt of the job %s has failed: %s\n",
			      program_invocation_short_name, delivery->job, error.text);
		outcome.status = cell_status_to_wire(err);
		outcome.is_permanent = cell_error_is_permanent(call, err);
		outcome.error = (const uint8_t *)error.text;
		outcome.n_error = strlen(error.text);
	}
	outcome.output = output.at;
	outcome.n_output = output.len;
	return jobs_report(call, &outcome);
}

static int deliveries_take(struct cell_call *call, struct runner *runner)
{
	struct jobs_linked linked = { 0 };
	struct jobs_stand_in_cursor cursor;
	const struct jobs_delivery *delivery;
	int err = linked_describe(call, &linked);

	if (err)
		return err;
	cursor = jobs_stand_in(call, &linked);
	if (!jobs_stand_in_next(&cursor))
		return jobs_stand_in_end(&cursor);
	cell_test_runner_begin(runner);
	cell_idle_begin(call);
	while (!err && (delivery = jobs_stand_in_next(&cursor)))
		err = cell_test_attempt_start(call, runner, delivery);
	cell_idle_end(call);
	return jobs_stand_in_end(&cursor) ?: err;
}

const struct runner_kind cell_test_jobs = { .name = "jobs",
					    .slot = RUNNER_SLOT,
					    .take = deliveries_take,
					    .delivery_type = &jobs_delivery_type,
					    .attempt = attempt_run };
