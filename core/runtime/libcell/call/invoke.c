#include "invoke.h"

#include "../base/clock.h"
#include "context.h"
#include "hooks.h"
#include "outcome.h"
#include "payload.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/backoff.h>
#include <cell/internal/raw.h>
#include <string.h>
#include <unistd.h>

int call_without_runtime(struct cell_call *call)
{
	return call->root->error.code ? call->root->error.code
				      : call_refuse(call, -ENOMEM, "no runtime");
}

/* Hand the reply's headers and trailers to the caller, if it asked for them. */
static int deliver(struct cell_call *call, struct pending *pending)
{
	int r = parts_deliver(pending->parts, call->root, call_metadata(call));

	pending_free_parts(pending);
	return r;
}

int pending_explain(struct cell_call *call, struct pending *pending, int status)
{
	const struct cell_method *method = pending->method;
	struct cell_error *err = &call->root->error;

	if (pending->done && pending->status == status) {
		(void)outcome_fail(call->root, pending);
		return deliver(call, pending) < 0 ? -ENOMEM : status;
	}
	if (status == CELL_DEADLINE_EXCEEDED)
		return cell_fail(err, status, "%s: no answer in time", method->full_name);
	if (status == CELL_CANCELLED)
		return cell_fail(err, status, "%s: cancelled", method->full_name);
	if (err->code != status)
		return cell_fail(err, status, "%s: %s", method->full_name, runtime_why(status));
	return status;
}

static inline int decode(struct cell_call *call, struct pending *pending, void *out)
{
	const struct cell_method *method = pending->method;
	const uint8_t *bytes = pending->body;
	unsigned flags = CELL_DECODE_IN_PLACE;
	size_t len = pending->len;
	int r;

	if (pending->payload) {
		bytes = payload_message(pending->payload, &len);
		flags = CELL_DECODE_BYTES_STAY;
	}
	r = method->out->decode(out, bytes, len, flags, &call->root->arena, &call->root->error);
	return r < 0 ? cell_wrap(&call->root->error, CELL_INTERNAL, "reply of %s", method->full_name)
		     : 0;
}

/* Out of line, so that other replies save no registers for it. */
static __attribute__((noinline)) int decode_with_parts(struct cell_call *call,
						       struct pending *pending, void *out)
{
	return deliver(call, pending) < 0 ? -ENOMEM : decode(call, pending, out);
}

int pending_decode(struct cell_call *call, struct pending *pending, void *out)
{
	if (CELL_UNLIKELY(pending->parts != NULL))
		return decode_with_parts(call, pending, out);
	return decode(call, pending, out);
}

/* By then about 10 s have passed. */
#define REPEATS_MAX 8
/* The call itself may be what kills its servers. */
#define REPEATS_AFTER_LOSS_MAX 1

static uint64_t retry_pause_ms(unsigned attempt)
{
	return backoff_jitter(backoff_nth(attempt, CELL_RETRY_MIN_MS, CELL_RETRY_MAX_MS),
			      clock_now_ns());
}

bool pending_may_retry(const struct pending *pending, int status, struct repeats repeats)
{
	if (status != CELL_UNAVAILABLE || repeats.all >= REPEATS_MAX)
		return false;
	/* Only a call that has left can be lost, and only then is `is_idempotent` set. */
	return pending->must_retry || (pending->was_lost && pending->is_idempotent &&
				       repeats.after_loss < REPEATS_AFTER_LOSS_MAX);
}

bool pending_pause(struct cell_call *call, const struct pending *pending, unsigned attempt,
		   uint64_t deadline_ns)
{
	uint64_t pause_ms, now_ns, until_ns;

	if (attempt == 0 && pending->must_retry)
		return true; /* a retiring instance: the next one is there already */
	pause_ms = retry_pause_ms(attempt);
	now_ns = clock_coarse_ns();
	until_ns = pending->failed_at_ns + pause_ms * 1000000;
	if (until_ns >= deadline_ns)
		return false;
	return until_ns <= now_ns ||
	       cell_sleep_ms(call, (until_ns - now_ns) / 1000000 + 1) == 0;
}

/* One attempt, on CONN: 0 when there is a reply to decode. */
static inline __attribute__((always_inline)) int
attempt_call(struct pending *pending, struct cell_call *call, struct connection *conn,
	     const void *in, struct deadline deadline)
{
	int r;

	connection_ref(conn);
	r = pending_start(pending, call, conn, in, deadline);
	if (r == 0) {
		r = pending_wait(pending);
		if (r == 0)
			r = pending->status;
		if (r < 0)
			r = pending_explain(call, pending, r);
	} else {
		pending_never_left(pending, r);
	}
	connection_unref(conn);
	return r;
}

int connection_invoke(struct connection *conn, struct cell_call *call,
		      const struct cell_method *method, const void *in, void *out,
		      uint64_t deadline_ns, int *fds, size_t *n_fds)
{
	struct pending pending;
	int r;

	pending_init(&pending, method, NULL, true);
	r = attempt_call(&pending, call, conn, in, deadline_at(deadline_ns));
	if (r == 0)
		r = pending_decode(call, &pending, out);
	if (r == 0 && fds) {
		*n_fds = pending.n_fds;
		memcpy(fds, pending.fds, sizeof pending.fds);
		pending.n_fds = 0;
	}
	for (size_t i = 0; i < pending.n_fds; i++)
		(void)close(pending.fds[i]);
	return r;
}

