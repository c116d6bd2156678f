#include "run.h"

#include "../door.h"
#include "permit.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* When the calls have run out of time, the response must still be written. */
#define RESPONSE_MS 5000
/* An outcome with a longer reply would not fit into a message. */
#define REPLY_MAX_BYTES (CELL_MESSAGE_MAX_BYTES - 64)
/* Enough for an instance that has just ended, and for loads that went to other instances. */
#define ATTEMPTS_MAX 12

struct run {
	struct calls *calls;
	struct cell_call *call;    /* for the stream */
	struct cell_call *limited; /* for the resolvers */
	struct cell_stream *stream;
	const struct cell_bytes *event;
	struct permit permit;
	struct resolver_call *level;
	size_t n_level;
	bool was_sent, has_result, is_refused;
	struct run_result result;
};

/* ---- to the cell ---- */

static struct graphql_outcome outcome_of(struct cell_bytes reply, struct refusal failure)
{
	if (reply.len > REPLY_MAX_BYTES)
		failure.status = CELL_RESOURCE_EXHAUSTED;
	if (!failure.status)
		return (struct graphql_outcome){ .reply = reply.at, .n_reply = reply.len };
	return (struct graphql_outcome){
		.status = cell_status_to_wire(failure.status),
		.has_message = failure.message,
		.message = (const uint8_t *)failure.message,
		.n_message = strlen(failure.message ?: ""),
		.extensions = (const uint8_t *)failure.extensions,
		.n_extensions = strlen(failure.extensions ?: ""),
	};
}

static int outcome_send(struct run *run, struct cell_bytes reply, struct refusal failure)
{
	struct graphql_outcome outcome = outcome_of(reply, failure);

	return cell_stream_send(run->stream, &(struct graphql_input){ .outcome = &outcome });
}

static int request_send(struct run *run)
{
	struct graphql_request request = *run->permit.request;
	int r;

	request.graph = run->calls->graph->id;
	request.n_graph = sizeof run->calls->graph->id;
	r = cell_stream_send(run->stream, &(struct graphql_input){ .request = &request });
	run->was_sent = r == 0;
	if (r == 0 && run->event)
		r = outcome_send(run, *run->event, (struct refusal){ 0 });
	return r;
}

static int level_finish(struct run *run)
{
	int r = 0;

	calls_make(run->calls, run->limited, run->level, run->n_level);
	for (size_t i = 0; r == 0 && i < run->n_level; i++)
		r = outcome_send(run, run->level[i].reply, run->level[i].failure);
	run->level = NULL;
	run->n_level = 0;
	return r;
}

/* ---- from the cell ---- */

/* Returns -EPROTO. The call's error says what the cell has done. */
static int refuse(struct run *run)
{
	struct cell_error *err = cell_error_slot(run->call);

	run->is_refused = true;
	(void)cell_wrap(err, -EPROTO, "the cell graphql is faulty");
	executor_report(&run->calls->door->executor, "executor_refused", err->text,
			"report this, and run `cell retire graphql`");
	return -EPROTO;
}

static int call_read(struct run *run, const struct graphql_call *in, bool is_stream,
		     struct resolver_call *ret_call)
{
	struct cell_error *err = cell_error_slot(run->call);
	struct resolver_call call = { .needs_version = in->needs_version };

	if (permit_check(&run->permit, in, is_stream, &call.resolver, err) < 0)
		return refuse(run);
	call.request.at = arena_copy(cell_arena(run->call), in->request, in->n_request);
	call.request.len = in->n_request;
	if (!call.request.at)
		return no_memory(err, "a request");
	*ret_call = call;
	return 0;
}

static int on_call(struct run *run, const struct graphql_call *in)
{
	struct resolver_call *call =
		array_push(cell_arena(run->call), run->level, run->n_level);
	int r;

	if (!call)
		return no_memory(cell_error_slot(run->call), "a call");
	r = call_read(run, in, false, call);
	if (r < 0 || !in->is_last)
		return r;
	return level_finish(run);
}

/* Only a response may follow calls or an event. */
static bool ending_fits(const struct run *run, const struct graphql_result *in)
{
	if (in->ending == GRAPHQL_ENDING_RESPONSE)
		return true;
	if (run->permit.n_calls || run->event)
		return false;
	if (in->ending == GRAPHQL_ENDING_WRONG_KIND)
		return run->permit.request->highest < GRAPHQL_KIND_SUBSCRIPTION;
	if (in->ending == GRAPHQL_ENDING_SUBSCRIBE)
		return in->subscription;
	return in->ending == GRAPHQL_ENDING_INVALID;
}

