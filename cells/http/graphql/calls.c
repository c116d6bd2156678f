#include "calls.h"

#include "../door.h"
#include "../grpc/metadata.h"
#include "../rest/problem.h"
#include "../rest/reply.h"
#include "../rest/request.h"
#include "../route/dispatch.h"
#include "../route/failure.h"
#include "graphql.h"

#include <cell/cell.h>
#include <cell/hook.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <strings.h>

/* Calls of one level that are under way at a time. */
#define CALLS_AT_ONCE 16

/* Small operations always run, since the server bounds their number. */
bool calls_charge(struct calls *calls, size_t bytes)
{
	calls->door->executor.held_bytes -= calls->charged_bytes;
	calls->charged_bytes = calls->request_bytes + bytes;
	calls->door->executor.held_bytes += calls->charged_bytes;
	return calls->charged_bytes <= GRAPHQL_LIMIT_SMALL_BYTES ||
	       calls->door->executor.held_bytes <= GRAPHQL_LIMIT_HELD_BYTES;
}

void calls_deinit(struct calls *calls)
{
	calls->door->executor.held_bytes -= calls->charged_bytes;
}

/* ---- one call ---- */

/* Append the members that come from HEAD: headers, cookies and the client's address. */
static int head_append(struct resolving *it, const struct exchange *head)
{
	const struct rest_plan *plan = it->visitor.route->plan;
	struct cell_arena *arena = cell_arena(it->call);
	struct json_encoder e = { .err = cell_error_slot(it->call),
				  .style = plan->style,
				  .arena = arena };
	int r = request_add_head(&e, plan, head);
	uint8_t *whole = array_copy(arena, it->request.at, it->request.len, e.len, 1);

	if (whole && e.len) {
		memcpy(whole + it->request.len, e.bytes, e.len);
		it->request =
			(struct cell_bytes){ .at = whole, .len = it->request.len + e.len };
	}
	free(e.bytes);
	if (e.n_faults) {
		const struct problem problem = { .faults = e.faults, .n_faults = e.n_faults };

		it->visitor.why = problem_message(&problem, arena);
		it->visitor.code = CELL_INVALID_ARGUMENT;
		return CELL_INVALID_ARGUMENT;
	}
	return whole ? r : no_memory(e.err, "a request");
}

/* Each mutation of a request gets its own key, or the second would count as a repeat. */
static int key_add(struct resolving *it, struct calls *calls)
{
	const char *key = exchange_header(calls->exchange, "idempotency-key");

	if (!key || !*key || calls->exchange->wants_websocket)
		return 0;
	key = cell_arena_printf(cell_arena(it->call), "%s/%u", key, ++calls->n_mutations);
	if (!key)
		return no_memory(cell_error_slot(it->call), "a key");
	it->call = route_with_key(it->call, key);
	return 0;
}

int resolving_begin(struct resolving *it, struct calls *calls, struct cell_call *call,
		    const struct resolver_call *wanted)
{
	struct resolver *resolver = wanted->resolver;
	const struct route *route = &resolver->route;
	struct exchange head = *calls->head;
	int r;

	*it = (struct resolving){ .visitor = { .passes = &calls->door->passes,
					       .exchange = calls->exchange,
					       .route = route,
					       .metadata = &it->metadata,
					       .protocol = GRAPHQL_PROTOCOL },
				  .call = call,
				  .request = wanted->request };
	calls->has_secrets |= route->plan->has_secrets;
	calls->is_personal |= route->plan->is_personal;
	calls->has_mutated |= route->resolver_mark == MARK_MUTATION;
	head.query = "";
	r = visitor_admit_head(&it->visitor, call, &head);
	if (r == 0 && route->plan->in.n_bindings)
		r = head_append(it, &head);
	if (r == 0 && route->resolver_mark == MARK_MUTATION)
		r = key_add(it, calls);
	if (r == 0 && (resolver->is_partial || wanted->needs_version))
		r = follow_pin(calls->door, it->call, route, &resolver->pin, &it->call);
	return r;
}

struct refusal resolving_failure(struct resolving *it, int r)
{
	struct cell_arena *arena = cell_arena(it->call);
	struct rest_plan plan = *it->visitor.route->plan;
	struct problem problem = { 0 };
	struct refusal failure;

