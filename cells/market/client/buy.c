/* Passes purchases to the cell market, which chooses the sellers. */
#include "market.h"

#include "market.cell.h"
#include "schema.h"

#include <cell/auth.h>
#include <cell/extend.h>
#include <cell/facts.h>
#include <cell/origin.h>
#include <cell/personal_message.h>
#include <string.h>

/* A call without a deadline has the time to find sellers, and to wait for so many. */
#define SEARCH_MS  30000
#define N_TIMEOUTS 4

static struct market_policy policy_export(struct cell_call *call,
					  const struct cell_market_policy *policy)
{
	return (struct market_policy){ .program = cell_program_name(call),
				       .name = policy->name,
				       .budget = policy->budget,
				       .max_price = policy->max_price,
				       .latency_ms = policy->latency_ms,
				       .timeout_ms = policy->timeout_ms,
				       .capability = policy->capability };
}

/* The user's ticket and the values of the context stay in this program. */
static struct cell_call *to_market(struct cell_call *call, uint64_t timeout_ms)
{
	call = cell_without_user(cell_to_default(call));
	call = cell_with_values(call, (struct cell_entries){ 0 });
	if (cell_call_left_ns(call) == UINT64_MAX)
		return cell_within_ms(call, SEARCH_MS + N_TIMEOUTS * timeout_ms);
	return call;
}

static int transaction_check(struct cell_call *call)
{
	if (!cell_txn_depth(call))
		return 0;
	return cell_refuse_as(
		call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
		"a transaction cannot roll a purchase back; buy outside of db::atomic");
}

static const struct cell_market_client *client_of(const struct cell_hook *hook)
{
	return cell_container_of(hook, const struct cell_market_client, hook);
}

bool cell_market_wants(const struct cell_hook *hook, struct cell_call *,
		       const struct cell_outgoing *outgoing)
{
	const struct cell_market_client *client = client_of(hook);

	if (client->method)
		return client->method == outgoing->method;
	return !(outgoing->method->flags & CELL_METHOD_SHIPPED) &&
	       strcmp(outgoing->cell, client->policy.name) == 0;
}

static bool clients_are_equal(const struct cell_market_client *a,
			      const struct cell_market_client *b)
{
	return a->agree == b->agree && a->policy.budget == b->policy.budget &&
	       a->policy.max_price == b->policy.max_price &&
	       a->policy.latency_ms == b->policy.latency_ms &&
	       a->policy.timeout_ms == b->policy.timeout_ms &&
	       strcmp(a->policy.capability ?: "", b->policy.capability ?: "") == 0;
}

/* Each source that includes the attribute has a hook, and only the first one runs. */
static int client_check(const struct cell_market_client *client, struct cell_call *call,
			const struct cell_outgoing *outgoing)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at < __stop_cell_linked; at++) {
		const struct cell_hook *other;

		if ((*at)->kind != CELL_LINKED_HOOK)
			continue;
		other = cell_container_of(*at, const struct cell_hook, linked);
		if (other->wants == cell_market_wants &&
		    cell_market_wants(other, call, outgoing) &&
		    !clients_are_equal(client, client_of(other)))
			return cell_refuse_as(
				call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				"two market::buy for %s differ; keep one, in a header",
				client->policy.name);
	}
	return 0;
}

/* The compiler does not see the marks of a message that comes from a .proto file. */
static int outgoing_check(struct cell_call *call, const struct cell_outgoing *outgoing)
{
	const struct cell_method *method = outgoing->method;
	const struct cell_personal_plan *plan;
	int err;

	if (outgoing->kind != CELL_OUTGOING_CALL)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_UNIMPLEMENTED,
				      "%s: streams, payloads and posts cannot be bought",
				      method->name);
	err = transaction_check(call) ?: cell_personal_plan(call, method->in, &plan);
	if (err)
		return err;
	if (cell_personal_plan_digest(plan))
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "%s has personal data, which a seller would see",
				      method->in->name);
	return 0;
}

/* OUT is written only on success. */
static int reply_decode(struct cell_call *call, const struct cell_message_type *type,
			const struct market_buy_reply *reply, void *out)
{
	void *decoded = cell_arena_alloc(cell_arena(call), type->size + 1);
	struct cell_error why;

	if (!decoded)
		return cell_refuse(call, -ENOMEM, "no memory for a reply");
	if (type->decode(decoded, reply->output, reply->n_output, CELL_DECODE_BYTES_STAY,
			 cell_arena(call), &why) < 0)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_DATA_LOSS,
				      "the seller's reply is not a %s: %s", type->name,
				      why.text);
	memcpy(out, decoded, type->size);
	return 0;
}

static int request_fill(struct market_buy_request *request, struct cell_call *call,
			const struct cell_outgoing *outgoing, struct cell_arena *arena)
{
	const struct cell_method *method = outgoing->method;
	const size_t bound = method->in->bound(outgoing->in);
	struct cell_bytes schema;
	uint8_t *input;

	if (bound == SIZE_MAX)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_INVALID_ARGUMENT,
				      "the %s cannot be encoded", method->in->name);
	input = cell_arena_alloc(arena, bound + 1);
	if (!input || !cell_market_schema(method, arena, &schema))
		return cell_refuse(call, -ENOMEM, "no memory for a request");
	request->method = method->full_name;
	request->input = input;
	request->n_input = (size_t)(method->in->encode(outgoing->in, input) - input);
	request->schema = schema.at;
	request->n_schema = schema.len;
	request->input_type = method->in->name;
	request->output_type = method->out->name;
	return 0;
}

int cell_market_around(const struct cell_hook *hook, struct cell_call *call,
		       struct cell_outgoing *outgoing)
{
	const struct cell_market_client *client = client_of(hook);
	const struct market_policy policy = policy_export(call, &client->policy);
	struct market_buy_request request = { .policy = &policy, .agree = client->agree };
	struct market_buy_reply reply;
	struct cell_arena arena;
	int err = client_check(client, call, outgoing) ?: outgoing_check(call, outgoing);

	if (err)
		return err;
	/* In the call's arena, a long list would keep a copy of each input. */
	cell_arena_init(&arena, 0);
	err = request_fill(&request, call, outgoing, &arena);
	if (!err) {
		outgoing->may_have_arrived = true;
		err = market_buy(to_market(call, policy.timeout_ms), &request, &reply);
	}
	cell_arena_deinit(&arena);
	return err ?: reply_decode(call, outgoing->method->out, &reply, outgoing->out);
}

int cell_market_put(struct cell_call *call, const struct cell_market_policy *policy,
		    const void *bytes, size_t len, uint64_t seconds, const char **ret_lease)
{
	const struct market_policy exported = policy_export(call, policy);
	const struct market_store_request request = {
		.policy = &exported, .n_data = len, .data = bytes, .seconds = seconds
	};
	struct market_lease_text reply;
	const int err = transaction_check(call)
				?: market_store(to_market(call, policy->timeout_ms), &request,
						&reply);

	if (!err)
		*ret_lease = reply.lease;
	return err;
}

int cell_market_get(struct cell_call *call, const char *lease, struct cell_bytes *ret_bytes)
{
	const struct market_lease_text request = { .lease = lease };
	struct market_data reply;
	const int err = market_load(to_market(call, SEARCH_MS), &request, &reply);

	if (!err)
		*ret_bytes = (struct cell_bytes){ .at = reply.data, .len = reply.n_data };
	return err;
}
