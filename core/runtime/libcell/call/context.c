#include "context.h"

#include "../base/clock.h"
#include "../wire/entries.h"

#include <cell/internal/memory.h>

static_assert(CELL_CONTEXT_MAX_BYTES == FRAME_LIST_MAX &&
		      CELL_KEY_MAX_BYTES == FRAME_IDEMPOTENCY_KEY_MAX,
	      "the public limits are the protocol's");

/* A derived call, with a context that may still be changed. */
struct derived {
	struct cell_call call;
	struct call_context context;
};

static const struct cell_error out_of_memory = { -ENOMEM, "no memory for a call's context" };

/* Without memory CALL itself fails from now on: it must not go out with the wrong context. */
static struct derived *derive(struct cell_call *call)
{
	static const struct call_context broken = { .fault = &out_of_memory };
	struct derived *copy = cell_arena_calloc(&call->root->arena, 1, sizeof *copy);

	if (!copy) {
		call->context = &broken;
		return NULL;
	}
	copy->call = *call;
	if (call->context)
		copy->context = *call->context;
	copy->call.context = &copy->context;
	return copy;
}

static void spoil(struct derived *copy, const struct cell_error *why)
{
	struct cell_error *kept = cell_arena_alloc(&copy->call.root->arena, sizeof *kept);

	if (kept)
		*kept = *why;
	copy->context.fault = kept ? kept : &out_of_memory;
}

struct cell_call *cell_with_key(struct cell_call *call, const void *key, size_t len)
{
	struct derived *copy = derive(call);
	struct cell_error why;
	uint8_t *kept;

	if (!copy)
		return call;
	copy->context.key = (struct cell_bytes){ 0 };
	if (!key)
		return &copy->call;
	if (len == 0 || len > CELL_KEY_MAX_BYTES) {
		(void)cell_fail(&why, CELL_INVALID_ARGUMENT,
				"an idempotency key of %zu bytes; use 1 to %d", len,
				CELL_KEY_MAX_BYTES);
		spoil(copy, &why);
	} else if ((kept = cell_arena_alloc(&call->root->arena, len))) {
		copy->context.key =
			(struct cell_bytes){ .at = memcpy(kept, key, len), .len = len };
	} else {
		copy->context.fault = &out_of_memory;
	}
	return &copy->call;
}

/* MORE replace the values with this NAME, or all of them if it is NULL. */
static struct cell_call *with_values(struct cell_call *call, const char *name,
				     struct cell_entries more)
{
	struct cell_arena *arena = &call->root->arena;
	struct derived *copy = derive(call);
	struct call_context *context;
	struct cell_error why;
	int r;

	if (!copy)
		return call;
	context = &copy->context;
	r = entries_encode(&context->encoded,
			   name ? context->encoded : (struct cell_bytes){ 0 }, name, more,
			   ENTRIES_VALUES, arena, &why);
	if (r == 0)
		r = entries_decode(&context->values, context->encoded, arena, &why);
	if (r < 0) {
		(void)cell_wrap(&why, r, "the call's values");
		spoil(copy, &why);
	}
	return &copy->call;
}

struct cell_call *cell_with_value(struct cell_call *call, const char *name, const char *text)
{
	struct cell_entry entry;

	return with_values(call, name, entries_of_text(&entry, name, text));
}

struct cell_call *cell_with_values(struct cell_call *call, struct cell_entries values)
{
	return with_values(call, NULL, values);
}

struct cell_call *cell_with_metadata(struct cell_call *call, struct cell_metadata *metadata)
{
	struct derived *copy = derive(call);

	if (metadata)
		*metadata = (struct cell_metadata){ 0 };
	if (!copy)
		return call;
	copy->context.metadata = metadata;
	return &copy->call;
}

const struct cell_error call_is_deferred = {
	CELL_INVALID_ARGUMENT,
	"after the commit there is no future and no stream: use the plain stub"
};

struct cell_call *context_defer(struct cell_call *call, defer_fn *defer)
{
	struct derived *copy = derive(call);

	if (!copy)
		return call;
	copy->context.defer = defer;
	copy->context.fault = copy->context.fault ?: &call_is_deferred;
	return &copy->call;
}

struct cell_entries cell_call_values(const struct cell_call *call)
{
	return call->context ? call->context->values : (struct cell_entries){ 0 };
}

const char *cell_call_value(const struct cell_call *call, const char *name)
{
	const struct cell_entry *entry = cell_entries_find(cell_call_values(call), name);

	return entry ? entry->value : NULL;
}

/* --- on the wire --------------------------------------------------------------------- */

static int await_hello(struct cell_call *call, struct connection *conn, uint64_t deadline_ns)
{
	struct cell_call bounded = *call;
	int r = 0;

	bounded.deadline_ns = deadline_after(deadline_ns, conn->rt->call_timeout_ns).at_ns;
	while (r == 0 && !conn->has_hello && !conn->is_broken)
		r = condition_wait(&conn->hello_came, &bounded);
	if (r < 0)
		return call_refuse(call, r, "waiting for %s to answer: %s", conn->peer_cell,
				   runtime_why(r));
	if (conn->is_broken || conn->is_going_away)
		return call_refuse(call, CELL_UNAVAILABLE, "the connection to %s is closed",
				   conn->peer_cell);
	return 0;
}

int context_prepare(struct frame_metadata *ret_metadata, struct cell_call *call,
		    struct connection *conn, bool is_payload, uint64_t deadline_ns)
{
	static const struct call_context none;
	const struct call_context *context = call->context ? call->context : &none;
	bool is_ours = conn->role == CONNECTION_CLIENT && !conn->is_foreign;
	bool has_ticket = is_ours && call_passes_ticket(call, conn);

	if (context->fault && conn->role == CONNECTION_CLIENT)
		return call_refuse(call, context->fault->code, "%s", context->fault->text);
	if (context->metadata)
		*context->metadata = (struct cell_metadata){ 0 };
	if (is_ours && !conn->has_hello &&
	    (context->encoded.len || is_payload || has_ticket)) {
		int r = await_hello(call, conn, deadline_ns);

		if (r < 0)
			return r;
	}
	*ret_metadata = (struct frame_metadata){ .trace = cell_call_trace(call) };
	if (is_ours) {
		ret_metadata->idempotency_key = context->key.at;
		ret_metadata->idempotency_key_len = context->key.len;
	}
	if (has_ticket && conn->takes_ticket) {
		ret_metadata->ticket = call->ticket->at;
		ret_metadata->ticket_len = call->ticket->len;
	}
	if (conn->takes_context && context->encoded.len) {
		ret_metadata->values = context->encoded.at;
		ret_metadata->values_len = context->encoded.len;
	}
	return 0;
}

int context_receive(struct call_root *root, struct cell_bytes values, struct cell_error *err)
{
	struct call_context *context;
	int r = entries_check(values, ENTRIES_VALUES, err);

	if (r < 0)
		return r;
	context = cell_arena_calloc(&root->arena, 1, sizeof *context);
	if (!context)
		return no_memory(err, "a call's values");
	context->encoded = values;
	root->call.context = context;
	return entries_decode(&context->values, values, &root->arena, err);
}
