#include "stand_in.h"

#include "subscribe.h"

#include <cell/context.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <ops.cell.h>

/* It lives in the handler of Stream.StandIn, so nobody may keep it across a wait. */
struct stand_in {
	struct list attempts;
	struct cell_event has_attempt; /* that is not sent yet */
};

/* It lives on the stack of stand_in_deliver(). */
struct test_attempt {
	struct list node;
	struct stream_delivery delivery;
	bool is_sent;
	struct cell_event ended;
	struct cell_error result;
	enum outcome outcome;
};

/* ---- one attempt ---- */

static int delivery_fill(struct stream_delivery *delivery, const struct group *group,
			 struct cell_call *call)
{
	static uint64_t n_tokens;
	const struct cell_entries values = cell_call_values(call);

	delivery->token = ++n_tokens;
	delivery->timeout_ms = group->declared.settings->timeout_ms;
	delivery->trace = cell_call_trace(call);
	if (delivery->trace)
		delivery->n_trace = TRACE_BYTES;
	delivery->method = cell_arena_strdup(cell_arena(call), group->declared.method);
	if (!delivery->method)
		return no_memory(cell_error_slot(call), "an attempt");
	for (size_t i = 0; i < values.n; i++) {
		const struct stream_header value = {
			.name = values.items[i].name,
			.n_value = values.items[i].len,
			.value = (const uint8_t *)values.items[i].value
		};
		int r = cell_append(call, delivery->n_values, delivery->values, value);

		if (r < 0)
			return r;
	}
	return 0;
}

enum outcome stand_in_deliver(struct group *group, struct cell_call *call,
			      struct cell_bytes key, struct cell_bytes request)
{
	struct test_attempt attempt = { .delivery = { .n_input = request.len,
						      .input = request.at,
						      .n_key = key.len,
						      .key = key.at } };
	int r = delivery_fill(&attempt.delivery, group, call);

	if (r < 0)
		return OUTCOME_UNREACHED;
	list_append(&group->test->attempts, &attempt.node);
	cell_event_set(&group->test->has_attempt);
	r = cell_event_wait(cell_within_ms(call, attempt.delivery.timeout_ms),
			    &attempt.ended);
	list_unlink(&attempt.node);
	if (r == CELL_DEADLINE_EXCEEDED) {
		(void)cell_refuse(call, r, "no answer within %u ms",
				  attempt.delivery.timeout_ms);
		return OUTCOME_FAILED;
	}
	if (r < 0)
		return OUTCOME_UNREACHED;
	if (attempt.outcome != OUTCOME_DONE)
		(void)cell_refuse(call, attempt.result.code, "%s", attempt.result.text);
	return attempt.outcome;
}

static struct test_attempt *attempt_find(struct stream *self, uint64_t token)
{
	struct test_attempt *attempt;
	struct group *group;

	groups_walk(group, self) {
		if (!group->test)
			continue;
		list_walk(attempt, &group->test->attempts, struct test_attempt, node)
			if (attempt->delivery.token == token)
				return attempt;
	}
	return NULL;
}

static void attempt_end(struct test_attempt *attempt, enum outcome outcome)
{
	attempt->outcome = outcome;
	list_unlink(&attempt->node);
	cell_event_set(&attempt->ended);
}

int stand_in_report(struct cell_call *call, void *self, const struct stream_outcome *in)
{
	struct test_attempt *attempt;
	int r = rpc_check_test(call);

	if (r < 0)
		return r;
	attempt = attempt_find(self, in->token);
	if (!attempt)
		return 0;
	if (!in->status) {
		attempt_end(attempt, OUTCOME_DONE);
		return 0;
	}
	r = cell_fail(&attempt->result, cell_status_from_wire(in->status), "%.*s",
		      (int)in->n_error, (const char *)in->error);
	if (in->is_permanent)
		attempt_end(attempt, OUTCOME_BROKEN);
	else if (r == CELL_UNIMPLEMENTED)
		attempt_end(attempt, OUTCOME_UNREACHED);
	else
		attempt_end(attempt, OUTCOME_FAILED);
	return 0;
}

/* ---- its groups ---- */

