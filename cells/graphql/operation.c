/* One operation or event, from the door's request to its result. The door makes the calls. */
#include "server.h"

#include <assert.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/json/parts.h>
#include <cell/internal/memory.h>

static_assert(GQL_CALLS_MAX == GRAPHQL_LIMIT_CALLS &&
		      GQL_TRAFFIC_MAX_BYTES == GRAPHQL_LIMIT_TRAFFIC_BYTES,
	      "the door cuts off a run that passes its limits");
static_assert((int)GQL_MUTATION == GRAPHQL_KIND_MUTATION &&
		      (int)GQL_SUBSCRIPTION == GRAPHQL_KIND_SUBSCRIPTION,
	      "kinds cross the wire as they are");

struct operation {
	struct gql_server *server;
	struct cell_call *call;
	struct graphql_input_source *in;
	struct graphql_output_sink *out;
	struct gql_request *request;
	size_t charged_bytes;
};

/* Note that OP holds its arena and BYTES more. False if it is large, and all hold too much.
 */
static bool charge(struct operation *op, size_t bytes)
{
	op->server->held_bytes -= op->charged_bytes;
	op->charged_bytes = cell_arena(op->call)->held_bytes + bytes;
	op->server->held_bytes += op->charged_bytes;
	return op->charged_bytes <= GRAPHQL_LIMIT_SMALL_BYTES ||
	       op->server->held_bytes <= GRAPHQL_LIMIT_HELD_BYTES;
}

static int memory_refuse(struct operation *op)
{
	return cell_refuse(op->call, CELL_RESOURCE_EXHAUSTED, "no memory for an operation");
}

/* ---- calls ---- */

static struct graphql_call call_of(const struct gql_call *wanted)
{
	return (struct graphql_call){ .field = wanted->resolver->number,
				      .request = wanted->request.at,
				      .n_request = wanted->request.len,
				      .needs_version = wanted->needs_version };
}

static const char *text_keep(struct operation *op, const uint8_t *bytes, size_t len)
{
	return cell_arena_strndup(cell_arena(op->call), len ? (const char *)bytes : "", len);
}

/* Wait for the outcome of WANTED, and copy it there. */
static int outcome_take(struct operation *op, struct gql_call *wanted)
{
	const struct graphql_input *input = graphql_input_recv(op->in);
	const struct graphql_outcome *outcome = input ? input->outcome : NULL;

	if (!outcome)
		return cell_refuse(op->call, CELL_CANCELLED, "the door has sent no outcome");
	if (outcome->status) {
		wanted->failure.status = cell_status_from_wire(outcome->status);
		wanted->failure.extensions =
			text_keep(op, outcome->extensions, outcome->n_extensions);
		if (outcome->has_message)
			wanted->failure.message =
				text_keep(op, outcome->message, outcome->n_message);
		return 0;
	}
	wanted->reply.at = arena_copy(cell_arena(op->call), outcome->reply, outcome->n_reply);
	wanted->reply.len = outcome->n_reply;
	return wanted->reply.at ? 0 : memory_refuse(op);
}

static int level_run(struct operation *op, struct gql_call *wanted, size_t n)
{
	int r = 0;

	if (!charge(op, 0)) {
		for (size_t i = 0; i < n; i++)
			wanted[i].failure.status = CELL_UNAVAILABLE;
		return 0;
	}
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct graphql_call call = call_of(&wanted[i]);

		call.is_last = i + 1 == n;
		r = graphql_output_send(op->out, &(struct graphql_output){ .call = &call });
	}
	for (size_t i = 0; r == 0 && i < n; i++)
		r = outcome_take(op, &wanted[i]);
	return r;
}

/* ---- results ---- */

static int result_send(struct operation *op, struct graphql_result result)
{
	int r = graphql_output_send(op->out, &(struct graphql_output){ .result = &result });

	/* Until the door has read a large one, the connection has a copy of it. */
	if (r == 0 && result.n_json > GRAPHQL_LIMIT_SMALL_BYTES)
		(void)graphql_input_recv(op->in);
	return r;
}

