/* Declarations become the tables of one database. */
#include "../engine/alter.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <replica.cell.h>
#include <string.h>

/*
 * All that is declared at once in one transaction, so that each finds what the ones before
 * have made, and all goes if one is refused. Where it is only checked, the last one need not
 * be made.
 */
static int alter_all(struct engine *engine, struct job *job, bool only_check)
{
	const struct macro_provision_request *in = job->in;
	struct alter_report *reports = job->out;
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_declared; i++) {
		const struct macro_declared *declared = &in->declared[i];

		r = engine_look(engine, &job->err);
		if (r == 0)
			r = alter_table(engine, &job->peer, declared->body, declared->n_body,
					in, only_check && i + 1 == in->n_declared,
					&reports[i], &job->arena, &job->err);
		if (r == 0 && reports[i].wrong_unit) {
			reports[i].refusals = reports[i].wrong_unit;
			r = cell_fail(&job->err, CELL_FAILED_PRECONDITION, "%s",
				      reports[i].refusals->text);
		}
	}
	return r;
}

static int run_alter(struct engine *engine, struct job *job)
{
	return alter_all(engine, job, false);
}

/* The answers are in the reports; an error leaves the transaction undone. */
static int run_check(struct engine *engine, struct job *job)
{
	int r = alter_all(engine, job, true);

	return r < 0 ? r : CELL_CANCELLED;
}

/* *ret lives in ARENA. False: no memory. */
static bool report_copy(const struct alter_report *report, struct cell_arena *arena,
			struct replica_report *ret)
{
	const struct alter_refusal *refusal;
	struct replica_refusal *refusals;
	size_t n = 0;

	for (refusal = report->refusals; refusal; refusal = refusal->next)
		n++;
	refusals = cell_arena_calloc(arena, n + 1, sizeof *refusals);
	*ret = (struct replica_report){ .refusals = refusals,
					.n_changes = report->n_changes,
					.changes = report->changes };
	for (refusal = report->refusals; refusals && refusal; refusal = refusal->next)
		refusals[ret->n_refusals++] =
			(struct replica_refusal){ refusal->text, refusal->note,
						  refusal->member, refusal->macro };
	return refusals != NULL;
}

static int answer(struct cell_call *call, struct job *job, int status,
		  struct replica_altered *out)
{
	const struct macro_provision_request *in = job->in;
	const struct alter_report *reports = job->out;
	struct replica_report *copies =
		cell_arena_calloc(&job->arena, in->n_declared, sizeof *copies);
	const struct replica_altered altered = { .n_reports = in->n_declared,
						 .reports = copies,
						 .status = status,
						 .text = status ? job->err.text : "" };
	bool is_whole = copies != NULL;

	for (size_t i = 0; is_whole && i < in->n_declared; i++)
		is_whole = report_copy(&reports[i], &job->arena, &copies[i]);
	if (!is_whole)
		return no_memory(cell_error_slot(call), "a change of a table");
	return message_copy(cell_arena(call), &replica_altered_type, &altered, out,
			    cell_error_slot(call));
}

/* Answer REQUEST, unless a backfill is needed first: that goes to *RET_MISSING. */
static int alter_try(struct database *db, struct cell_call *call,
		     const struct request *request,
		     const struct backfill_request **ret_missing)
{
	const struct alter_report *reports;
	const struct macro_provision_request *in = request->in;
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = serve_job(&job, call, in->only_check ? run_check : run_alter, request,
			  in->n_declared * sizeof(struct alter_report));

	if (r < 0)
		return r;
	job->is_solo = true;
	r = job_wait(&job, db->group, call);
	if (!job || r == CELL_UNAVAILABLE)
		return r;
	reports = job->out;
	for (size_t i = 0; i < in->n_declared; i++)
		if (reports[i].missing.table) {
			*ret_missing =
				backfill_request_copy(&reports[i].missing, cell_arena(call));
			return *ret_missing ? 0
					    : no_memory(cell_error_slot(call), "a backfill");
		}
	return answer(call, job, in->only_check && r == CELL_CANCELLED ? 0 : r, request->out);
}

struct table_ids {
	const uint32_t *at;
	size_t n;
};

/* FILLED gets the table of each backfill that it waits for. */
static int alter_await(struct database *db, struct cell_call *call,
		       const struct request *request, struct table_ids *filled)
{
	for (;;) {
		const struct backfill_request *missing = NULL;
		int r = alter_try(db, call, request, &missing);

		if (r < 0 || !missing)
			return r;
		r = cell_append(call, filled->n, filled->at, missing->table);
		if (r == 0)
			r = backfill_await(db, call, missing);
		if (r < 0)
			return r;
	}
}

int serve_alter(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct macro_provision_request *in = request->in;
	struct table_ids filled = { .n = 0 };
	const int r = alter_await(db, call, request, &filled);
	const struct cell_error why = *cell_error(call);

	if (!filled.n || !in->only_check || strcmp(in->program, ALTER_BEFORE_MIGRATION) == 0)
		return r;
	for (size_t i = 0; i < filled.n; i++)
		backfill_discard(db, call, filled.at[i]);
	*cell_error_slot(call) = why;
	return r;
}
