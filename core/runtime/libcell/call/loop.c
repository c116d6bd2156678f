#include "../base/arena_private.h"
#include "loop.h"

#include "../base/clock.h"
#include "crash.h"
#include "describe.h"
#include "hooks.h"
#include "inherited.h"
#include "server.h"
#include "tally.h"
#include "../base/sigsys.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <core.cell.h>

/*
 * The runtime of the process that TERM and INT stop. Signals through libev would only be seen
 * by its own sleep, not by ours.
 */
static _Atomic int stop_fd = -1;

static void on_stop_signal(int number)
{
	static const uint64_t one = 1;
	int saved_errno = errno;

	(void)number;
	(void)!write(atomic_load(&stop_fd), &one, sizeof one);
	errno = saved_errno;
}

static void on_stop(struct ev_loop *ev, ev_io *io, int events)
{
	struct runtime *rt = io->data;
	uint64_t count;

	(void)ev;
	(void)events;
	(void)!read(io->fd, &count, sizeof count);
	runtime_drain(rt, rt->drain_timeout_ns);
}

/* A second runtime in the process stops when its program says so. */
static int signals_watch(struct runtime *rt, struct cell_error *err)
{
	struct sigaction action = { .sa_handler = on_stop_signal, .sa_flags = SA_RESTART };
	int none = -1;

	if (rt->stop_fd >= 0)
		return 0;
	rt->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (rt->stop_fd < 0)
		return cell_fail(err, -errno, "waiting for signals: %s", strerror(errno));
	ev_io_init(&rt->stop_io, on_stop, rt->stop_fd, EV_READ);
	rt->stop_io.data = rt;
	runtime_io_start(rt, &rt->stop_io);
	if (!atomic_compare_exchange_strong(&stop_fd, &none, rt->stop_fd))
		return 0;
	(void)sigemptyset(&action.sa_mask);
	(void)sigaction(SIGTERM, &action, NULL);
	(void)sigaction(SIGINT, &action, NULL);
	return 0;
}

static void signals_unwatch(struct runtime *rt)
{
	int own = rt->stop_fd;

	if (own >= 0 && atomic_load(&stop_fd) == own) {
		(void)signal(SIGTERM, SIG_DFL);
		(void)signal(SIGINT, SIG_DFL);
		atomic_store(&stop_fd, -1);
	}
	if (own >= 0) {
		ev_io_stop(rt->ev, &rt->stop_io);
		(void)close(own);
	}
	rt->stop_fd = -1;
}

/* At the exit, LeakSanitizer waits for a child. If that fails, it reads a random status. */
static void reaping_end(void)
{
	(void)signal(SIGCHLD, SIG_DFL);
}

/* As process 1 of a sandbox, let the kernel reap orphans. */
static void pid_1_duties(const struct runtime *rt)
{
	if (getpid() != 1 || rt->reaps_children)
		return;
	if (signal(SIGCHLD, SIG_IGN) != SIG_IGN)
		(void)atexit(reaping_end);
}

static int say_ready(struct runtime *rt, struct cell_call *call)
{
	uint64_t deadline_ns = clock_coarse_ns() + CELL_CONNECT_TIMEOUT_MS * 1000000ull;
	const char *names[sizeof rt->services / sizeof *rt->services];
	struct core_ready_note note = {
		.schema = rt->schema, .services = names, .streams = true, .pulse = true
	};
	struct connection *control;
	bool has_routes = false;
	int r;

	r = runtime_control(rt, call, deadline_ns, &control);
	if (r < 0)
		return r;
	if (!rt->is_spawned)
		return call_refuse(call, CELL_FAILED_PRECONDITION,
				   "this cell was not started by cellcore; run: cell run %s",
				   rt->program);
	for (unsigned i = 0; i < rt->n_services; i++)
		names[note.n_services++] = rt->services[i]->name;
	r = server_expose(rt, call, &has_routes);
	if (r == 0)
		r = server_register_marks(rt, call, has_routes);
	if (r == 0)
		r = core_ready(call, &note);
	if (r == 0 && rt->control)
		inherited_move(rt->control);
	return r;
}

