#include "spawn.h"

#include "process.h"
#include "spawn_child.h"
#include "step.h"
#include "stop_report.h"

#include "../../runtime/machine/processes.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/log_output.h>
#include <cell/internal/pidfd.h>
#include <cell/internal/spread.h>
#include <cell/internal/text.h>
#include <cell/log.h>
#include <core.cell.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* A cgroup is busy for some milliseconds after its last process. */
#define CLEANUP_EVERY_S 0.1
#define CLEANUPS_MAX 50
/* Ended instances whose last output is kept for a log cell. */
#define LOGS_KEPT_MAX 64

/* ---- starting ------------------------------------------------------------------------- */

struct spawn *spawn_add(struct daemon *daemon, struct kernel_instance *instance)
{
	struct spawn *spawn = calloc(1, sizeof *spawn);

	if (!spawn)
		return NULL;
	spawn->daemon = daemon;
	spawn->instance = instance;
	spawn->pidfd = spawn->cell_pidfd = spawn->log = spawn->log_end = spawn->status = -1;
	if (instance)
		instance->userdata = spawn;
	if (instance && kernel_instance_manifest(instance)) {
		spawn->log_rate = kernel_instance_manifest(instance)->log_rate;
		spawn->log_size_bytes = kernel_instance_manifest(instance)->log_size_bytes;
	}
	list_append(&daemon->spawns, &spawn->in_daemon);
	return spawn;
}

static struct spawn *spawn_new(struct daemon *daemon, struct kernel_instance *instance)
{
	struct spawn *spawn = spawn_add(daemon, instance);

	if (!spawn)
		return NULL;
	spawn->id = instance->id;
	(void)snprintf(spawn->cell, sizeof spawn->cell, "%s", instance->cell->name);
	(void)kernel_instance_name(instance, spawn->name);
	if (daemon->cgroups.version != CELL_CGROUP_NONE)
		(void)cell_cgroup_init(&spawn->cgroup, &daemon->cgroups, daemon->group,
				       instance->cell->name, (uint32_t)instance->id, NULL);
	return spawn;
}

static int spawn_fork(struct spawn *spawn, struct child *child, struct cell_error *err)
{
	spawn->pid = fork();
	if (spawn->pid == 0)
		child_run(child);
	if (spawn->pid < 0)
		return cell_fail(err, -errno, "fork: %s", strerror(errno));
	spawn->pidfd = pidfd_open(spawn->pid, 0);
	if (spawn->pidfd < 0) {
		int r = cell_fail(err, -errno, "pidfd_open: %s", strerror(errno));

		(void)kill(spawn->pid, SIGKILL);
		(void)waitpid(spawn->pid, NULL, 0);
		return r;
	}
	spawn->metered_bytes = child->metered_bytes;
	spawn->log = child->log[0];
	spawn->log_end = child->log[1];
	spawn->status = child->status[0];
	child->log[0] = child->log[1] = child->status[0] = -1;
	return 0;
}

static int start(struct daemon *daemon, struct kernel_instance *instance, struct child *child,
		 struct cell_error *err)
{
	struct process *process;
	struct spawn *spawn;
	int r, fd;

	r = child_prepare(daemon, instance, child, err);
	if (r < 0)
		return r;
	spawn = spawn_new(daemon, instance);
	if (!spawn)
		return cell_fail(err, -ENOMEM, "starting %s", instance->cell->name);
	fd = child->control[0];
	child->control[0] = -1;
	r = process_new(daemon, fd, instance, 0, &process, err);
	if (r == 0) {
		r = spawn_fork(spawn, child, err);
		if (r < 0)
			process_drop(process, err->text);
	}
	if (r < 0) {
		spawn_free(spawn);
		return r;
	}
	spawn_watch(spawn);
	return 0;
}

/* On failure the kernel is told that INSTANCE has ended. */
static void spawn_start(struct daemon *daemon, struct kernel_instance *instance)
{
	struct kernel_end end = { .is_clean = false };
	struct cell_error err = { 0 };
	struct child child;

	if (start(daemon, instance, &child, &err) == 0) {
		cell_log(CELL_LOG_INFO, "spawn", "spawned", "instance=%s/%" PRIu64,
			 instance->cell->name, instance->id);
		kernel_instance_spawned(&daemon->kernel, instance, clock_ns(CLOCK_MONOTONIC));
		spawn_log(daemon, false);
	} else {
		end.reason = err.text;
		cell_log(CELL_LOG_ERR, "spawn", "spawn_failed", "instance=%s/%" PRIu64
			 " reason=\"%s\"", instance->cell->name, instance->id,
			 QUOTED(err.text));
		step_ended(&daemon->kernel, instance, &end,
				      clock_ns(CLOCK_MONOTONIC));
	}
	child_close(&child);
	cell_arena_reset(&daemon->arena);
}

