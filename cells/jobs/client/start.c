/* What a program does with runs from outside: start, signal, cancel and wait. */
#include "attempt.h"

#include <cell/cell.h>
#include <cell/duration.h>
#include <cell/extend.h>
#include <stdio.h>

#define PAUSE_MS 200 /* before a wait is repeated */

CELL_LINK_OWN(cell_jobs_runs);
CELL_LINK_OWN(cell_jobs_steps);

int cell_jobs_attach(struct cell_call *call, void *)
{
	static const struct cell_slot slot = { .size = sizeof(bool), .is_shared = true };
	bool *is_attached = cell_slot_get(call, &slot);
	struct jobs_placing placing;
	struct jobs_names names;
	struct tables tables;
	int err;

	if (!is_attached)
		return -ENOMEM;
	if (*is_attached)
		return 0;
	err = cell_jobs_open(call, NULL, &tables, &names);
	if (err)
		return err;
	placing = (struct jobs_placing){ .database = tables.runs->ref->cell,
					 .store = tables.runs->store,
					 .names_steps = true };
	err = jobs_place(cell_to_default(call), &placing);
	*is_attached = !err;
	return err;
}

int cell_jobs_after(struct cell_call *call, const char *duration, int64_t *ret_time)
{
	uint64_t ns = 0;

	if (!duration || cell_duration_parse(duration, &ns) < 0 ||
	    ns / 1000 > RUN_DELAY_MAX_US)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "\"%.40s\" is no duration of up to 100 years, such as "
				   "\"90s\", \"2h\" or \"30d\"",
				   duration ?: "");
	*ret_time = cell_time_now() + (int64_t)(ns / 1000);
	return 0;
}

int cell_jobs_encode(struct cell_call *call, struct cell_arena *arena,
		     const struct cell_message_type *type, const void *message,
		     struct cell_bytes *ret_bytes)
{
	size_t bound = 0, len = 0;
	uint8_t *bytes;

	if (type && !message)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a %s is NULL", type->name);
	if (type) {
		bound = type->bound(message);
		if (bound == SIZE_MAX)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "a %s cannot be encoded", type->name);
	}
	bytes = cell_arena_alloc(arena, bound + 1);
	if (!bytes)
		return cell_refuse(call, -ENOMEM, "no memory for %zu bytes of a job", bound);
	if (type) {
		len = (size_t)(type->encode(message, bytes) - bytes);
		if (len > RUN_BODY_MAX)
			return cell_refuse(call, CELL_OUT_OF_RANGE,
					   "a %s of %zu bytes, limit %d", type->name, len,
					   RUN_BODY_MAX);
	}
	*ret_bytes = (struct cell_bytes){ .at = bytes, .len = len };
	return 0;
}

int cell_jobs_seal(struct cell_call *call, struct cell_arena *arena,
		   const struct cell_message_type *type, const void *message,
		   struct cell_bytes *ret_bytes)
{
	struct cell_bytes plain = { 0 }, sealed;
	int err = cell_jobs_encode(call, arena, type, message, &plain);

	if (err)
		return err;
	sealed = plain;
	err = cell_personal_seal_typed(call, type, CELL_PERSONAL_SEAL, &sealed);
	if (err)
		return err;
	if (sealed.at != plain.at) {
		uint8_t *copy = cell_arena_alloc(arena, sealed.len + 1);

		if (!copy)
			return cell_refuse(call, -ENOMEM, "no memory for a %s", type->name);
		sealed.at = memcpy(copy, sealed.at, sealed.len);
	}
	*ret_bytes = sealed;
	return 0;
}

static int id_make(struct cell_call *call, struct run *run, const char *format, va_list args)
{
	char id[RUN_ID_MAX + 1];
	int len = vsnprintf(id, sizeof id, format, args);

	if (len > RUN_ID_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the unique key of %s has %d bytes, limit %d", run->job,
				   len, RUN_ID_MAX);
	run->id = cell_arena_strdup(cell_arena(call), id);
	if (!run->id)
		return cell_refuse(call, -ENOMEM, "no memory for a run");
	return 0;
}