int runtime_run(struct runtime *rt, struct call_root *root)
{
	int r = signals_watch(rt, &root->error);

	rt->is_serving = true;
	while (r == 0 && !rt->must_stop)
		r = runtime_wait(rt, root, &rt->runner, UINT64_MAX);
	signals_unwatch(rt);
	wheel_disarm(&rt->wheel, &rt->drain_timer);
	wheel_disarm(&rt->wheel, &rt->look_timer);
	rt->is_serving = false;
	if (r == 0 && rt->stop_status)
		r = cell_fail(&root->error, rt->stop_status, "cellcore is gone");
	return r;
}

/* cell-sandbox may name a call that must succeed before we are ready: "CELL METHOD". */
static int start_check(struct cell_call *call)
{
	static struct cell_ref none = { .cell = "" };
	const char *check = getenv("CELL_START_CHECK") ?: "", *space = strchr(check, ' ');
	const uint8_t *reply;
	const char *cell;
	size_t len;

	if (!space)
		return 0;
	cell = cell_arena_strndup(cell_arena(call), check, (size_t)(space - check));
	return cell ? cell_invoke_bytes(cell_to(call, cell, 0), &none, CELL_CHANNEL_APP,
					space + 1, (const uint8_t *)"", 0, &reply, &len)
		    : cell_refuse(call, -ENOMEM, "no memory to start");
}

int cell_loop_run(struct cell_call *call)
{
	struct call_root *root = call->root;
	struct runtime *rt = root->rt;
	int stopped, r;

	if (!rt)
		return root->error.code;
	if (describe_is_wanted())
		return describe_write(call);
	r = start_check(call);
	if (r < 0)
		return r;
	cell_sigsys_install(rt->program);
	cell_crash_watch(rt);
	pid_1_duties(rt);
	/* Before others hear of us: process 1 of a sandbox loses signals that it does not
	 * watch. */
	r = signals_watch(rt, &root->error);
	r = r < 0 ? r : say_ready(rt, call);
	if (r < 0) {
		signals_unwatch(rt);
		return r;
	}
	cell_log(CELL_LOG_INFO, "server", "ready", "services=%u instance=%" PRIu64,
		 rt->n_services, rt->instance);
	r = runtime_run(rt, root);
	if (r == 0)
		tally_hand_over(call, rt);
	stopped = rt->linked ? linked_hook.stop(rt, call) : 0;
	return r < 0 ? r : stopped;
}

void cell_loop_stop(struct cell_call *call)
{
	if (call->root->rt)
		runtime_drain(call->root->rt, call->root->rt->drain_timeout_ns);
}

struct ev_loop *cell_loop_ev(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;

	if (!rt)
		return NULL;
	runtime_share_ev(rt);
	return rt->ev;
}

int cell_spawn_task(struct cell_call *call, void (*fn)(struct cell_call *, void *),
		    void *userdata)
{
	struct runtime *rt = call->root->rt;
	struct spawned *spawned;

	if (!rt)
		return call->root->error.code;
	if (rt->is_closing)
		return call_refuse(call, CELL_CANCELLED,
				   "cannot start a task: the program is closing");
	spawned = calloc(1, sizeof *spawned);
	if (!spawned)
		return CELL_RESOURCE_EXHAUSTED;
	cell_arena_init(&spawned->root.arena, 0);
	if (rt->n_serving >= RUNTIME_SERVED_KEPT)
		arena_start_small(&spawned->root.arena);
	call_root_init(&spawned->root, rt, &rt->self, UINT64_MAX);
	spawned->fn = fn;
	spawned->userdata = userdata;
	list_append(&rt->spawned, &spawned->node);
	rt->n_serving++;
	return 0;
}

void cell_set_health(struct cell_call *call, const char *reason)
{
	struct runtime *rt = call->root->rt;
	size_t len;

	if (!rt)
		return;
	if (!reason)
		reason = "";
	if (strcmp(rt->health, reason) == 0)
		return;
	/* A text that ends inside a character could not be sent. */
	len = strnlen(reason, sizeof rt->health - 1);
	while (len > 1 && ((unsigned char)reason[len] & 0xc0) == 0x80)
		len--;
	if ((rt->health[0] == '\0') != (*reason == '\0'))
		rt->health_since_ns = clock_now_ns();
	(void)snprintf(rt->health, sizeof rt->health, "%.*s", (int)len, reason);
	condition_wake(&rt->health_changed);
}

void cell_on_log_source(struct cell_call *call, cell_log_source_fn *fn, void *userdata)
{
	struct runtime *rt = call->root->rt;

	if (!rt)
		return;
	rt->on_log_source = fn;
	rt->log_source_userdata = userdata;
}
