#include "callstate.h"
#include "../base/clock.h"
#include "crash.h"
#include "hooks.h"
#include "inherited.h"
#include "invoke.h"
#include "outcome.h"
#include "payload.h"
#include "slot.h"
#include "stream.h"
#include "ticket.h"

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/error_mark.h>
#include <cell/test_node.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void call_root_end_children(struct call_root *root)
{
	if (root->tables)
		tables_hook.end(root);
	if (root->slots)
		slots_end(&root->slots);
	if (root->outcome)
		outcome_free(root);
	root->has_extras = false;
	while (!list_is_empty(&root->pendings))
		pending_drop(list_entry(root->pendings.next, struct pending, in_root), true);
	streams_free(root);
	while (!list_is_empty(&root->payloads))
		payload_unlist(root->payloads.next);
}

void call_root_deinit(struct call_root *root)
{
	call_root_end_children(root);
	cell_arena_deinit(&root->arena);
}

void call_root_cancel(struct call_root *root, int status)
{
	if (root->is_cancelled)
		return;
	root->is_cancelled = true;
	root->cancel_status = status;
	runtime_wake(root->rt, root->waiter);
}

/*
 * A root call without a runtime (no memory, no epoll) still has to be one: every stub
 * then reports why. It is never written to, except for its error.
 */
static struct call_root *root_without_runtime(const struct cell_error *err)
{
	static const struct cell_peer nobody = { .cell = "", .node = "", .principal = "" };
	static struct call_root broken;

	if (broken.call.root == NULL)
		call_root_init(&broken, NULL, &nobody, UINT64_MAX);
	broken.error = *err;
	return &broken;
}

static _Thread_local struct cell_call *thread_root;

struct cell_call *cell_thread_root(void)
{
	return thread_root;
}

struct cell_call *cell_open(const char *program)
{
	static atomic_bool has_name;
	struct call_root *root = calloc(1, sizeof *root);
	struct cell_error err = { 0 };
	struct runtime *rt;

	/* A later thread does not rename the log, to which others may be writing. */
	if (!atomic_exchange(&has_name, true) || gettid() == getpid())
		cell_log_init(program);
	if (!root) {
		(void)cell_fail(&err, -ENOMEM, "opening '%s'", program);
		return &root_without_runtime(&err)->call;
	}
	if (runtime_new(&rt, program, &err) < 0) {
		free(root);
		return &root_without_runtime(&err)->call;
	}
	cell_arena_init(&root->arena, 0);
	call_root_init(root, rt, &rt->self, UINT64_MAX);
	rt->root = root;
	if (inherited_exists())
		cell_crash_watch(rt);
	if (!thread_root)
		thread_root = &root->call;
	return &root->call;
}

void cell_close(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;
	struct call_root *root;

	if (!rt)
		return;
	root = rt->root;
	if (!task_is_on_first_stack(rt->tasks)) {
		/* We stand on what would be freed: whoever opened it does that. */
		call_root_cancel(root, CELL_CANCELLED);
		runtime_cancel_tasks(rt);
		return;
	}
	if (&outbox_hook)
		outbox_hook.close(&root->call);
	if (rt->linked)
		linked_hook.close(rt, call);
	if (rt->recorder)
		recorder_hook.close(rt);
	call_root_end_children(root);
	runtime_close(rt);
	call_root_deinit(root);
	runtime_free(rt);
	if (thread_root == &root->call)
		thread_root = NULL;
	free(root);
}

static struct cell_call *derive(struct cell_call *call)
{
	struct cell_call *copy = cell_arena_alloc(&call->root->arena, sizeof *copy);

	if (!copy) {
		(void)cell_fail(&call->root->error, -ENOMEM, "a derived call");
		return call;
	}
	*copy = *call;
	return copy;
}

/*
 * What a time that somebody asked for is counted from: the coarse clock, by which deadlines
 * are told to the other side, unless the kernel's tick is late and that one is behind.
 */
static uint64_t never_early_ns(void)
{
	uint64_t coarse = clock_coarse_ns(), now = clock_now_ns();

	return coarse > now ? coarse : now;
}