int spawn_ready(struct process *process, const struct sock_creds *creds,
		struct cell_error *err)
{
	struct kernel_instance *instance = process->asker.instance;
	struct daemon *daemon = process->daemon;
	struct pollfd at = { .fd = process->fd };
	struct spawn *spawn = instance->userdata;
	int pidfd;

	if (instance->ready_ns)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "Ready was sent twice");
	pidfd = pidfd_open(creds->pid, 0);
	if (pidfd < 0)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "process %ld: %s", (long)creds->pid,
				 strerror(errno));
	/* If it has died and its pid was reused, its end of the socket is closed. */
	if (poll(&at, 1, 0) > 0 && (at.revents & (POLLHUP | POLLERR))) {
		(void)close(pidfd);
		return cell_fail(err, CELL_UNAVAILABLE, "%s has just ended", spawn->name);
	}
	fd_close(&spawn->cell_pidfd);
	spawn->cell_pidfd = pidfd;
	instance->asker = &process->asker;
	instance->pid = creds->pid;
	instance->uid = creds->uid;
	if (strcmp(spawn->cell, daemon->conf.log) == 0)
		daemon->log_is_new = true;
	return 0;
}

/* ---- ending --------------------------------------------------------------------------- */

/* TERM goes to the cell. bwrap would die of it at once, and take the cell with it. */
static void spawn_term(struct spawn *spawn)
{
	int pidfd = spawn->cell_pidfd;

	if (pidfd < 0 && spawn->daemon->conf.sandbox != SANDBOX_BWRAP)
		pidfd = spawn->pidfd;
	if (pidfd >= 0)
		(void)pidfd_send_signal(pidfd, SIGTERM, NULL, 0);
}

static void spawn_kill(struct spawn *spawn)
{
	if (spawn->cell_pidfd >= 0)
		(void)pidfd_send_signal(spawn->cell_pidfd, SIGKILL, NULL, 0);
	if (spawn->pidfd >= 0)
		(void)pidfd_send_signal(spawn->pidfd, SIGKILL, NULL, 0);
}

static void memory_reason(uint64_t limit_bytes, char *out, size_t size)
{
	(void)snprintf(out, size, "out of memory: [limits] memory is %" PRIu64 " MiB",
		       limit_bytes >> 20);
}

void spawn_on_exceeded(struct meter *meter)
{
	struct spawn *spawn = list_entry(meter, struct spawn, meter);
	struct daemon *daemon = spawn->daemon;

	memory_reason(spawn->metered_bytes, spawn->failure, sizeof spawn->failure);
	kernel_instance_kill(&daemon->kernel, spawn->instance, spawn->failure,
			     clock_ns(CLOCK_MONOTONIC));
	daemon_settle(daemon);
}

void spawn_tell(const struct kernel_instance *instance, enum frame_kind kind,
		const char *method, const void *message)
{
	struct cell_error err = { 0 };

	if (instance->asker)
		(void)process_order(process_of(instance->asker), kind, method, message, NULL, 0, NULL, &err);
}

void spawn_work(struct daemon *daemon, struct kernel_instance *instance, unsigned work)
{
	const struct core_drain_order drain = { .timeout_ms = instance->drain_ns / MS };
	const struct core_deployed_note deployed = { .shed_ms = instance->cell->shed_ms };
	struct spawn *spawn = instance->userdata;

	if (work & KERNEL_WORK_TELL)
		spawn_tell(instance, FRAME_ONE_WAY, "Deployed", &deployed);
	if (work & KERNEL_WORK_SPAWN)
		spawn_start(daemon, instance);
	else if (!spawn)
		return;
	else if (work & KERNEL_WORK_KILL)
		spawn_kill(spawn);
	else if (work & KERNEL_WORK_TERM)
		spawn_term(spawn);
	else if (work & KERNEL_WORK_DRAIN)
		spawn_tell(instance, FRAME_ONE_WAY, "Drain", &drain);
	else if (work & KERNEL_WORK_ASK)
		spawn_tell(instance, FRAME_REQUEST, "Pulse", &(struct common_empty){ 0 });
}

