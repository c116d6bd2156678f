/* The channel deliver: serving its calls, and what the deliverers need to know of them. */
#include "client.h"
#include "hooks.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/caller.h>
#include <cell/internal/deliver.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <cell/personal_message.h>

static int request_open(struct cell_call *call, struct cell_undecoded *request)
{
	struct cell_bytes bytes = { .at = request->bytes, .len = request->len };
	int err;

	if (!cell_personal_message_is_sealed(bytes))
		return 0;
	if (!&sealed_hook)
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "the message has sealed members; link libcell.so");
	err = sealed_hook.open(call, &bytes);
	*request = (struct cell_undecoded){ .bytes = bytes.at,
					    .len = bytes.len,
					    .flags = CELL_DECODE_BYTES_STAY };
	return err;
}

static int reply_seal(struct served *served, const void **reply)
{
	struct cell_bytes sealed = { 0 };
	const int err = sealed_hook.seal(&served->root.call, *reply, &sealed);
	struct cell_raw *raw;

	if (err || !sealed.at)
		return err;
	raw = cell_arena_alloc(&served->root.arena, sizeof *raw);
	if (!raw)
		return no_memory(&served->root.error, "a reply");
	*raw = (struct cell_raw){ .bytes = sealed.at, .len = sealed.len };
	*reply = raw;
	served->is_reply_raw = true;
	return 0;
}

static int handler_run(struct served *served, const struct cell_undecoded *request,
		       const void **ret_out)
{
	const struct method_entry *entry = served->entry;
	const struct cell_method *method = entry->method;
	struct call_root *root = &served->root;
	void *in, *out = cell_arena_calloc(&root->arena, 1, method->out->size);

	if (!out)
		return no_memory(&root->error, "a call");
	*ret_out = out;
	if (method->flags & CELL_METHOD_UNDECODED)
		return entry->invoke(entry->handlers, &root->call, entry->self, request, out);
	in = cell_arena_alloc(&root->arena, method->in->size);
	if (!in)
		return no_memory(&root->error, "a call");
	return request_decode(root, method, in, request)
		       ?: entry->invoke(entry->handlers, &root->call, entry->self, in, out);
}

int delivery_handle(struct served *served, struct cell_undecoded *request,
		    const void **ret_out)
{
	struct cell_call *call = &served->root.call;
	int r = request_open(call, request);

	if (r < 0)
		return r;
	r = handler_run(served, request, ret_out);
	if (r > 0)
		return server_refuse_positive(served, r);
	if (!&sealed_hook)
		return r;
	if (r == 0)
		return reply_seal(served, ret_out);
	sealed_hook.redact(call, r);
	return r;
}

bool cell_caller_has_channel(const struct cell_call *call, uint8_t channel)
{
	return call->root->is_served &&
	       connection_allows(cell_container_of(call->root, struct served, root)->conn,
				 channel);
}

uint64_t caller_connection(const struct cell_call *call)
{
	if (!call->root->is_served)
		return 0;
	return cell_container_of(call->root, struct served, root)->conn->id;
}

bool cell_future_was_lost(const struct cell_future *future)
{
	const struct pending *pending = future->pending;

	return pending && pending->done && pending->was_lost;
}

bool cell_future_was_cut(const struct cell_future *future)
{
	const struct pending *pending = future->pending;

	return cell_future_was_lost(future) && pending->was_cut;
}

uint64_t cell_future_instance(const struct cell_future *future)
{
	const struct pending *pending = future->pending;
	const struct connection *conn = pending ? pending->conn : NULL;

	if (!conn || strcmp(conn->peer.node, conn->rt->self.node) != 0)
		return 0;
	return conn->peer.instance;
}
