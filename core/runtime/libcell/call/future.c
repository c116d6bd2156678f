#include "hooks.h"
#include "invoke.h"

#include "outcome.h"
#include "stream.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <cell/internal/raw.h>
#include <stdlib.h>
#include <string.h>

/*
 * A call that is waited for later. It keeps its request: whoever made it may have let go of
 * that by the time the call has to be repeated.
 */
struct future {
	struct pending pending;
	struct cell_call *call;
	struct cell_ref *ref;
	struct cell_raw request;
	struct repeats repeats;
	uint8_t bytes[]; /* of the request */
};

/* With IN as the bytes that travel. NULL, and why in CALL, if it is too large. */
static inline struct future *future_new(struct cell_call *call, struct cell_ref *ref,
					const struct cell_method *method, const void *in)
{
	size_t bound = method->in->bound(in);
	struct future *future;

	if (bound > FRAME_MESSAGE_MAX * 2ul) {
		if (message_check_ranges(method->in, in, &call->root->error) < 0)
			return NULL;
		(void)call_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"%s: a request of more than %zu bytes; build larger ones with "
			"cell_payload_new()",
			method->full_name, (size_t)FRAME_MESSAGE_MAX);
		return NULL;
	}
	future = cell_arena_alloc(&call->root->arena, sizeof *future + bound);
	if (!future) {
		(void)call_refuse(call, -ENOMEM, "a request of %zu bytes", bound);
		return NULL;
	}
	future->pending.method = method;
	future->pending.in_root = (struct list){ 0 };
	future->call = call;
	future->ref = ref;
	future->repeats = (struct repeats){ 0 };
	future->request.bytes = future->bytes;
	future->request.len = (size_t)(method->in->encode(in, future->bytes) - future->bytes);
	return future;
}

/*
 * One attempt. Why it failed at once is told to who waits for it, too, as it may be repeated.
 * In line: every call comes this way once.
 */
static inline __attribute__((always_inline)) int future_send(struct future *future,
							     struct deadline deadline)
{
	struct pending *pending = &future->pending;
	struct list in_root = pending->in_root;
	struct cell_call *call = future->call;
	struct connection *conn;
	int r;

	pending_init(pending, pending->method, NULL, true);
	pending->in_root = in_root;
	pending->in = &cell_raw_type;
	pending->deadline_ns = deadline.at_ns;
	r = call_connect(call, future->ref, pending->method, deadline.at_ns, &conn);
	if (CELL_UNLIKELY(r < 0) && r == CALL_IS_HOOKED) {
		r = outgoing_hook.start(pending, call, future->ref,
					(struct cell_bytes){ .at = future->bytes,
							     .len = future->request.len });
		if (r == 0)
			return 0;
		if (r == CALL_IS_HOOKED)
			r = call_connect_unhooked(call, future->ref, pending->method,
						  deadline.at_ns, &conn);
	}
	if (r == 0) {
		r = pending_start(pending, call, conn, &future->request, deadline);
		if (r == 0)
			return 0;
		pending_never_left(pending, r);
	}
	pending->done = true;
	pending->status = r;
	pending->error_text = cell_arena_strdup(&call->root->arena, call->root->error.text);
	return r;
}

static bool may_repeat(const struct future *future)
{
	return future->pending.done &&
	       pending_may_retry(&future->pending, future->pending.status, future->repeats);
}

struct cell_future cell_invoke_start(struct cell_call *call, struct cell_ref *ref,
				     const struct cell_method *method, const void *in)
{
	struct cell_future started = { .call = call };
	struct future *future;

	if (!call->root->rt) {
		started.err = call_without_runtime(call);
		return started;
	}
	call_tables_note(call->root, method);
	future = future_new(call, ref, method, in);
	if (!future) {
		started.err = call->root->error.code;
		return started;
	}
	started.err = future_send(future, call_deadline(call));
	if (started.err < 0 && !may_repeat(future))
		return started;
	started.err = 0;
	started.pending = &future->pending;
	list_append(&call->root->pendings, &future->pending.in_root);
	return started;
}

/*
 * Repeat FUTURE, and all that were lost with it: one after the other, each would begin when
 * the one before it is answered.
 */
static bool repeat_all(struct future *future)
{
	struct list *all = &future->call->root->pendings;
	uint64_t deadline_ns = future->pending.deadline_ns;

	if (!pending_pause(future->call, &future->pending, future->repeats.all, deadline_ns))
		return false;
	for (struct list *at = all->next; at != all; at = at->next) {
		struct future *other = list_entry(at, struct future, pending.in_root);

		if (!may_repeat(other))
			continue;
		other->repeats = pending_count_repeat(&other->pending, other->repeats);
		pending_free_parts(&other->pending);
		(void)future_send(other, deadline_at(other->pending.deadline_ns));
	}
	return true;
}