/* A run that a program starts. */
struct start {
	const char *job;
	const struct cell_message_type *type;
	bool is_workflow, needs_same_request;
	struct tables tables;
	struct run run;
};

/* Sealed bytes differ each time, and an earlier release may have had other members. */
static int request_normalize(struct cell_call *call, const struct cell_message_type *type,
			     struct cell_bytes *request)
{
	void *message = cell_arena_calloc(cell_arena(call), 1, type->size);

	if (!message)
		return cell_refuse(call, -ENOMEM, "no memory for a %s", type->name);
	return cell_personal_decode(call, type, *request, message)
		       ?: cell_jobs_encode(call, cell_arena(call), type, message, request);
}

static int add_or_compare(struct cell_call *call, void *userdata)
{
	struct start *start = userdata;
	struct cell_bytes ours = run_input(&start->run), theirs;
	struct run old;
	int err = cell_jobs_run_add(call, &start->tables, &start->run, !start->is_workflow);

	if (err != CELL_ALREADY_EXISTS)
		return err;
	if (!start->needs_same_request || !start->type)
		return 0;
	err = cell_jobs_run_get(call, &start->tables, start->run.job, start->run.id, &old);
	if (err)
		return err;
	theirs = run_input(&old);
	err = request_normalize(call, start->type, &ours)
		      ?: request_normalize(call, start->type, &theirs);
	if (err)
		return err;
	if (ours.len != theirs.len || memcmp(ours.at, theirs.at, ours.len) != 0)
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "%s has a run '%s' with another request", start->job,
				   start->run.id);
	return 0;
}

static int run_start(struct cell_call *call, struct start start, const void *in,
		     const char *delay, const char **ret_id, const char *key_format,
		     va_list args)
{
	struct cell_bytes input = { 0 };
	struct jobs_names names;
	int err = cell_jobs_after(call, delay ?: "0", &start.run.due)
			  ?: cell_jobs_seal(call, cell_arena(call), start.type, in, &input);

	if (err)
		return err;
	start.run.job = start.job;
	start.run.input = input.at;
	start.run.n_input = input.len;
	if (key_format) {
		err = id_make(call, &start.run, key_format, args);
		if (err)
			return err;
	}
	call = cell_to_default(call);
	err = cell_jobs_open(call, start.job, &start.tables, &names);
	if (err)
		return err;
	start.run.job = name_first(names, NAME_OF_JOB, start.job);
	/* The caller's own transaction may be unable to run again after an old read. */
	if (!cell_txn_depth(call))
		call = causally(call);
	if (start.needs_same_request)
		err = cell_atomically(call, add_or_compare, &start);
	else
		err = add_or_compare(call, &start);
	if (!err && ret_id)
		*ret_id = start.run.id;
	return err;
}

int cell_jobs_add(struct cell_call *call, const char *job, bool is_workflow,
		  const struct cell_message_type *type, const void *in, const char *delay,
		  const char **ret_id, const char *key_format, ...)
{
	const struct start start = { .job = job, .type = type, .is_workflow = is_workflow };
	va_list args;
	int err;

	va_start(args, key_format);
	err = run_start(call, start, in, delay, ret_id, key_format, args);
	va_end(args);
	return err;
}

int cell_jobs_add_same(struct cell_call *call, const char *job, bool is_workflow,
		       const struct cell_message_type *type, const void *in,
		       const char *delay, const char **ret_id, const char *key_format, ...)
{
	const struct start start = { .job = job,
				     .type = type,
				     .is_workflow = is_workflow,
				     .needs_same_request = true };
	va_list args;
	int err;

	va_start(args, key_format);
	err = run_start(call, start, in, delay, ret_id, key_format, args);
	va_end(args);
	return err;
}

/* A call has it once it has cancelled a run. */
static const struct cell_slot cancel_slot = { .size = 1 };