static int errors_send(struct operation *op, const struct gql_errors *errors, int status)
{
	const char *json = status == -ENOMEM ? NULL : gql_errors_json(errors, status);

	if (!json)
		return memory_refuse(op);
	return result_send(op, (struct graphql_result){ .ending = GRAPHQL_ENDING_INVALID,
							.json = (const uint8_t *)json,
							.n_json = strlen(json) });
}

static int subscription_send(struct operation *op, const struct gql_call *wanted)
{
	struct graphql_call call = call_of(wanted);

	return result_send(op, (struct graphql_result){ .ending = GRAPHQL_ENDING_SUBSCRIBE,
							.subscription = &call });
}

static int response_send(struct operation *op, struct gql_run *run)
{
	const char *fault = gql_run_fault(run) ?: "";
	struct cell_bytes json;

	if (gql_run_response(run, &json) < 0 || !charge(op, json.len))
		return memory_refuse(op);
	return result_send(op, (struct graphql_result){ .json = json.at,
							.n_json = json.len,
							.fault = (const uint8_t *)fault,
							.n_fault = strlen(fault) });
}

/* ---- the operation ---- */

static int execute(struct operation *op, bool has_event)
{
	struct gql_run *run = gql_run_new(op->request, cell_arena(op->call));
	struct gql_call *wanted;
	size_t n;
	int r = 0;

	if (!run)
		return memory_refuse(op);
	if (gql_request_kind(op->request) == GQL_SUBSCRIPTION && gql_run_next(run, &wanted)) {
		if (!has_event)
			return subscription_send(op, wanted);
		r = outcome_take(op, wanted);
	}
	while (r == 0 && (n = gql_run_next(run, &wanted)))
		r = level_run(op, wanted, n);
	return r ?: response_send(op, run);
}

/* The door has run json_parse() already. A second run could take a number for a rounded one.
 */
static json_t *variables_parse(const struct graphql_request *in)
{
	const char *text = (const char *)in->variables;

	return json_parse_simple(text, in->n_variables)
		       ?: json_loadb(text, in->n_variables, JSON_ALLOW_NUL, NULL);
}

/* Returns as gql_request_new(). */
static int prepare(struct operation *op, const struct gql_graph *graph,
		   const struct graphql_request *in, struct gql_errors *errors)
{
	json_auto_t *variables = in->n_variables ? variables_parse(in) : NULL;
	const struct gql_params params = {
		.query = in->n_query ? (const char *)in->query : "",
		.query_len = in->n_query,
		.operation_name = *in->operation_name ? in->operation_name : NULL,
		.variables = variables,
	};

	if (in->n_variables && !variables)
		return -ENOMEM;
	return gql_request_new(&op->request, graph->cache, &params, errors);
}

static int answer(struct operation *op, const struct gql_graph *graph,
		  const struct graphql_request *in)
{
	struct gql_errors errors = { .arena = cell_arena(op->call) };
	enum graphql_kind kind;
	int r = prepare(op, graph, in, &errors);

	if (r < 0)
		return errors_send(op, &errors, r);
	kind = (enum graphql_kind)gql_request_kind(op->request);
	if (kind > in->highest)
		return result_send(op, (struct graphql_result){
					       .ending = GRAPHQL_ENDING_WRONG_KIND,
					       .kind = kind });
	return execute(op, in->has_event);
}

int gql_operation_serve(struct gql_server *server, struct cell_call *call,
			struct graphql_input_source *in, struct graphql_output_sink *out)
{
	struct operation op = { .server = server, .call = call, .in = in, .out = out };
	const struct graphql_input *first = graphql_input_recv(in);
	const struct graphql_request *request = first ? first->request : NULL;
	struct gql_graph *graph;
	int r;

	if (!request)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the request must come first");
	graph = gql_graphs_find(&server->graphs,
				(struct cell_bytes){ .at = request->graph,
						     .len = request->n_graph });
	if (!graph)
		return cell_refuse(call, CELL_NOT_FOUND, "the schema is not loaded");
	graph->n_refs++;
	r = answer(&op, graph, request);
	gql_request_free(op.request);
	gql_graph_unref(graph);
	server->held_bytes -= op.charged_bytes;
	return r;
}
