#include "daemon.h"

#include "control.h"
#include "shutdown.h"
#include "spawn.h"
#include "step.h"
#include "stop_report.h"
#include "watch.h"

#include "../../runtime/machine/processes.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <unistd.h>

/* Bytes that decoding one control packet and encoding its answer may take. */
#define ARENA_MAX (256u * 1024)
/* Processes forked in one turn of the loop. Each takes about a millisecond. */
#define SPAWNS_PER_TURN 16

/* Work and outcomes cause each other, so do both until none is left. */
static void settle_kernel(struct daemon *daemon)
{
	struct kernel *kernel = &daemon->kernel;
	struct kernel_instance *instance;
	struct kernel_request *request;
	unsigned work, spawns = 0;

	for (;;) {
		request = broker_next_outcome(kernel);
		if (request) {
			control_outcome(daemon, request);
			continue;
		}
		if (spawns == SPAWNS_PER_TURN) {
			if (!list_is_empty(&kernel->work) && !ev_is_active(&daemon->again)) {
				ev_timer_set(&daemon->again, 0, 0);
				ev_timer_start(daemon->loop, &daemon->again);
			}
			return;
		}
		instance = step_next_work(kernel, clock_ns(CLOCK_MONOTONIC), &work);
		if (!instance)
			return;
		spawns += (work & KERNEL_WORK_SPAWN) != 0;
		spawn_work(daemon, instance, work);
	}
}

static void settle_log(struct daemon *daemon)
{
	bool is_new = daemon->log_is_new;

	if (!is_new && !daemon->log_is_behind)
		return;
	daemon->log_is_new = daemon->log_is_behind = false;
	spawn_log(daemon, is_new);
}

static void settle_dropped(struct daemon *daemon)
{
	struct process *process;

	list_walk(process, &daemon->dropped, struct process, in_daemon)
		process_free(process);
}

static void settle_timer(struct daemon *daemon)
{
	uint64_t due_ns = kernel_next_due(&daemon->kernel),
		 now_ns = clock_ns(CLOCK_MONOTONIC);

	ev_timer_stop(daemon->loop, &daemon->timer);
	if (due_ns == 0)
		return;
	ev_now_update(daemon->loop);
	ev_timer_set(&daemon->timer, due_ns > now_ns ? (double)(due_ns - now_ns) / 1e9 : 0,
		     0);
	ev_timer_start(daemon->loop, &daemon->timer);
}

void daemon_settle(struct daemon *daemon)
{
	/* Events that happen during a turn are settled by that turn. */
	if (daemon->is_settling)
		return;
	daemon->is_settling = true;
	step_tick(&daemon->kernel, clock_ns(CLOCK_MONOTONIC));
	settle_kernel(daemon);
	settle_log(daemon);
	watch_pump(daemon);
	/* Telling watchers and the log may have dropped some of them. */
	settle_kernel(daemon);
	settle_dropped(daemon);
	settle_timer(daemon);
	daemon->is_settling = false;
	daemon->hooks->on_settled(daemon);
}

void daemon_stop(struct daemon *daemon, uint64_t grace_ns)
{
	if (!daemon->kernel.is_stopping) {
		cell_log(CELL_LOG_INFO, "daemon", "stopping", "grace_ms=%llu",
			 (unsigned long long)(grace_ns / MS));
		stop_report_begin(daemon);
		daemon->hooks->on_stopping();
	}
	shutdown_begin(&daemon->kernel, grace_ns, clock_ns(CLOCK_MONOTONIC));
}

int daemon_peer(const struct daemon *daemon, int fd, struct sock_creds *ret_creds,
		struct cell_error *err)
{
	int r = sock_peer(fd, ret_creds, err);

	if (r == 0 && ret_creds->uid == daemon->uid_unmapped && ret_creds->uid != daemon->uid)
		return cell_fail(err, CELL_PERMISSION_DENIED, "the client's user has no uid on this node");
	return r;
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	daemon_settle(timer->data);
}

void daemon_init(struct daemon *daemon, const struct daemon_hooks *hooks)
{
	daemon->hooks = hooks;
	daemon->listener = -1;
	daemon->uid = geteuid();
	kernel_init(&daemon->kernel, &daemon->conf, hooks->lookup, daemon);
	daemon->kernel.data_marks = hooks->data_marks;
	daemon->kernel.is_traced = processes_is_traced;
	list_init(&daemon->processes);
	list_init(&daemon->dropped);
	list_init(&daemon->spawns);
	cell_arena_init(&daemon->arena, ARENA_MAX);
	ev_timer_init(&daemon->timer, on_timer, 0, 0);
	ev_timer_init(&daemon->again, on_timer, 0, 0);
	ev_timer_init(&daemon->accept_again, on_timer, 0, 0);
	daemon->timer.data = daemon->again.data = daemon;
}

void daemon_close(struct daemon *daemon)
{
	struct process *process;
	struct spawn *spawn;

	daemon->is_settling = true; /* this is the last turn */
	list_walk(process, &daemon->processes, struct process, in_daemon)
		process_drop(process, "the node has stopped");
	settle_kernel(daemon);
	settle_dropped(daemon);
	list_walk(spawn, &daemon->spawns, struct spawn, in_daemon)
		spawn_free(spawn);
}

void daemon_deinit(struct daemon *daemon)
{
	kernel_deinit(&daemon->kernel);
	meters_close(&daemon->meters);
	ev_io_stop(daemon->loop, &daemon->on_client);
	fd_close(&daemon->listener);
	auth_key_wipe(daemon->key);
	cell_arena_deinit(&daemon->arena);
}