/* The resolver's cell has seen a call that went well, so only we can tell. */
static void fault_report(struct run *run, const struct graphql_result *in)
{
	struct cell_error fault;

	(void)cell_fail(&fault, CELL_INTERNAL, "%.*s", (int)in->n_fault,
			(const char *)in->fault);
	executor_report(&run->calls->door->executor, "reply_refused", fault.text,
			"it must return one item for each parent");
}

static int on_result(struct run *run, const struct graphql_result *in)
{
	struct cell_arena *arena = cell_arena(run->call);
	struct run_result *result = &run->result;

	if (!in || !ending_fits(run, in)) {
		(void)cell_refuse(run->call, -EPROTO, "it sent a result that does not fit");
		return refuse(run);
	}
	if (in->n_fault)
		fault_report(run, in);
	run->has_result = true;
	*result = (struct run_result){ .ending = in->ending, .kind = in->kind };
	if (in->ending == GRAPHQL_ENDING_SUBSCRIBE)
		return call_read(run, in->subscription, true, &result->subscription);
	/* We make a copy. Sending makes another, and may wait for the client. */
	if (in->ending == GRAPHQL_ENDING_RESPONSE &&
	    !calls_charge(run->calls, arena->held_bytes + 2 * in->n_json))
		return -ENOMEM;
	result->json.at =
		(const uint8_t *)cell_arena_strndup(arena,
						    in->n_json ? (const char *)in->json : "",
						    in->n_json);
	result->json.len = in->n_json;
	return result->json.at ? 0 : -ENOMEM;
}

/* ---- the stream ---- */

static int converse(struct run *run)
{
	const struct graphql_output *output;
	int r = request_send(run);

	while (r == 0 && !run->has_result && (output = cell_stream_recv(run->stream))) {
		if (output->call)
			r = on_call(run, output->call);
		else
			r = on_result(run, output->result);
	}
	/* The cell waits for this, and would count a cancellation as an error. */
	if (r == 0 && run->result.json.len > GRAPHQL_LIMIT_SMALL_BYTES &&
	    cell_stream_close_send(run->stream) == 0)
		(void)cell_stream_recv(run->stream);
	return r;
}

static int attempt(struct run *run, struct executor_lane *lane)
{
	int r, end;

	run->stream = executor_open(run->call, lane, EXECUTOR_EXECUTE);
	r = converse(run);
	end = cell_stream_end(run->stream, NULL);
	if (run->has_result || run->is_refused || r == -ENOMEM)
		return r;
	if (end < 0 || r < 0)
		return end ?: r;
	return cell_refuse(run->call, CELL_INTERNAL, "the cell graphql has sent no result");
}

/* Once the cell has asked for a call, nothing is repeated. */
static int run_on(struct cell_call *call, struct executor_lane *lane, void *userdata)
{
	struct run *run = userdata;
	struct graph *graph = run->calls->graph;
	bool was_lost = false;
	int r = 0;

	for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
		const uint64_t n_loads = graph->n_loads;

		r = attempt(run, lane);
		if (r == 0 || r == -ENOMEM || r == CELL_RESOURCE_EXHAUSTED)
			return r;
		if (run->permit.n_calls)
			return CELL_UNAVAILABLE;
		if (r == CELL_UNAVAILABLE && run->was_sent && !was_lost) {
			was_lost = true;
			continue;
		}
		if (r != CELL_NOT_FOUND || !run->was_sent)
			return r;
		r = executor_reload(run->calls->door, call, lane, graph, n_loads);
		if (r < 0)
			return r;
	}
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the cell graphql does not keep the schema");
}

int run_request(struct calls *calls, struct cell_call *call,
		const struct graphql_request *request, const struct cell_bytes *event,
		struct run_result *ret_result)
{
	struct run run = { .calls = calls,
			   .call = cell_within_ms(call, CELL_CALL_TIMEOUT_MS + RESPONSE_MS),
			   .limited = cell_within_ms(call, CELL_CALL_TIMEOUT_MS),
			   .event = event,
			   .permit = { .graph = calls->graph, .request = request } };
	int r;

	calls->reply_bytes = 0;
	r = executor_use(&calls->door->executor, call, run_on, &run);
	if (r < 0 && cell_call_is_cancelled(call))
		return CELL_CANCELLED;
	if (r == -ENOMEM || r == CELL_RESOURCE_EXHAUSTED)
		return -ENOMEM;
	if (r < 0)
		return CELL_UNAVAILABLE;
	*ret_result = run.result;
	return 0;
}
