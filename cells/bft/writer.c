/*
 * One transaction is on its way at a time. Another one may use its nonce first: one from
 * before a crash, or one whose callers gave up. Ours can then never apply, so it is safe to
 * sign its operations again. The writer therefore stores nothing.
 */
#include "writer.h"

#include "comet/client.h"
#include "health.h"

#include <cell/internal/node.h>
#include <cell/internal/encode.h>
#include <inttypes.h>
#include <sodium.h>

#define REQUESTS_MAX 4000 /* below libcell's limit, which also counts our tasks */
#define RESEND_MS    2000
#define RETRY_MS     200 /* while CometBFT starts or catches up */
#define CHECK_MS     1000

/* Room for the signature, the nonce, and each operation's tag and length. */
#define OVERHEAD_BYTES (128 + 4 * OPERATIONS_MAX)

struct request {
	struct list node;
	const struct bft_operation *operation;
	size_t index; /* in the transaction */
	struct outcome outcome;
	bool is_committed;
	struct cell_event done;
};

static void requests_end(struct list *list, bool is_committed)
{
	struct request *request;

	while ((request = list_first(list, struct request, node))) {
		list_unlink(&request->node);
		request->is_committed = is_committed;
		cell_event_set(&request->done);
	}
}

void writer_on_applied(struct writer *writer, const struct bft_transaction *body,
		       const struct outcome *outcomes)
{
	struct request *request;

	if (body->id != writer->id || body->nonce != writer->nonce)
		return;
	writer->is_applied = true;
	list_walk(request, &writer->sent, struct request, node)
		request->outcome = outcomes[request->index];
}

void writer_on_commit(struct writer *writer, uint64_t nonce)
{
	struct request *request;

	if (nonce < writer->nonce)
		return;
	if (writer->is_applied)
		requests_end(&writer->sent, true);
	while ((request = list_first(&writer->sent, struct request, node))) {
		list_unlink(&request->node);
		list_append(&writer->queue, &request->node);
	}
	cell_event_set(&writer->wake);
}

void writer_on_close(struct writer *writer)
{
	requests_end(&writer->sent, false);
	requests_end(&writer->queue, false);
}

/* The result is a copy, since callers may leave. NULL without memory. */
static struct bft_transaction *batch_take(struct bft *bft, struct cell_call *call)
{
	struct bft_transaction body = { .nonce = ledger_self(bft->ledger)->nonce + 1 };
	struct writer *writer = &bft->writer;
	size_t bytes = OVERHEAD_BYTES;
	struct request *request;

	randombytes_buf(&body.id, sizeof body.id);
	writer->id = body.id;
	writer->nonce = body.nonce;
	writer->is_applied = false;
	while ((request = list_first(&writer->queue, struct request, node))) {
		bytes += bft_operation_type.bound(request->operation);
		if (bytes > TRANSACTION_BYTES_MAX || body.n_operations == OPERATIONS_MAX)
			break;
		list_unlink(&request->node);
		list_append(&writer->sent, &request->node);
		request->index = body.n_operations;
		if (cell_append(call, body.n_operations, body.operations,
				*request->operation) < 0)
			return NULL;
	}
	return message_clone(cell_arena(call), &bft_transaction_type, &body);
}

static void batch_send(struct bft *bft, struct cell_call *call, struct bft_transaction *body)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct writer *writer = &bft->writer;

	while (!list_is_empty(&writer->sent) && !cell_call_is_cancelled(call)) {
		const struct ledger *ledger = bft->ledger;
		uint64_t pause_ms = RETRY_MS;
		struct cell_call *pause;
		struct cell_bytes bytes;

		body->height = ledger->head.height;
		bytes = transaction_sign(body, &ledger->id, ledger->self, &bft->keys.member,
					 cell_arena(call));
		if (bytes.at && comet_broadcast(call, bytes) == 0)
			pause_ms = RESEND_MS;
		pause = cell_within_ms(call, pause_ms);
		while (!list_is_empty(&writer->sent) &&
		       cell_event_wait(pause, &writer->wake) == 0)
			continue;
		cell_rewind(call, mark);
	}
}

static void writer_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct bft *bft = userdata;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct bft_transaction *body;

		if (list_is_empty(&bft->writer.queue)) {
			(void)cell_event_wait(call, &bft->writer.wake);
			continue;
		}
		/* The callers of the last block come back now, and should share the next. */
		if (cell_sleep_ms(call, COMMIT_PAUSE_MS / 5) < 0 ||
		    list_is_empty(&bft->writer.queue))
			continue;
		body = batch_take(bft, call);
		if (body)
			batch_send(bft, call, body);
		else
			requests_end(&bft->writer.sent, false);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int writer_start(struct bft *bft, struct cell_call *call)
{
	list_init(&bft->writer.queue);
	list_init(&bft->writer.sent);
	return cell_spawn_task(call, writer_run, bft);
}

static int refusal_explain(struct cell_call *call, const struct request *request)
{
	const struct bft_operation *operation = request->operation;

	switch (request->outcome.refusal) {
	case REFUSAL_NONE: break;
	case REFUSAL_FOREIGN_KEY:
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"the key begins with another member's name, so only that member may write it");
	case REFUSAL_VERSION:
		return cell_refuse(call, CELL_ABORTED,
				   "the row has version %" PRIu64 ", not %" PRIu64,
				   request->outcome.receipt.version,
				   operation->swap->version);
	case REFUSAL_NO_MEMBER:
		return cell_refuse(call, CELL_NOT_FOUND, "the ledger has no member '%s'",
				   operation->transfer->to);
	case REFUSAL_CREDITS:
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "this mesh has fewer than %" PRIu64 " credits",
				   operation->transfer->amount);
	case REFUSAL_REFERENCE:
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "another payee or amount has the reference '%s'",
				   operation->transfer->reference);
	case REFUSAL_CARD:
		return cell_refuse(call, CELL_ABORTED,
				   "the validator's key was used before; try again");
	}
	return 0;
}

static int request_wait(struct bft *bft, struct cell_call *call, struct request *request)
{
	int r;

	while ((r = cell_event_wait(cell_within_ms(call, CHECK_MS), &request->done)) < 0) {
		if (cell_call_is_cancelled(call))
			return r;
		r = health_require(bft, call);
		if (r < 0)
			return cell_wrap(cell_error_slot(call), r, "the outcome is unknown");
	}
	if (!request->is_committed || !bft->ledger)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the outcome is unknown: the ledger was closed");
	return refusal_explain(call, request);
}

int writer_submit(struct bft *bft, struct cell_call *call,
		  const struct bft_operation *operation, struct bft_receipt *ret_receipt)
{
	struct request request = { .operation = operation };
	struct writer *writer = &bft->writer;
	int r = health_require(bft, call);

	if (r < 0)
		return r;
	if (writer->n_requests == REQUESTS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%d calls already wait for the ledger", REQUESTS_MAX);
	writer->n_requests++;
	list_append(&writer->queue, &request.node);
	cell_event_set(&writer->wake);
	r = request_wait(bft, call, &request);
	list_unlink(&request.node);
	writer->n_requests--;
	if (r == 0)
		*ret_receipt = request.outcome.receipt;
	return r;
}
