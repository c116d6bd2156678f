#include "forward.h"

#include "../../runtime/libcell/base/clock.h"
#include "../../runtime/libcell/call/invoke.h"
#include "../../runtime/libcell/call/large.h"
#include "../../runtime/libcell/call/outcome.h"
#include "../../runtime/libcell/call/server.h"
#include "../../runtime/libcell/call/stream.h"
#include "assist/check.h"
#include "host.h"

#include <cell/internal/error_mark.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <cell/stream.h>

/*
 * All callers share the host stream, so the host cannot stop reading it for one of them. Once
 * a caller has left this much unread, its further replies become errors.
 */
#define UNREAD_MAX_BYTES (128u * 1024 * 1024)

/*
 * A stream's large request keeps its room for so long at most. The stream may never end, or
 * its credit may wait behind the caller's next large request.
 */
#define STREAM_ROOM_NS (3 * UINT64_C(1000000000))

enum { CALLER_OUTSIDE = 1, CALLER_OWNER = 2, CALLER_OBSERVER = 4 };

/* A call as the program gets it. */
struct request {
	struct connection *program;
	const struct cell_method *method;
	const struct cell_raw *message; /* NULL if the client streams */
	const struct type *checked;     /* of the message or the items, if it has rules */
	struct frame_metadata metadata;
	uint8_t caller[CALLER_MAX];
	struct user_call user;
};

size_t caller_encode(const struct cell_peer *peer, uint8_t out[static CALLER_MAX])
{
	struct cell_writer writer = cell_writer(out, CALLER_MAX);
	size_t cell_len = strlen(peer->cell), node_len = strlen(peer->node);
	uint8_t *names;

	cell_write_u64(&writer, peer->instance);
	cell_write_u32(&writer, peer->uid);
	cell_write_u8(&writer, (uint8_t)((peer->is_outside ? CALLER_OUTSIDE : 0) |
					 (peer->is_owner ? CALLER_OWNER : 0) |
					 (peer->is_observer ? CALLER_OBSERVER : 0)));
	cell_write_u8(&writer, (uint8_t)cell_len);
	names = cell_write_room(&writer, cell_len + node_len);
	cell_assert(names);
	memcpy(names, peer->cell, cell_len);
	memcpy(names + cell_len, peer->node, node_len);
	return (size_t)(writer.at - out);
}

static int request_set_metadata(struct request *request, struct call_root *root,
				struct users *users)
{
	const char *principal = root->peer->principal;

	request->metadata = (struct frame_metadata){
		.trace = root->has_trace ? root->trace : NULL,
		.principal = *principal ? principal : NULL,
		.principal_len = strlen(principal),
		.idempotency_key = root->idempotency_key,
		.idempotency_key_len = root->idempotency_key_len,
		.caller = request->caller,
		.caller_len = caller_encode(root->peer, request->caller),
	};
	if (frame_metadata_size(&request->metadata) > sizeof(uint16_t) + FRAME_METADATA_MAX)
		return cell_fail(&root->error, CELL_INVALID_ARGUMENT,
				 "a principal of %zu bytes is too long", strlen(principal));
	if (!request->program->takes_context)
		return 0;
	return user_tell(users, &request->user, &root->call, &request->metadata);
}

/* CALL has the program's error. The web may see its text, if the handler wrote that. */
static void error_claim(struct cell_call *call)
{
	if (!error_has_mark(call, MARK_PASSED_ON))
		outcome_claim(call->root);
}

static int forward_unary(const struct request *request, struct cell_call *call,
			 struct cell_raw *reply)
{
	struct pending pending;
	int r;

	pending_init(&pending, request->method, NULL, true);
	r = pending_start_with(&pending, call, request->program, request->message,
			       deadline_at(call->deadline_ns), &request->metadata);
	if (r < 0)
		return r;
	r = pending_wait(&pending);
	if (r < 0)
		return pending_explain(call, &pending, r);
	outcome_relay(call->root, &pending);
	if (pending.status == 0)
		return pending_decode(call, &pending, reply);
	r = pending_explain(call, &pending, pending.status);
	if (!pending.was_lost)
		error_claim(call);
	return r;
}