struct cell_call *cell_within_ms(struct cell_call *call, uint64_t ms)
{
	struct cell_call *copy = derive(call);
	uint64_t ns;

	if (__builtin_mul_overflow(ms, 1000000ull, &ns) ||
	    __builtin_add_overflow(ns, never_early_ns(), &ns))
		return copy;
	copy->deadline_ns = deadline_min(call->deadline_ns, ns);
	return copy;
}

struct cell_call *cell_stale_ms(struct cell_call *call, uint64_t ms)
{
	struct cell_call *copy = derive(call);

	/* Without memory for a copy, CALL must not become staler than it is. */
	if (copy != call || ms < call->max_age_ms)
		copy->max_age_ms = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
	return copy;
}

struct cell_call *cell_to(struct cell_call *call, const char *cell, uint64_t instance)
{
	struct cell_call *copy = derive(call);

	copy->to_cell = cell_arena_strdup(&call->root->arena, cell);
	copy->to_instance = instance;
	copy->pool = NULL;
	return copy;
}

struct cell_call *cell_to_default(struct cell_call *call)
{
	struct cell_call *copy = call->to_cell || call->pool ? derive(call) : call;

	if (copy != call)
		*copy = (struct cell_call){ .root = call->root,
					    .deadline_ns = call->deadline_ns,
					    .context = call->context,
					    .page = call->page,
					    .ticket = call->ticket,
					    .max_age_ms = call->max_age_ms };
	return copy;
}

/* Without memory for a copy, CALL itself loses its ticket: it must not send the wrong one. */
struct cell_call *cell_with_ticket(struct cell_call *call, struct cell_ticket *ticket)
{
	struct cell_call *copy = derive(call);

	copy->ticket = ticket && copy != call ? &ticket->bytes : NULL;
	return copy;
}

struct cell_call *cell_without_user(struct cell_call *call)
{
	return cell_with_ticket(call, NULL);
}

struct cell_arena *cell_arena(struct cell_call *call)
{
	return &call->root->arena;
}

struct cell_arena_mark cell_mark(struct cell_call *call)
{
	return cell_arena_mark(&call->root->arena);
}

void cell_rewind(struct cell_call *call, struct cell_arena_mark mark)
{
	struct call_root *root = call->root;

	if (list_is_empty(&root->pendings) && list_is_empty(&root->streams))
		cell_arena_rewind(&root->arena, mark);
	else
		futures_rewind(root, mark);
}

const struct cell_error *cell_error(const struct cell_call *call)
{
	return &call->root->error;
}

struct cell_error *cell_error_slot(struct cell_call *call)
{
	return &call->root->error;
}

int cell_refuse(struct cell_call *call, int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)outcome_refuse(call->root, code, format, args);
	va_end(args);
	outcome_claim(call->root);
	return code;
}

int cell_append_bytes(struct cell_call *call, size_t *n, void *items, const void *item,
		      size_t size)
{
	void *list;

	memcpy(&list, items, sizeof list);
	list = arena_extend(cell_arena(call), list, *n * size, item, size);
	if (!list)
		return call_refuse(call, -ENOMEM, "no memory for a list of %zu items",
				   *n + 1);
	memcpy(items, &list, sizeof list);
	++*n;
	return 0;
}

int call_refuse(struct cell_call *call, int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)outcome_refuse(call->root, code, format, args);
	va_end(args);
	/* With these, the library reports its own limits and the program's mistakes. */
	if (code == CELL_RESOURCE_EXHAUSTED || code == CELL_FAILED_PRECONDITION)
		return error_blame_server(call, code);
	return code;
}

int cell_exit(struct cell_call *call, int err)
{
	if (err) {
		struct runtime *rt = call->root->rt;
		const struct cell_error error = *cell_error(call);
		const char *text = error.code == err && error.text[0] ? error.text
								      : cell_status_name(err);

		fprintf(stderr, "%s: %s\n", rt ? rt->program : "cell", text);
		if (rt)
			runtime_say_failed(rt, call, err, text);
	}
	cell_close(call);
	return cell_status_exit_code(err);
}