/* If TEXT has KEY, copy what follows it, up to the next quote, to OUT. */
static void status_take(const char *text, const char *key, char *out, size_t size)
{
	const char *at = strstr(text, key);

	if (!at)
		return;
	at += strlen(key);
	(void)snprintf(out, size, "%.*s", (int)strcspn(at, "\""), at);
}

/*
 * bwrap reports its child's pid here, so that TERM reaches a cell that is not ready yet.
 * cell-sandbox reports what it has checked, and why it failed. False at the end of the pipe.
 */
static bool status_read(struct spawn *spawn)
{
	static const char pid_key[] = "\"child-pid\": ";
	struct daemon *daemon = spawn->daemon;
	char text[CELL_ERROR_TEXT_MAX + 128];
	ssize_t n = read(spawn->status, text, sizeof text - 1);
	char *at;

	if (n <= 0)
		return n < 0 && (errno == EAGAIN || errno == EINTR);
	text[n] = 0;
	at = strstr(text, pid_key);
	if (at && spawn->cell_pidfd < 0)
		spawn->cell_pidfd =
			pidfd_open((pid_t)strtol(at + strlen(pid_key), NULL, 10), 0);
	status_take(text, "\"checked-user\": \"", daemon->checked_user,
		    sizeof daemon->checked_user);
	status_take(text, "\"failure\": \"", spawn->failure, sizeof spawn->failure);
	return true;
}

static void on_status(struct ev_loop *loop, ev_io *io, int)
{
	struct spawn *spawn = list_entry(io, struct spawn, on_status);

	if (status_read(spawn))
		return;
	ev_io_stop(loop, &spawn->on_status);
	fd_close(&spawn->status);
}

/*
 * Put the result of waitid() into words. bwrap exits with 128 plus its child's signal.
 * Returns whether its log needs the reason, because it was killed. After a crash during the
 * start, the program's own last line tells more, and `cell run` quotes it.
 */
static bool end_reason(const struct spawn *spawn, const siginfo_t *info, char *out,
		       size_t size)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(spawn->instance);
	struct cell_cgroup_usage usage = { 0 };
	int status = info->si_status;
	bool is_signal = info->si_code != CLD_EXITED;

	if (!is_signal && status > 128 && status < 128 + NSIG &&
	    spawn->daemon->conf.sandbox == SANDBOX_BWRAP) {
		is_signal = true;
		status -= 128;
	}
	if (spawn->cgroup.path[0])
		(void)cell_cgroup_usage(&spawn->cgroup, &usage);
	if (spawn->failure[0])
		(void)snprintf(out, size, "%s", spawn->failure);
	else if (usage.oom_kills > 0)
		memory_reason(manifest ? manifest->memory_bytes : 0, out, size);
	else if (is_signal)
		(void)snprintf(out, size, "killed by SIG%s",
			       sigabbrev_np(status) ? sigabbrev_np(status) : "?");
	else if (status == 127) /* from a failed exec, or from the dynamic linker */
		(void)snprintf(out, size, "exited with status 127: a program or library is missing");
	else
		(void)snprintf(out, size, "exited with status %d", status);
	return usage.oom_kills > 0 ||
	       (is_signal && (spawn->instance->ready_ns || spawn->failure[0]));
}

/*
 * End the instance's own log with REASON. The cell shares the descriptor's flags, and may
 * have made it block. The line is lost if the pipe is full.
 */
static void log_killed(const struct spawn *spawn, const char *reason)
{
	char line[PIPE_BUF];
	int len = snprintf(line, sizeof line,
			   "level=err cell=%s sub=cellcore event=killed instance=%" PRIu64
			   " reason=\"%s\"\n",
			   spawn->cell, spawn->id, QUOTED(reason));

	if (fcntl(spawn->log_end, F_SETFL, O_NONBLOCK | O_APPEND) == 0)
		(void)!write(spawn->log_end, line, (size_t)len);
}