/*
 * The program gets a one-way call as a request, so that draining can wait for its end. It has
 * a root of its own, because a caller that exits after posting must not cancel it.
 */
static int forward_post(const struct request *request, struct cell_call *call)
{
	struct cell_raw reply;
	struct call_root root = { 0 };
	int r;

	cell_arena_init(&root.arena, 0);
	call_root_init(&root, call->root->rt, call->root->peer, call->deadline_ns);
	r = forward_unary(request, &root.call, &reply);
	call_root_deinit(&root);
	return r;
}

static bool can_move(struct cell_stream *from, struct cell_stream *to)
{
	return (stream_poll(from) & STREAM_READABLE) && (stream_poll(to) & STREAM_WRITABLE);
}

/*
 * Reading an item grants credit for it. So each side gets credit only as the other gives it.
 * The item must pass the rules of CHECKED, unless that is NULL.
 */
static int move_item(struct cell_stream *from, struct cell_stream *to,
		     const struct type *checked)
{
	size_t len;
	const uint8_t *item = cell_stream_recv_bytes(from, &len);
	int r;

	/* The user's ticket has ended. */
	if (!item)
		return CELL_CANCELLED;
	if (checked) {
		r = check_message(cell_stream_call(from), checked,
				  (struct cell_bytes){ .at = item, .len = len });
		if (r < 0)
			return r;
	}
	r = cell_stream_send_bytes(to, item, len);
	/* The program may answer before it has read all items. */
	return r < 0 && (stream_poll(to) & STREAM_DONE) ? 0 : r;
}

/* Wait for news of either side. At UNTIL_NS, give the request's room back instead. */
static int stream_await(struct served *served, uint64_t until_ns)
{
	struct call_root *root = &served->root;
	struct waiter *waiter;
	int r;

	if (!served->large || until_ns >= root->call.deadline_ns)
		return runtime_wait(root->rt, root, &waiter, root->call.deadline_ns);
	r = clock_now_ns() < until_ns ? runtime_wait(root->rt, root, &waiter, until_ns)
				      : CELL_DEADLINE_EXCEEDED;
	if (r != CELL_DEADLINE_EXCEEDED)
		return r;
	large_give(root->rt, served->large);
	served->large = 0;
	return 0;
}

/* Move items both ways, until the program has ended the call and the caller has them all. */
static int move_items(struct served *served, struct cell_stream *program,
		      const struct type *checked)
{
	const uint64_t room_until_ns = clock_now_ns() + STREAM_ROOM_NS;
	struct cell_stream *caller = served->stream;
	struct call_root *root = &served->root;
	const unsigned finished = STREAM_DONE | STREAM_AT_END;
	bool is_headed = false;
	int r = 0;

	while (r == 0 && (stream_poll(program) & finished) != finished) {
		/* First, or the program would take a cancelled stream for a complete one. */
		if (root->is_cancelled)
			return root->cancel_status;
		if (!is_headed && stream_poll(program) & STREAM_HEADED) {
			is_headed = true;
			outcome_relay(root, stream_client_pending(program));
		}
		if (stream_poll(caller) & STREAM_AT_END)
			r = cell_stream_close_send(program);
		if (r < 0)
			break;
		if (can_move(program, caller))
			r = move_item(program, caller, NULL);
		else if (can_move(caller, program))
			r = move_item(caller, program, checked);
		else
			r = stream_await(served, room_until_ns);
	}
	return r;
}

/* If this fails, libcell cancels the program's stream when the handler returns. */
static int forward_stream(const struct request *request, struct served *served,
			  struct cell_raw *reply)
{
	const struct pending *pending;
	struct cell_stream *program;
	bool is_refused;
	int r;

	program = stream_open_on(request->program, &served->root.call, request->method,
				 request->message, &request->metadata);
	if (!program)
		return no_memory(&served->root.error, "a stream");
	r = move_items(served, program, request->checked);
	if (r < 0)
		return r;
	pending = stream_client_pending(program);
	is_refused = pending->done && pending->status < 0 && !pending->was_lost;
	outcome_relay(&served->root, pending);
	r = cell_stream_end(program, reply);
	if (is_refused)
		error_claim(&served->root.call);
	return r;
}

