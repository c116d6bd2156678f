#include "stand_in.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>
#include <cell/test_node.h>
#include <cell/internal/zone.h>

/* It lives on the stack of stand_in_deliver(). */
struct attempt {
	struct list node;
	const struct jobs_delivery *request;
	struct cell_arena *arena;
	const struct jobs_outcome *reported; /* in ARENA; NULL until the test has said it */
	bool is_sent;
	struct cell_event ended;
};

struct stand_in *stand_in_find(const struct jobs *all, const char *program)
{
	struct stand_in *test;

	list_walk(test, &all->stand_ins, struct stand_in, node)
		if (strcmp(test->linked->program, program) == 0)
			return test;
	return NULL;
}

bool stand_in_has_service(const struct jobs *all, const char *name)
{
	const struct stand_in *test;

	list_walk(test, &all->stand_ins, struct stand_in, node)
		for (size_t i = 0; i < test->linked->n_jobs; i++)
			if (strcmp(test->linked->jobs[i].service, name) == 0)
				return true;
	return false;
}

/* ---- one attempt ---- */

int stand_in_deliver(struct cell_call *call, struct stand_in *test,
		     const struct jobs_delivery *request, struct outcome *outcome)
{
	struct attempt attempt = { .request = request, .arena = cell_arena(call) };
	const struct jobs_outcome *reported;
	int err;

	list_append(&test->attempts, &attempt.node);
	cell_event_set(&test->has_attempt);
	err = cell_event_wait(cell_within_ms(call, request->timeout_ms), &attempt.ended);
	list_unlink(&attempt.node);
	outcome->was_sent = true;
	if (err == CELL_DEADLINE_EXCEEDED)
		return cell_refuse(call, err, "the attempt took longer than its `timeout`");
	reported = attempt.reported;
	if (!reported) {
		outcome->was_interrupted = true;
		return cell_refuse(call, CELL_UNAVAILABLE, "the test has ended");
	}
	outcome->is_permanent = reported->is_permanent;
	if (reported->status)
		return cell_refuse(call, cell_status_from_wire(reported->status), "%.*s",
				   (int)reported->n_error, (const char *)reported->error);
	outcome->output = reported->output;
	outcome->n_output = reported->n_output;
	return 0;
}

static int caller_check(struct cell_call *call)
{
	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may do that");
	return cell_node_need_test(call);
}

static struct attempt *attempt_find(const struct jobs *all, uint64_t token)
{
	struct attempt *attempt;
	struct stand_in *test;

	list_walk(test, &all->stand_ins, struct stand_in, node)
		list_walk(attempt, &test->attempts, struct attempt, node)
			if (attempt->request->token == token)
				return attempt;
	return NULL;
}

int stand_in_report(struct cell_call *call, void *self, const struct jobs_outcome *in)
{
	struct attempt *attempt;
	int err = caller_check(call);

	if (err)
		return err;
	attempt = attempt_find(self, in->token);
	if (!attempt)
		return 0;
	attempt->reported = message_clone(attempt->arena, &jobs_outcome_type, in);
	if (!attempt->reported)
		return no_memory(cell_error_slot(call), "an outcome");
	cell_event_set(&attempt->ended);
	return 0;
}

/* ---- the stream ---- */

static int jobs_read(struct cell_call *call, struct stand_in *test)
{
	const struct jobs_linked *linked = test->linked;
	struct cell_error *err = cell_error_slot(call);
	const size_t len = strlen(linked->program);

	if (!len || len >= CELL_NAME_SIZE || strchr(linked->program, '/'))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%.63s' cannot name a program",
				 linked->program);
	if (*linked->database && !table_engine_of_cell(linked->database))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%.63s' is no database",
				 linked->database);
	for (size_t i = 0; i < linked->n_jobs; i++) {
		const struct jobs_linked_job *job = &linked->jobs[i];
		const struct descriptor_marks marks = {
			.piece = descriptor_of(job->options, job->n_options)
		};
		int r = declared_add(&test->declared, job->method, marks, cell_arena(call),
				     err);

		if (r < 0)
			return r;
		r = zone_check(test->declared.jobs[i].policy.zone, err);
		if (r < 0)
			return r;
	}
	return 0;
}

/* For the program of LINKED, and for the cells of its services. */
static int programs_refresh(struct jobs *all, struct cell_call *call,
			    const struct jobs_linked *linked)
{
	int err = program_refresh(all, call, linked->program);

	for (size_t i = 0; !err && i < linked->n_jobs; i++)
		if (program_find(all, linked->jobs[i].service))
			err = program_refresh(all, call, linked->jobs[i].service);
	return err;
}

static struct attempt *unsent_find(const struct stand_in *test)
{
	struct attempt *attempt;

	list_walk(attempt, &test->attempts, struct attempt, node)
		if (!attempt->is_sent)
			return attempt;
	return NULL;
}

/* It sends a copy, because the attempt may end while the stream is full. */
static int attempt_send(struct cell_call *call, struct attempt *attempt,
			struct jobs_delivery_sink *out)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct jobs_delivery *copy =
		message_clone(&arena, &jobs_delivery_type, attempt->request);

	if (!copy)
		return no_memory(cell_error_slot(call), "an attempt");
	attempt->is_sent = true;
	return jobs_delivery_send(out, copy);
}

/* Until the test has gone. */
static int attempts_send(struct cell_call *call, struct stand_in *test,
			 struct jobs_delivery_sink *out)
{
	int err = jobs_delivery_send(out, &(struct jobs_delivery){ 0 });

	while (!err) {
		struct attempt *attempt = unsent_find(test);

		if (attempt)
			err = attempt_send(call, attempt, out);
		else
			err = cell_event_wait(call, &test->has_attempt);
	}
	return err;
}

static void attempts_abandon(struct stand_in *test)
{
	struct attempt *attempt;

	list_walk(attempt, &test->attempts, struct attempt, node) {
		list_unlink(&attempt->node);
		cell_event_set(&attempt->ended);
	}
}

int stand_in_serve(struct cell_call *call, void *self, const struct jobs_linked *in,
		   struct jobs_delivery_sink *out)
{
	struct stand_in test = { .linked = in };
	struct jobs *all = self;
	int err = caller_check(call) ?: jobs_read(call, &test);

	if (err)
		return err;
	if (stand_in_find(all, in->program))
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"another test, or another cell_open() of this one, runs the jobs "
			"of %s; run one after the other",
			in->program);
	list_init(&test.attempts);
	list_append(&all->stand_ins, &test.node);
	cell_idle_begin(call);
	err = programs_refresh(all, call, in) ?: attempts_send(call, &test, out);
	cell_idle_end(call);
	list_unlink(&test.node);
	attempts_abandon(&test);
	return programs_refresh(all, call, in) ?: err;
}