static void on_cleanup(struct ev_loop *, ev_timer *timer, int)
{
	struct spawn *spawn = list_entry(timer, struct spawn, on_cleanup);
	struct daemon *daemon = spawn->daemon;
	int r = spawn->cgroup.path[0] ? cell_cgroup_remove(&spawn->cgroup) : 0;

	if (r == -EBUSY && ++spawn->cleanups < CLEANUPS_MAX) {
		(void)cell_cgroup_kill(&spawn->cgroup);
		return;
	}
	if (r < 0)
		cell_log(CELL_LOG_WARN, "spawn", "cgroup_stays", "instance=%s reason=\"%s\"",
			 spawn->name, strerror(-r));
	ev_timer_stop(daemon->loop, &spawn->on_cleanup);
	if (spawn->log < 0)
		spawn_free(spawn);
	daemon_settle(daemon);
}

/* If too many logs of ended instances are unread, drop the oldest. */
static void logs_trim(struct daemon *daemon)
{
	struct spawn *spawn, *oldest = NULL;
	unsigned n = 0;

	list_walk(spawn, &daemon->spawns, struct spawn, in_daemon) {
		if (spawn->instance || spawn->log < 0)
			continue;
		if (!oldest)
			oldest = spawn;
		n++;
	}
	if (n <= LOGS_KEPT_MAX)
		return;
	fd_close(&oldest->log);
	if (!ev_is_active(&oldest->on_cleanup))
		spawn_free(oldest);
}

/* Kill what the leader of SESSION left behind. Only needed without a cgroup. */
static void session_kill(pid_t session)
{
	struct processes processes = { 0 };

	processes_add_left(&processes, session);
	processes_signal(&processes, SIGKILL);
	processes_free(&processes);
}

static bool has_port_error(const struct kernel_instance *instance, const siginfo_t *info)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(instance);

	return manifest && manifest->port != CELL_PORT_NONE && instance->was_asked_to_end &&
	       info->si_code == CLD_EXITED && info->si_status == PORT_EXIT_FAILED;
}

/* The process is gone. Its cgroup and its unread stderr are left. */
static void spawn_ended(struct spawn *spawn, const siginfo_t *info)
{
	struct kernel_instance *instance = spawn->instance;
	struct daemon *daemon = spawn->daemon;
	const bool is_port_error = has_port_error(instance, info);
	char reason[CELL_ERROR_TEXT_MAX];
	struct kernel_end end = {
		.is_clean = is_port_error || (info->si_code == CLD_EXITED && info->si_status == 0),
		.is_port_error = is_port_error,
		.is_upgrading = !instance->ready_ns && daemon->hooks->is_upgrading(),
		.reason = reason,
	};

	if (spawn->status >= 0)
		(void)status_read(spawn);
	/* The sandbox may be the cause. The next start checks it again, and can explain. */
	if (!instance->ready_ns)
		daemon->checked_user[0] = 0;
	if (end_reason(spawn, info, reason, sizeof reason) && !instance->was_asked_to_end &&
	    !daemon->kernel.is_stopping)
		log_killed(spawn, instance->reason[0] ? instance->reason : reason);
	if (daemon->kernel.is_stopping)
		stop_report_ended(daemon, instance, end.is_clean && !is_port_error);
	fd_close(&spawn->log_end);
	cell_log(end.is_clean ? CELL_LOG_INFO : CELL_LOG_WARN, "spawn", "ended",
		 "instance=%s reason=\"%s\"", spawn->name,
		 QUOTED(reason));
	meter_stop(&spawn->meter);
	ev_io_stop(daemon->loop, &spawn->on_exit);
	ev_io_stop(daemon->loop, &spawn->on_status);
	fd_close(&spawn->pidfd);
	fd_close(&spawn->cell_pidfd);
	if (spawn->is_logged)
		fd_close(&spawn->log);
	process_finish(daemon, instance, reason);
	instance->userdata = NULL;
	spawn->instance = NULL;
	step_ended(&daemon->kernel, instance, &end, clock_ns(CLOCK_MONOTONIC));
	/* Kill the processes that it left behind. */
	if (spawn->cgroup.path[0])
		(void)cell_cgroup_kill(&spawn->cgroup);
	else if (daemon->conf.sandbox != SANDBOX_BWRAP)
		session_kill(spawn->pid);
	ev_timer_start(daemon->loop, &spawn->on_cleanup);
	logs_trim(daemon);
}