const struct cell_peer *cell_call_peer(const struct cell_call *call)
{
	return call->root->peer;
}

uint64_t cell_call_left_ns(const struct cell_call *call)
{
	uint64_t now;

	if (call->deadline_ns == UINT64_MAX)
		return UINT64_MAX;
	now = clock_now_ns();
	return now < call->deadline_ns ? call->deadline_ns - now : 0;
}

bool cell_call_is_cancelled(const struct cell_call *call)
{
	return call->root->is_cancelled || cell_call_left_ns(call) == 0;
}

int cell_sleep_ms(struct cell_call *call, uint64_t ms)
{
	struct call_root *root = call->root;
	uint64_t until = never_early_ns() + ms * 1000000ull;
	struct waiter *slot;
	int r;

	if (!root->rt)
		return root->error.code;
	r = runtime_wait(root->rt, root, &slot, deadline_min(until, call->deadline_ns));
	if (r == CELL_DEADLINE_EXCEEDED && until <= call->deadline_ns)
		return 0;
	if (r < 0)
		return call_refuse(call, r, "sleeping: %s", runtime_why(r));
	return 0;
}

struct readable {
	ev_io io;
	struct runtime *rt;
	struct waiter *waiter;
};

static void on_fd_readable(struct ev_loop *ev, ev_io *io, int events)
{
	struct readable *readable = io->data;

	(void)events;
	ev_io_stop(ev, io);
	runtime_wake(readable->rt, readable->waiter);
}

static int wait_for(struct cell_call *call, int fd, int events, const char *what)
{
	struct call_root *root = call->root;
	struct readable readable = { .rt = root->rt };
	int r;

	if (!root->rt)
		return root->error.code;
	ev_io_init(&readable.io, on_fd_readable, fd, events);
	readable.io.data = &readable;
	runtime_io_start(root->rt, &readable.io);
	r = runtime_wait(root->rt, root, &readable.waiter, call->deadline_ns);
	ev_io_stop(root->rt->ev, &readable.io);
	if (r < 0)
		return call_refuse(call, r, "waiting for %s: %s", what, runtime_why(r));
	return 0;
}

int cell_event_wait(struct cell_call *call, struct cell_event *event)
{
	struct call_root *root = call->root;
	struct waiter *waiter = NULL;
	int r = 0;

	if (!root->rt)
		return root->error.code;
	cell_assert(!event->waiter);
	if (!event->has_happened) {
		event->waiter = &waiter;
		r = runtime_wait(root->rt, root, &waiter, call->deadline_ns);
		event->waiter = NULL;
	}
	if (r < 0)
		return call_refuse(call, r, "waiting: %s", runtime_why(r));
	event->has_happened = false;
	return 0;
}

void cell_event_set(struct cell_event *event)
{
	struct waiter **waiter = event->waiter;

	event->has_happened = true;
	if (waiter && *waiter)
		runtime_wake((*waiter)->rt, *waiter);
}

int cell_wait_readable(struct cell_call *call, int fd)
{
	return wait_for(call, fd, EV_READ, "input");
}

int cell_wait_writable(struct cell_call *call, int fd)
{
	return wait_for(call, fd, EV_READ | EV_WRITE, "room for output");
}

const uint8_t *cell_call_trace(const struct cell_call *call)
{
	return call->root->has_trace ? call->root->trace : NULL;
}

void cell_call_set_trace(struct cell_call *call, const uint8_t *trace)
{
	call->root->has_trace = trace != NULL;
	if (trace)
		memcpy(call->root->trace, trace, sizeof call->root->trace);
	call->root->is_traced = true;
	if (call->root->rt)
		task_set_trace(call->root->rt->tasks, trace);
}

const uint8_t *cell_call_idempotency_key(const struct cell_call *call, size_t *ret_len)
{
	*ret_len = call->root->idempotency_key_len;
	return call->root->idempotency_key;
}
