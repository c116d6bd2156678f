/* The calls of one level: from parents to requests, and from replies to results. */
#include "input.h"
#include "run.h"

#include <cell/internal/array.h>
#include <errno.h>

static const struct gql_failure no_version = {
	.status = CELL_FAILED_PRECONDITION,
	.message = "no single version of the resolver has all these arguments and fields"
};

/* Fail all results of QUEUE, and of the others in its batch. */
static void batch_fail(struct gql_run *run, struct gql_queue *queue,
		       struct gql_failure failure)
{
	const struct gql_failure *copy = arena_copy(run->arena, &failure, sizeof failure);

	if (!copy)
		gql_run_abort(run);
	queue->has_own_calls = false;
	for (; queue; queue = queue->next_in_batch)
		for (size_t i = 0; i < queue->n_results; i++)
			queue->results[i].failure = copy;
}

/* ---- requests ---- */

/* A copy of E's message. */
static struct cell_bytes message_keep(struct gql_run *run, const struct json_encoder *e)
{
	const uint8_t *copy = arena_copy(run->arena, e->bytes, e->len);

	if (!copy)
		gql_run_abort(run);
	return (struct cell_bytes){ .at = copy, .len = e->len };
}

/* False if QUEUE needs no call. */
static bool arguments_encode(struct gql_run *run, struct gql_queue *queue,
			     struct json_encoder *e)
{
	int r;

	e->len = 0;
	r = gql_arguments_put(e, queue->node, run->request->variables,
			      &run->traffic_left_bytes);
	if (r == 0)
		queue->arguments = message_keep(run, e);
	else if (r == -EMSGSIZE)
		(void)gql_run_charge(run, SIZE_MAX);
	else if (r == -ENOMEM)
		gql_run_abort(run);
	else
		batch_fail(run, queue,
			   (struct gql_failure){
				   .status = r,
				   .message = cell_arena_strdup(run->arena, e->err->text) });
	return r == 0 && !run->abort_reason;
}

/* Join an earlier batch of this level with the same resolver and arguments, if there is one.
 */
static bool batch_join(struct gql_run *run, struct gql_queue *queue)
{
	if (!queue->node->field->binding->batch)
		return false;
	for (struct gql_queue *other = run->level; other != queue;
	     other = other->next_in_level) {
		if (!other->has_own_calls || other->node->field != queue->node->field ||
		    other->arguments.len != queue->arguments.len ||
		    memcmp(other->arguments.at, queue->arguments.at, queue->arguments.len) !=
			    0)
			continue;
		queue->next_in_batch = other->next_in_batch;
		other->next_in_batch = queue;
		return true;
	}
	return false;
}

/* The next functions return as gql_parent_put(). Past a limit they end the run, and fail. */

static int parent_put(struct gql_run *run, const struct gql_queue *queue, size_t i,
		      struct json_encoder *e)
{
	const struct gql_node *node = queue->node;

	if (!node->conversion)
		return 0;
	if (e->len > run->traffic_left_bytes && !gql_run_charge(run, e->len))
		return -EMSGSIZE;
	return gql_parent_put(e, node->conversion, node->field->binding->parent_field,
			      queue->results[i].value);
}

/* E has the parents. */
static int call_add(struct gql_run *run, const struct gql_queue *queue,
		    struct json_encoder *e)
{
	struct gql_call *call = array_push(run->arena, run->calls, run->n_calls);

	if (!call || gql_encoded_put(e, queue->arguments.at, queue->arguments.len) < 0)
		return -ENOMEM;
	if (!run->calls_left)
		gql_run_exceed(run, GQL_CALLS_MAX, "calls");
	if (run->abort_reason || !gql_run_charge(run, e->len))
		return -EMSGSIZE;
	run->calls_left--;
	call->resolver = queue->resolver;
	call->needs_version = queue->needs_version;
	call->request = message_keep(run, e);
	e->len = 0;
	return 0;
}

static int calls_add(struct gql_run *run, const struct gql_queue *first,
		     struct json_encoder *e)
{
	const bool is_batch = first->node->field->binding->batch;

	e->len = 0;
	for (const struct gql_queue *queue = first; queue; queue = queue->next_in_batch) {
		for (size_t i = 0; i < queue->n_results; i++) {
			int r = parent_put(run, queue, i, e);

			if (r == 0 && !is_batch)
				r = call_add(run, queue, e);
			if (r < 0)
				return r;
		}
	}
	return is_batch ? call_add(run, first, e) : 0;
}

void gql_calls_make(struct gql_run *run)
{
	struct cell_error err;
	struct json_encoder e = { .err = &err };
	struct gql_queue *queue;

	run->calls = NULL;
	run->n_calls = 0;
	for (queue = run->level; queue && !run->abort_reason; queue = queue->next_in_level)
		queue->has_own_calls =
			arguments_encode(run, queue, &e) && !batch_join(run, queue);
	for (queue = run->level; queue && !run->abort_reason; queue = queue->next_in_level) {
		int r;

		if (queue->has_own_calls && !gql_version_choose(queue))
			batch_fail(run, queue, no_version);
		if (!queue->has_own_calls)
			continue;
		queue->first_call = run->n_calls;
		r = calls_add(run, queue, &e);
		if (r == -EPROTO) {
			run->n_calls = queue->first_call;
			batch_fail(run, queue, gql_broken_reply);
		} else if (r < 0) {
			gql_run_abort(run);
		}
	}
	free(e.bytes);
}

/* ---- replies ---- */

static struct gql_result result_of(struct gql_run *run, const struct gql_call *call)
{
	if (call->failure.status)
		return (struct gql_result){ .failure = &call->failure };
	(void)gql_run_charge(run, call->reply.len);
	return (struct gql_result){ .value = { .at = call->reply.at ?: (const uint8_t *)"",
					       .bits = call->reply.len } };
}

static void batch_take(struct gql_run *run, struct gql_queue *first)
{
	const struct gql_result reply = result_of(run, &run->calls[first->first_call]);
	const struct gql_node *node = first->node;
	struct gql_failure failure = gql_broken_reply;
	size_t n_parents = 0, n_items = 0;
	struct gql_items items;
	struct gql_piece extra;

	if (reply.failure) {
		batch_fail(run, first, *reply.failure);
		return;
	}
	gql_items_init(&items, node->field->binding->batch, reply.value);
	for (struct gql_queue *queue = first; queue; queue = queue->next_in_batch) {
		n_parents += queue->n_results;
		for (size_t i = 0; i < queue->n_results; i++)
			n_items += gql_items_next(&items, &queue->results[i].value);
	}
	while (gql_items_next(&items, &extra))
		n_items++;
	if (n_items == n_parents && !items.is_broken)
		return;
	if (!items.is_broken)
		failure.message = cell_arena_printf(
			run->arena,
			"the resolver of %s.%s got a list of %zu, but returned a list of %zu",
			node->owner->name, node->field->name, n_parents, n_items);
	run->fault = failure.message;
	batch_fail(run, first, failure);
}

void gql_calls_take(struct gql_run *run)
{
	for (struct gql_queue *queue = run->level; queue && !run->abort_reason;
	     queue = queue->next_in_level) {
		if (!queue->has_own_calls)
			continue;
		if (queue->node->field->binding->batch) {
			batch_take(run, queue);
			continue;
		}
		for (size_t i = 0; i < queue->n_results; i++)
			queue->results[i] =
				result_of(run, &run->calls[queue->first_call + i]);
	}
}

const char *gql_run_fault(const struct gql_run *run)
{
	return run->fault;
}