/* Try until there is a reply, or no sense in it. OUTGOING is NULL before the hooks. */
static inline __attribute__((always_inline)) int
invoke(struct cell_call *call, struct cell_ref *ref, const struct cell_method *method,
       const void *in, struct cell_payload *payload, struct pending *pending,
       struct cell_outgoing *outgoing)
{
	struct deadline deadline = call_deadline(call);

	for (struct repeats repeats = { 0 };;) {
		struct connection *conn;
		int r = 0;

		if (!outgoing)
			r = call_connect(call, ref, method, deadline.at_ns, &conn);
		else if (outgoing->preferred && repeats.all == 0)
			conn = outgoing->preferred;
		else
			r = call_connect_unhooked(call, ref, method, deadline.at_ns, &conn);
		if (r < 0)
			return r;
		pending_init(pending, method, payload, true);
		r = attempt_call(pending, call, conn, in, deadline);
		if (outgoing) {
			outgoing->may_have_arrived |= pending->done && !pending->must_retry;
			outgoing->n_repeats = repeats.all;
		}
		if (r == 0 || !pending_may_retry(pending, r, repeats) ||
		    !pending_pause(call, pending, repeats.all, deadline.at_ns))
			return r;
		repeats = pending_count_repeat(pending, repeats);
		deadline = deadline_at(deadline.at_ns);
	}
}

int cell_invoke(struct cell_call *call, struct cell_ref *ref, const struct cell_method *method,
		const void *in, void *out)
{
	struct pending pending;
	int r;

	if (call_defers(call))
		return call->context->defer(call, ref, method, in, out);
	call_tables_note(call->root, method);
	if (!call->root->rt)
		return call_without_runtime(call);
	r = invoke(call, ref, method, in, NULL, &pending, NULL);
	if (r == 0)
		return pending_decode(call, &pending, out);
	return r == CALL_IS_HOOKED
		       ? outgoing_hook.run(call, ref, method, CELL_OUTGOING_CALL, in, out)
		       : r;
}

int invoke_unhooked(struct cell_call *call, struct cell_outgoing *outgoing,
		    struct cell_payload *payload)
{
	struct pending pending;
	int r = invoke(call, outgoing->ref, outgoing->method, outgoing->in, payload, &pending,
		       outgoing);

	if (r < 0)
		return r;
	pending.payload = pending.payload == payload ? NULL : pending.payload;
	return pending_decode(call, &pending, outgoing->out);
}

int cell_invoke_payload(struct cell_call *call, struct cell_ref *ref,
			const struct cell_method *method, struct cell_payload *payload, void *out)
{
	struct cell_outgoing outgoing = { .ref = ref, .method = method, .out = out };
	struct connection *conn;
	int r;

	call_tables_note(call->root, method);
	if (!call->root->rt)
		return call_without_runtime(call);
	r = payload ? payload_check_type(call, method->in, method->full_name) : 0;
	if (r == 0)
		r = call_connect(call, ref, method, call_deadline(call).at_ns, &conn);
	if (r == CALL_IS_HOOKED)
		r = outgoing_hook.run(call, ref, method, CELL_OUTGOING_STREAM, NULL, NULL);
	return r < 0 ? r : invoke_unhooked(call, &outgoing, payload);
}

static inline int post(struct cell_call *call, struct cell_ref *ref,
		       const struct cell_method *method, const void *in,
		       typeof(call_connect) *connect)
{
	struct deadline deadline =
		deadline_after(call->deadline_ns, CELL_CONNECT_TIMEOUT_MS * 1000000ull);
	struct connection *conn;
	int r = connect(call, ref, method, deadline.at_ns, &conn);

	if (r < 0)
		return r == CALL_IS_HOOKED ? outgoing_hook.run(call, ref, method,
							       CELL_OUTGOING_POST, in, NULL)
					   : r;
	return client_post(conn, call, method, in,
			   call->deadline_ns == UINT64_MAX ? 0 : deadline.left_ns);
}

int post_unhooked(struct cell_call *call, struct cell_ref *ref,
		  const struct cell_method *method, const void *in)
{
	return post(call, ref, method, in, call_connect_unhooked);
}

int cell_post(struct cell_call *call, struct cell_ref *ref, const struct cell_method *method,
	      const void *in)
{
	if (call_defers(call))
		return call->context->defer(call, ref, method, in, NULL);
	if (!call->root->rt)
		return call_without_runtime(call);
	call_tables_note(call->root, method);
	return post(call, ref, method, in, call_connect);
}

int cell_invoke_bytes(struct cell_call *call, struct cell_ref *ref, uint8_t channel,
		      const char *method, const uint8_t *in, size_t in_len,
		      const uint8_t **ret_bytes, size_t *ret_len)
{
	struct cell_method untyped = {
		.name = method, .full_name = method, .hash = cell_method_hash(method),
		.channel = channel, .in = &cell_raw_type, .out = &cell_raw_type,
	};
	struct cell_raw request = { .bytes = in, .len = in_len }, reply;
	int r = cell_invoke(call, ref, &untyped, &request, &reply);

	if (r < 0)
		return r;
	*ret_bytes = reply.bytes;
	*ret_len = reply.len;
	return 0;
}