	if (it->visitor.code)
		return (struct refusal){ .status = it->visitor.code,
					 .message = it->visitor.why };
	/* The service's style is for REST. Here bad fields always look the same. */
	plan.style.flags = 0;
	plan.errors = "\"$fields\"";
	failure_explain(&problem, it->call, &plan, r);
	failure = (struct refusal){ .status = problem.code,
				    .message = problem_message(&problem, arena) };
	if (problem.n_faults)
		failure.extensions =
			cell_arena_printf(arena, "\"fields\":%s",
					  problem_text(&problem, &plan, arena) ?: "{}");
	return failure;
}

void resolving_count(const struct resolving *it, uint64_t began_ns, int status)
{
	route_count(it->call, it->visitor.route, began_ns,
		    status ? ending_status(status) : 200);
}

/* Many resolvers share one response, so of their headers only the cookies pass. */
static int cookies_set(struct resolving *it, struct cell_bytes reply)
{
	const struct rest_plan *plan = it->visitor.route->plan;
	struct exchange *exchange = it->visitor.exchange;
	struct cell_error *err = cell_error_slot(it->call);
	struct cell_arena *arena = cell_arena(it->call);
	struct reply_head head;
	int r;

	if (exchange->wants_websocket || (!plan->out.n_bindings && !it->metadata.headers.n))
		return 0;
	r = reply_head_make(&head, plan, strcmp(exchange->scheme, "https") == 0, reply, arena,
			    err);
	if (r == 0)
		r = reply_head_add(&head, it->metadata.headers, false, arena, err);
	for (size_t i = 0; r == 0 && i < head.n_headers; i++)
		if (strcasecmp(head.headers[i].name, "set-cookie") == 0)
			r = exchange_set_header(it->call, exchange, "set-cookie",
						head.headers[i].value);
	return r < 0 ? -EPROTO : 0;
}

static void resolve(struct calls *calls, struct cell_call *call, struct resolver_call *wanted)
{
	const uint64_t began_ns = figures_now();
	struct cell_bytes reply;
	struct resolving it;
	int r = resolving_begin(&it, calls, call, wanted);

	if (r == 0)
		r = visitor_invoke(&it.visitor, it.call, it.request, &reply);
	if (r == 0)
		r = cookies_set(&it, reply);
	if (r == 0)
		wanted->reply = reply;
	else
		wanted->failure = resolving_failure(&it, r);
	resolving_count(&it, began_ns, wanted->failure.status);
	visitor_deinit(&it.visitor);
}

/* ---- levels ---- */

struct level {
	struct calls *calls;
	struct resolver_call *wanted;
	size_t n, n_taken;
	size_t held_bytes; /* in the arenas of all tasks */
};

/* Take calls from the level until none is left. Several tasks do so at once. */
static int level_work(struct cell_call *call, void *userdata)
{
	struct level *level = userdata;

	while (level->n_taken < level->n) {
		struct resolver_call *wanted = &level->wanted[level->n_taken++];

		if (level->calls->reply_bytes > GRAPHQL_LIMIT_TRAFFIC_BYTES)
			wanted->failure.status = CELL_RESOURCE_EXHAUSTED;
		else if (!calls_charge(level->calls, level->held_bytes))
			wanted->failure.status = CELL_UNAVAILABLE;
		else if (cell_call_is_cancelled(call))
			wanted->failure.status = CELL_DEADLINE_EXCEEDED;
		else
			resolve(level->calls, call, wanted);
		level->calls->reply_bytes += wanted->reply.len;
		level->held_bytes += wanted->reply.len;
	}
	return 0;
}

/* CALL works, too. So the level gets done even if no branch can start. */
void calls_make(struct calls *calls, struct cell_call *call, struct resolver_call *wanted,
		size_t n)
{
	struct level level = { .calls = calls,
			       .wanted = wanted,
			       .n = n,
			       .held_bytes = cell_arena(call)->held_bytes };
	struct cell_branch *branches[CALLS_AT_ONCE];
	size_t n_branches = 0;

	while (n_branches + 1 < CALLS_AT_ONCE && n_branches + 1 < n &&
	       (branches[n_branches] = cell_branch_start(call, level_work, &level)))
		n_branches++;
	(void)level_work(call, &level);
	for (size_t i = 0; i < n_branches; i++)
		(void)cell_branch_join(call, branches[i]);
}