static struct subscription *subscription_find(const struct subscriptions *all,
					      const char *method)
{
	for (size_t i = 0; i < all->n; i++)
		if (strcmp(all->items[i].group.method, method) == 0)
			return &all->items[i];
	return NULL;
}

/* The cell may never have run, so declare the group as its start would. */
static int group_take(struct stream *self, struct cell_call *call, struct stand_in *test,
		      struct subscription *it)
{
	const struct stream_subscription *of = it->group.settings;
	struct group *group = group_named(self, of->topic, of->group);
	int r;

	if (group) {
		it->group.cell = cell_arena_strdup(cell_arena(call), group->declared.cell);
		it->group.is_released = group->declared.is_released;
	}
	if (!it->group.cell)
		return no_memory(cell_error_slot(call), "a name");
	r = subscription_declare(self, call, it);
	if (r < 0)
		return r;
	group = group_named(self, of->topic, of->group);
	if (group->test)
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"another test, or another cell_open() of this one, runs the "
			"subscribers of %s; run one after the other",
			it->group.cell);
	group->test = test;
	broadcast_restart(group);
	group->troubles[TROUBLE_REACH].code = 0;
	return 0;
}

static int groups_take(struct stream *self, struct cell_call *call, struct stand_in *test,
		       const struct stream_linked *linked)
{
	cell_cleanup(subscriptions_deinit) struct subscriptions all = { 0 };
	const struct ops_schema_report report = { .n_file_descriptor_set = linked->n_schema,
						  .file_descriptor_set = linked->schema,
						  .n_services = linked->n_services,
						  .services = linked->services };
	int r = subscriptions_read(&all, call, "", &report);

	for (size_t i = 0; r == 0 && i < linked->n_subscribers; i++) {
		const struct stream_linked_subscriber *wanted = &linked->subscribers[i];
		struct subscription *it = subscription_find(&all, wanted->method);

		if (!it)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "the schema has no subscriber '%.128s'",
					   wanted->method);
		it->group.cell = wanted->service;
		r = group_take(self, call, test, it);
	}
	return r;
}

static void groups_return(struct stream *self, struct stand_in *test)
{
	struct test_attempt *attempt;
	struct group *group;

	groups_walk(group, self)
		if (group->test == test) {
			group->test = NULL;
			broadcast_restart(group);
		}
	list_walk(attempt, &test->attempts, struct test_attempt, node) {
		(void)cell_fail(&attempt->result, CELL_UNAVAILABLE, "the test has ended");
		attempt_end(attempt, OUTCOME_UNREACHED);
	}
}

/* ---- the stream ---- */

static struct test_attempt *unsent_find(const struct stand_in *test)
{
	struct test_attempt *attempt;

	list_walk(attempt, &test->attempts, struct test_attempt, node)
		if (!attempt->is_sent)
			return attempt;
	return NULL;
}

/* It sends a copy, because the attempt may end while the stream is full. */
static int attempt_send(struct cell_call *call, struct test_attempt *attempt,
			struct stream_delivery_sink *out)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct stream_delivery *copy =
		message_clone(&arena, &stream_delivery_type, &attempt->delivery);

	if (!copy)
		return no_memory(cell_error_slot(call), "an attempt");
	attempt->is_sent = true;
	return stream_delivery_send(out, copy);
}

/* Until the test has gone. */
static int attempts_send(struct cell_call *call, struct stand_in *test,
			 struct stream_delivery_sink *out)
{
	int r = stream_delivery_send(out, &(struct stream_delivery){ 0 });

	while (r == 0) {
		struct test_attempt *attempt = unsent_find(test);

		if (attempt)
			r = attempt_send(call, attempt, out);
		else
			r = cell_event_wait(call, &test->has_attempt);
	}
	return r;
}

int stand_in_serve(struct cell_call *call, void *self, const struct stream_linked *in,
		   struct stream_delivery_sink *out)
{
	struct stand_in test = { 0 };
	int r = rpc_check_test(call);

	if (r < 0)
		return r;
	list_init(&test.attempts);
	cell_idle_begin(call);
	r = groups_take(self, call, &test, in) ?: attempts_send(call, &test, out);
	cell_idle_end(call);
	groups_return(self, &test);
	return r;
}