int cell_invoke_wait(struct cell_future *started, void *out)
{
	struct pending *pending = started->pending;
	struct future *future = list_entry(pending, struct future, pending);
	struct cell_call *call = started->call;
	int r;

	if (!pending)
		return started->err ? started->err
				    : call_refuse(call, CELL_FAILED_PRECONDITION,
						  "this future was waited for already");
	do {
		r = pending_wait(pending);
		if (r == 0)
			r = pending->status;
	} while (r < 0 && may_repeat(future) && repeat_all(future));
	started->pending = NULL;
	list_unlink(&pending->in_root);
	started->err = r < 0 ? pending_explain(call, pending, r)
			     : pending_decode(call, pending, out);
	return started->err;
}

int cell_future_take(struct cell_future *started, void *out, bool *ret_was_sent)
{
	struct pending *pending = started->pending;
	struct cell_call *call = started->call;

	*ret_was_sent = pending && !(pending->done && pending->must_retry);
	if (!pending)
		return started->err;
	started->pending = NULL;
	list_unlink(&pending->in_root);
	if (!pending->done) {
		pending_drop(pending, true);
		return call_refuse(call, CELL_UNAVAILABLE, "%s: no answer",
				   pending->method->full_name);
	}
	if (pending->status < 0 && pending->was_lost)
		pending->status = CELL_UNAVAILABLE;
	return pending->status < 0 ? pending_explain(call, pending, pending->status)
				   : pending_decode(call, pending, out);
}

bool cell_future_is_ready(const struct cell_future *started)
{
	const struct pending *pending = started->pending;

	return !pending || pending->done;
}

void cell_future_notify(struct cell_future *started, void (*on_ready)(void *), void *userdata)
{
	struct pending *pending = started->pending;

	if (!pending || pending->done) {
		on_ready(userdata);
		return;
	}
	pending->on_ready = on_ready;
	pending->userdata = userdata;
}

/* --- rewinding ------------------------------------------------------------------------- */

/* Bytes that PENDING still needs, while its arena is rewound over them. */
struct kept {
	struct kept *next;
	struct pending *pending;
	size_t len;
	uint8_t bytes[];
};

/* What PENDING was given: its reply, or as much as has come, or why it failed. NULL =
 * nothing. */
static const uint8_t *given_to(const struct pending *pending, size_t *ret_len)
{
	if (!pending->done) {
		*ret_len = pending->assembly.total + 1;
		return pending->assembly.is_payload ? NULL : pending->assembly.bytes;
	}
	if (pending->status < 0) {
		*ret_len = pending->error_text ? strlen(pending->error_text) + 1 : 0;
		return (const uint8_t *)pending->error_text;
	}
	*ret_len = pending->len + 1;
	return pending->payload ? NULL : pending->body;
}

static void give_back(struct pending *pending, uint8_t *bytes)
{
	if (!pending->done)
		pending->assembly.bytes = bytes;
	else if (pending->status < 0)
		pending->error_text = (const char *)bytes;
	else
		pending->body = bytes;
}

static bool keep(struct kept **kept, struct pending *pending, struct cell_arena_mark mark)
{
	size_t len;
	const uint8_t *bytes = given_to(pending, &len);
	struct kept *one;

	if (!bytes || !cell_arena_is_behind(&pending->root->arena, mark, bytes))
		return true;
	one = malloc(sizeof *one + len);
	if (!one)
		return false;
	*one = (struct kept){ .next = *kept, .pending = pending, .len = len };
	memcpy(one->bytes, bytes, len);
	*kept = one;
	return true;
}

static void put_back(struct kept *kept)
{
	while (kept) {
		struct kept *next = kept->next;
		struct pending *pending = kept->pending;
		uint8_t *bytes = cell_arena_alloc(&pending->root->arena, kept->len);

		if (bytes) {
			memcpy(bytes, kept->bytes, kept->len);
			give_back(pending, bytes);
		} else {
			pending_drop(pending, true);
			pending->done = true;
			pending->status = -ENOMEM;
			pending->error_text = "no memory to keep a reply";
		}
		free(kept);
		kept = next;
	}
}

void futures_rewind(struct call_root *root, struct cell_arena_mark mark)
{
	struct list *at = root->pendings.next;
	struct kept *kept = NULL;
	bool has_memory = true;

	while (at != &root->pendings) {
		struct pending *pending = list_entry(at, struct pending, in_root);

		at = at->next;
		if (cell_arena_is_behind(&root->arena, mark, pending))
			pending_drop(pending, true);
		else
			has_memory = has_memory && keep(&kept, pending, mark);
	}
	for (at = root->streams.next; at != &root->streams; at = at->next) {
		struct pending *pending = stream_pending(at);

		has_memory = has_memory && (!pending || keep(&kept, pending, mark));
	}
	if (has_memory) /* or the next time */
		cell_arena_rewind(&root->arena, mark);
	put_back(kept);
}