static void on_exit_seen(struct ev_loop *, ev_io *io, int)
{
	struct spawn *spawn = list_entry(io, struct spawn, on_exit);
	struct daemon *daemon = spawn->daemon;
	siginfo_t info = { 0 };

	if (waitid(P_PIDFD, (id_t)spawn->pidfd, &info, WEXITED | WNOHANG) < 0)
		info = (siginfo_t){ .si_code = CLD_KILLED }; /* not our child: cannot be known */
	else if (info.si_pid == 0)
		return;
	spawn_ended(spawn, &info);
	daemon_settle(daemon);
}

bool spawn_reap(struct daemon *daemon, pid_t pid)
{
	struct spawn *spawn;

	list_walk(spawn, &daemon->spawns, struct spawn, in_daemon)
	{
		if (spawn->pidfd < 0 || spawn->pid != pid)
			continue;
		on_exit_seen(daemon->loop, &spawn->on_exit, EV_READ);
		return true;
	}
	return false;
}

void spawn_watch(struct spawn *spawn)
{
	ev_timer_init(&spawn->on_cleanup, on_cleanup, CLEANUP_EVERY_S / 10, CLEANUP_EVERY_S);
	ev_io_init(&spawn->on_status, on_status, spawn->status, EV_READ);
	ev_io_init(&spawn->on_exit, on_exit_seen, spawn->pidfd, EV_READ);
	if (spawn->status >= 0)
		ev_io_start(spawn->daemon->loop, &spawn->on_status);
	if (spawn->pidfd >= 0)
		ev_io_start(spawn->daemon->loop, &spawn->on_exit);
	else
		ev_timer_start(spawn->daemon->loop, &spawn->on_cleanup);
	if (spawn->pidfd >= 0 && spawn->metered_bytes && spawn->daemon->meters.alarms >= 0)
		meter_start(&spawn->meter, &spawn->daemon->meters, spawn->pid,
			    spawn->metered_bytes);
}

void spawn_free(struct spawn *spawn)
{
	meter_stop(&spawn->meter);
	ev_io_stop(spawn->daemon->loop, &spawn->on_exit);
	ev_io_stop(spawn->daemon->loop, &spawn->on_status);
	ev_timer_stop(spawn->daemon->loop, &spawn->on_cleanup);
	fd_close(&spawn->pidfd);
	fd_close(&spawn->cell_pidfd);
	fd_close(&spawn->log);
	fd_close(&spawn->log_end);
	fd_close(&spawn->status);
	if (spawn->instance)
		spawn->instance->userdata = NULL;
	list_unlink(&spawn->in_daemon);
	free(spawn);
}

bool spawn_is_clean(const struct daemon *daemon)
{
	const struct spawn *spawn;

	list_walk(spawn, &daemon->spawns, struct spawn, in_daemon)
		if (spawn->instance || ev_is_active(&spawn->on_cleanup))
			return false;
	return true;
}

/* ---- logs ----------------------------------------------------------------------------- */

static bool log_give(struct process *log, struct spawn *spawn)
{
	struct core_log_source_note note = {
		.cell = spawn->cell,
		.instance = spawn->id,
		.pid = (uint32_t)spawn->pid,
		.rate_lines = spawn->log_rate,
		.file_bytes = spawn->log_size_bytes,
	};
	struct cell_error err = { 0 };

	return process_order(log, FRAME_ONE_WAY, "LogSource", &note, &spawn->log, 1, NULL, &err) == 0;
}

void spawn_log(struct daemon *daemon, bool again)
{
	const struct kernel_instance *instance = kernel_ready(&daemon->kernel, daemon->conf.log);
	struct process *log;
	struct spawn *spawn;

	/* A new log cell gets all pipes at the end of the turn. It must not get one twice. */
	if (!instance || !instance->asker || (!again && daemon->log_is_new))
		return;
	log = process_of(instance->asker);
	list_walk(spawn, &daemon->spawns, struct spawn, in_daemon) {
		spawn->is_logged = spawn->is_logged && !again;
		if (spawn->log < 0 || spawn->is_logged)
			continue;
		/* It gets the rest when it has read these. */
		if (log->is_dropped || !list_is_empty(&log->outgoing) || !log_give(log, spawn)) {
			daemon->log_is_behind = true;
			continue;
		}
		spawn->is_logged = true;
		if (spawn->instance)
			continue;
		fd_close(&spawn->log);
		if (!ev_is_active(&spawn->on_cleanup))
			spawn_free(spawn);
	}
}