static int forward(const struct request *request, struct served *served, void *out)
{
	struct cell_raw *reply =
		request->method->flags & CELL_METHOD_SERVER_STREAM ? NULL : out;
	struct cell_call *call = &served->root.call;
	int r;

	if (served->stream)
		r = forward_stream(request, served, reply);
	else if (served->is_one_way)
		r = forward_post(request, call);
	else
		r = forward_unary(request, call, reply);
	/* A large request keeps its room a little longer, while earlier replies are leaving.
	 */
	if (r == 0 && served->large && !served->is_one_way)
		r = large_wait(&served->root, reply ? reply->len : served->large);
	if (r == 0 && reply && reply->len > FRAME_BODY_MAX &&
	    served->conn->outgoing_bytes > UNREAD_MAX_BYTES)
		return call_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"%s: the reply was dropped: the caller has not read %u MiB of others",
			request->method->full_name, UNREAD_MAX_BYTES >> 20);
	return r;
}

/* The handler runs already. Ops.Join gets its answer, and errors still name its method. */
static int forward_join(struct request request, const struct join *join,
			struct served *served, void *out)
{
	const struct cell_raw message = { (const uint8_t *)join, sizeof *join };
	struct cell_method method = *request.method;

	method.channel = CELL_CHANNEL_OPS;
	method.hash = cell_method_hash("cell.ops.v1.Ops/Join");
	request.method = &method;
	request.message = &message;
	return forward(&request, served, out);
}

int forward_result(struct host *host, struct cell_call *call, int status)
{
	struct served *served = list_entry(call->root, struct served, root);
	struct cell_event never = { 0 };

	/* The program may be frozen. Callers without libcell cannot tell the watchdog. */
	if (status == CELL_DEADLINE_EXCEEDED || status == CELL_CANCELLED)
		runtime_say_unanswered(host->rt, served->conn);
	if (status == CELL_UNAVAILABLE && (!host->program || host->program->is_broken))
		return cell_event_wait(call, &never);
	return status;
}

static int serve(struct host *host, struct cell_call *call, const struct type *checked,
		 const struct cell_raw *in, void *out)
{
	struct served *served = list_entry(call->root, struct served, root);
	struct request request;
	struct ticket ticket;
	struct join join;
	const bool is_join = loans_take_join(&host->loans, served, &join);
	size_t len;
	int r;

	request.user.number = 0;
	request.program = host->program;
	request.checked = checked;
	request.method = served->entry->method;
	request.message = request.method->flags & CELL_METHOD_CLIENT_STREAM ? NULL : in;
	len = request.message ? request.message->len : 0;
	if (len > FRAME_MESSAGE_MAX)
		return cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"a payload of %zu bytes; %s is not written in C and takes %u", len,
			host->rt->cell, FRAME_MESSAGE_MAX);
	if (checked && request.message) {
		r = check_message(call, checked,
				  (struct cell_bytes){ .at = in->bytes, .len = len });
		if (r < 0)
			return r;
	}
	r = request_set_metadata(&request, call->root, &host->users);
	if (r < 0)
		return r;
	r = admission_enter(&host->admission, &ticket, served, len, &call->root->error);
	if (r < 0)
		return error_blame_server(call, r);
	if (admission_is_crowded(&host->admission, 0))
		loans_recall(&host->loans);
	if (served->stream)
		user_stream_begin(&host->users, &request.user);
	r = is_join ? forward_join(request, &join, served, out)
		    : forward(&request, served, out);
	if (served->stream)
		user_stream_end(&request.user);
	admission_leave(&host->admission, &ticket);
	loans_note(host, served, len < ADMISSION_LARGE_BYTES && !request.metadata.values);
	return forward_result(host, call, r);
}

int forward_call(const void *, struct cell_call *call, void *self, const void *in, void *out)
{
	return serve(self, call, NULL, in, out);
}

int forward_checked(const void *, struct cell_call *call, void *self, const void *in,
		    void *out)
{
	const struct served *served = list_entry(call->root, struct served, root);
	struct host *host = self;

	return serve(host, call, validation_find(&host->validation, served->entry->method), in,
		     out);
}
