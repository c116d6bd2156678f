#include "permit.h"

#include "../rest/plan.h"

#include <cell/internal/part.h>
#include <errno.h>

static bool kind_is_allowed(const struct graphql_request *request,
			    const struct resolver *resolver, bool is_stream)
{
	if (*resolver->field.of)
		return !is_stream;
	/* The event is the root's value. */
	if (request->has_event || resolver->field.kind > request->highest)
		return false;
	return is_stream == (resolver->field.kind == GRAPHQL_KIND_SUBSCRIPTION);
}

static bool is_of_head(const struct rest_plan *plan, uint32_t number)
{
	for (size_t i = 0; i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];

		if (b->field->number == number)
			return b->place != REST_SENT && b->place != REST_SENT_NULL;
	}
	return false;
}

/* The door appends its members. A last field that is cut short would swallow them. */
static bool leaves_head_alone(const struct rest_plan *plan, const struct graphql_call *call)
{
	const uint8_t *at = call->request, *end;
	struct part part;

	if (!plan->in.n_bindings || !call->n_request)
		return true;
	for (end = at + call->n_request; at < end;)
		if (!part_next(&at, end, &part) || is_of_head(plan, part.field))
			return false;
	return true;
}

int permit_check(struct permit *permit, const struct graphql_call *call, bool is_stream,
		 struct resolver **ret_resolver, struct cell_error *err)
{
	struct resolver *resolver;

	if (call->field >= permit->graph->n_resolvers)
		return cell_fail(err, -EPROTO, "it asked for a resolver that does not exist");
	resolver = permit->graph->resolvers[call->field];
	if (!kind_is_allowed(permit->request, resolver, is_stream))
		return cell_fail(err, -EPROTO,
				 "it asked for %s, which the request may not run",
				 resolver->route.path);
	if (!leaves_head_alone(resolver->route.plan, call))
		return cell_fail(err, -EPROTO,
				 "it asked for %s with a member that only the door may set",
				 resolver->route.path);
	permit->n_calls++;
	permit->request_bytes += call->n_request;
	if (permit->n_calls > GRAPHQL_LIMIT_CALLS ||
	    permit->request_bytes > GRAPHQL_LIMIT_TRAFFIC_BYTES)
		return cell_fail(err, -EPROTO, "it asked for more than an operation may");
	*ret_resolver = resolver;
	return 0;
}