int cell_jobs_cancel(struct cell_call *call, const char *job, const char *id)
{
	struct jobs_names names;
	struct tables tables;
	int err;

	call = cell_to_default(call);
	err = cell_jobs_open(call, job, &tables, &names);
	if (err)
		return err;
	if (!cell_slot_get(call, &cancel_slot))
		return cell_error(call)->code;
	return cell_jobs_run_cancel(call, &tables, name_first(names, NAME_OF_JOB, job), id,
				    true);
}

int cell_jobs_signal_typed(struct cell_call *call, const struct cell_message_type *type,
			   const char *job, const char *id, const char *name,
			   const char *text)
{
	struct jobs_sending signal = { .id = id, .text = text ?: "" };
	const struct cell_personal_plan *plan = NULL;
	struct jobs_names names;
	struct tables tables;
	int err;

	call = cell_to_default(call);
	err = cell_jobs_open(call, job, &tables, &names)
		      ?: cell_personal_plan(call, type, &plan);
	if (err)
		return err;
	signal.name = name_first(names, NAME_OF_SIGNAL, name ?: "");
	return cell_jobs_run_signal(call, &tables, name_first(names, NAME_OF_JOB, job), plan,
				    &signal);
}

int cell_jobs_signal(struct cell_call *call, const char *job, const char *id,
		     const char *name, const char *text)
{
	return cell_jobs_signal_typed(call, NULL, job, id, name, text);
}

/* A wait outlasts the default deadline of a call, and a restart of a cell. */
static int wait_ended(struct cell_call *call, const struct jobs_query *query,
		      struct jobs_details *ret)
{
	const struct cell_arena_mark mark = cell_mark(call);

	for (;;) {
		int err = jobs_wait(call, query, ret);

		if (err != CELL_DEADLINE_EXCEEDED && err != CELL_UNAVAILABLE)
			return err;
		cell_rewind(call, mark);
		if (cell_call_left_ns(call) < PAUSE_MS * UINT64_C(1000000) ||
		    cell_sleep_ms(call, PAUSE_MS) < 0)
			return err;
	}
}

static int late_cancel_dismiss(struct cell_call *call, const char *job, const char *id)
{
	struct jobs_names names;
	struct tables tables;
	const int err = cell_jobs_open(call, job, &tables, &names);

	if (err)
		return err;
	return cell_jobs_run_dismiss(call, &tables, name_first(names, NAME_OF_JOB, job), id);
}

int cell_jobs_wait(struct cell_call *call, const char *job, const char *id,
		   const struct cell_message_type *type, void *out)
{
	struct jobs_query query = { .id = id };
	struct jobs_details details;
	struct tables tables;
	int err;

	if (cell_txn_depth(call))
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "%s cannot be waited for inside a transaction", job);
	call = cell_to_default(call);
	err = cell_jobs_tables(call, &tables);
	if (err)
		return err;
	query.job = cell_arena_printf(cell_arena(call), "%s/%s", tables.runs->store, job);
	if (!query.job)
		return cell_refuse(call, -ENOMEM, "no memory to wait");
	err = wait_ended(call, &query, &details);
	if (err)
		return err;
	if (details.run->state == JOBS_STATE_CANCELLED)
		return cell_refuse_as(call, CELL_ORIGIN_OTHER, CELL_CANCELLED,
				      "run '%s' of %s was cancelled", id, job);
	if (details.run->state == JOBS_STATE_FAILED)
		return cell_jobs_error_repeat(call, details.status, details.run->error,
					      details.output, details.n_output);
	/* This call now learns that its cancel came too late, so health need not tell. */
	if (details.run->is_cancel_late && cell_slot_find(call, &cancel_slot))
		(void)late_cancel_dismiss(call, job, id);
	if (!type || !out)
		return 0;
	return cell_personal_decode(call, type,
				    (struct cell_bytes){ .at = details.output,
							 .len = details.n_output },
				    out);
}
