#include "launch.h"

#include "../cellcore/boot.h"
#include "../cellcore/spawn.h"
#include "../cellcore/tracing.h"
#include "../cellcore/watch.h"
#include "activate.h"
#include "catalog.h"
#include "conf.h"
#include "conf_keep.h"
#include "data_marks.h"
#include "dialer.h"
#include "marks.h"
#include "name.h"
#include "notify.h"
#include "orphans.h"
#include "outside.h"
#include "resume.h"
#include "revisions.h"
#include "rpc.h"
#include "servers.h"
#include "upgrade.h"

#include <cell/internal/clock.h>
#include <cell/internal/file.h>
#include <cell/internal/optional.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define LISTEN_BACKLOG 128
/* The first descriptor that systemd passes. */
#define LISTEN_FD_FIRST 3
/* The machine's own node. */
#define SYSTEM_RUNDIR "/run/cell"

/* Overrides lie beside node.conf. The run directory may have only a link to that file. */
static void overrides_find(struct settings *conf, const char *path)
{
	char real[PATH_MAX] = "";
	const char *slash;

	/* The link may lead to a file that nobody has written yet. */
	if (!realpath(path, real)) {
		ssize_t n = readlink(path, real, sizeof real - 1);

		real[n > 0 ? n : 0] = '\0';
	}
	path = real[0] == '/' ? real : path;
	slash = strrchr(path, '/');
	if (slash)
		(void)snprintf(conf->overrides, sizeof conf->overrides, "%.*s",
			       (int)(slash - path), path);
}

const char *launch_conf_path(const struct launch *launch, char usual[static RUNDIR_PATH_MAX])
{
	return launch->conf_path ? launch->conf_path
				 : rundir_path(&launch->rundir, usual, "node.conf");
}

int launch_conf_read(struct launch *launch, struct settings *ret_conf,
		     struct inifile_warning *ret_warning, struct cell_error *err)
{
	char usual[RUNDIR_PATH_MAX];
	const char *path = launch_conf_path(launch, usual);
	int r;

	conf_keep_link(launch);
	conf_init(ret_conf);
	ret_conf->sandbox = SANDBOX_UNSET;
	overrides_find(ret_conf, path);
	ret_warning->text[0] = '\0';
	r = name_load(launch, ret_conf, err);
	if (r < 0)
		return r;
	r = conf_read(ret_conf, path, ret_warning, err);
	if (r < 0 && (r != -ENOENT || launch->conf_path))
		return r;
	r = sandbox_mode_choose(ret_conf->sandbox, getenv(SANDBOX_VARIABLE),
				&ret_conf->sandbox, err);
	if (launch->no_sandbox)
		ret_conf->sandbox = SANDBOX_NONE;
	return r;
}

/* All cells of a node have one mode. So it lasts over a reload, and over an upgrade. */
static void sandbox_keep(struct launch *launch, struct settings *conf)
{
	if (launch->sandbox == SANDBOX_UNSET)
		launch->sandbox = conf->sandbox;
	if (conf->sandbox != launch->sandbox)
		cell_log(CELL_LOG_WARN, "daemon", "sandbox_kept",
			 "sandbox=%s advice=\"cell down && cell up\"",
			 sandbox_mode_name(launch->sandbox));
	conf->sandbox = launch->sandbox;
	(void)setenv(LAUNCH_SANDBOX_VARIABLE, sandbox_mode_name(launch->sandbox), 1);
}

/* Read node.conf. On failure the settings stay as they were. */
static int configure(struct launch *launch, struct cell_error *err)
{
	bool is_system = strcmp(launch->rundir.path, SYSTEM_RUNDIR) == 0;
	struct inifile_warning warning;
	struct settings conf;
	int r = launch_conf_read(launch, &conf, &warning, err);

	if (r < 0)
		return r;
	inifile_log(&warning);
	if (!conf.cells[0])
		(void)snprintf(conf.cells, sizeof conf.cells, "%s%s",
			       is_system ? LAUNCH_SYSTEM_CELLS ":" : "", launch->default_cells);
	sandbox_keep(launch, &conf);
	/* The name is part of cgroups and introductions, so a reload keeps it. */
	if (launch->daemon.conf.node[0])
		(void)snprintf(conf.node, sizeof conf.node, "%s", launch->daemon.conf.node);
	servers_load(launch, &conf);
	launch->daemon.conf = conf;
	launch->daemon.checked_user[0] = 0; /* the machine's users may have changed, too */
	return 0;
}

static void on_stop(struct ev_loop *, ev_signal *signal, int)
{
	struct daemon *daemon = &((struct launch *)signal->data)->daemon;

	/* A second signal skips the grace period. */
	daemon_stop(daemon, daemon->kernel.is_stopping ? 0 : CELL_SHUTDOWN_TIMEOUT_MS * MS);
	daemon_settle(daemon);
}

static void on_reload(struct ev_loop *, ev_signal *signal, int)
{
	struct launch *launch = signal->data;
	struct cell_error err = { 0 };
	const double old_sample = launch->daemon.conf.trace_sample;
	int r = configure(launch, &err);

	if (launch->daemon.conf.trace_sample != old_sample)
		tracing_tell_all(&launch->daemon);
	/* Manifests are reloaded even if node.conf is wrong. */
	catalog_reload(launch);
	conf_keep_copy(launch);
	watch_reloaded(&launch->daemon);
	if (!launch->daemon.kernel.is_stopping)
		boot_begin(&launch->daemon.kernel, clock_ns(CLOCK_MONOTONIC));
	if (r < 0)
		cell_log(CELL_LOG_ERR, "daemon", "reload_failed", "reason=\"%s\"",
			 QUOTED(err.text));
	else
		cell_log(CELL_LOG_INFO, "daemon", "reloaded", "cells=%zu",
			 launch->daemon.kernel.n_cells);
	daemon_settle(&launch->daemon);
}

static void on_watchdog(struct ev_loop *, ev_timer *, int)
{
	notify_send("WATCHDOG=1");
}

static const int signal_numbers[] = { SIGTERM, SIGINT, SIGHUP };
#define N_SIGNALS (sizeof signal_numbers / sizeof signal_numbers[0])

void launch_signals_hold(bool hold)
{
	sigset_t set;

	(void)sigemptyset(&set);
	for (size_t i = 0; i < N_SIGNALS; i++)
		(void)sigaddset(&set, signal_numbers[i]);
	(void)sigprocmask(hold ? SIG_BLOCK : SIG_UNBLOCK, &set, NULL);
}

static void signals_start(struct launch *launch)
{
	(void)signal(SIGPIPE, SIG_IGN);
	for (size_t i = 0; i < N_SIGNALS; i++) {
		int number = signal_numbers[i];

		ev_signal_init(&launch->signals[i], number == SIGHUP ? on_reload : on_stop,
			       number);
		launch->signals[i].data = launch;
		ev_signal_start(launch->daemon.loop, &launch->signals[i]);
	}
	launch_signals_hold(false);
}

static uint32_t unmapped_uid(void)
{
	char text[16];

	if (file_read("/proc/sys/kernel/overflowuid", text, sizeof text) <= 0)
		return 65534;
	return (uint32_t)strtoul(text, NULL, 10);
}

/* We need a descriptor for each process, and more while a connection is made. */
static void raise_limits(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return;
	limit.rlim_cur = limit.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &limit);
}

/*
 * Note systemd's sockets for cells, and return core.sock if it is among them, or -1. The
 * others stay open over an exec, so the next program finds them in the same way.
 */
static int sockets_inherit(struct daemon *daemon)
{
	const char *pid = getenv("LISTEN_PID"), *name = getenv("LISTEN_FDNAMES") ?: "";
	long n = strtol(getenv("LISTEN_FDS") ?: "", NULL, 10);
	int own = -1;

	if (!pid || strtol(pid, NULL, 10) != getpid())
		return -1;
	for (int fd = LISTEN_FD_FIRST, type; fd - LISTEN_FD_FIRST < n; fd++) {
		struct daemon_socket *next = daemon->sockets + daemon->n_sockets;
		int len = (int)strcspn(name, ":");

		if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){ sizeof type }) <
		    0)
			break;
		if (type == SOCK_SEQPACKET && own < 0) {
			own = fd;
		} else if (daemon->n_sockets < DAEMON_SOCKETS_MAX) {
			next->fd = fd;
			(void)snprintf(next->name, sizeof next->name, "%.*s", len, name);
			daemon->n_sockets++;
		} else {
			cell_log(CELL_LOG_WARN, "daemon", "socket_unused",
				 "name=%.*s limit=%d", len, name, DAEMON_SOCKETS_MAX);
		}
		name += len + (name[len] == ':');
	}
	if (own >= 0 && (fcntl(own, F_SETFL, fcntl(own, F_GETFL) | O_NONBLOCK) < 0 ||
			 fcntl(own, F_SETFD, FD_CLOEXEC) < 0))
		return -1;
	return own;
}

static int listener_open(struct launch *launch, struct cell_error *err)
{
	char path[RUNDIR_PATH_MAX];

	launch->daemon.listener = sockets_inherit(&launch->daemon);
	launch->listener_is_systemd = launch->daemon.listener >= 0;
	if (launch->daemon.listener >= 0)
		return 0;
	return sock_listen(&launch->daemon.listener,
			   rundir_path(&launch->rundir, path, "core.sock"), SOCK_SEQPACKET,
			   0600, LISTEN_BACKLOG, err);
}

static void find_cgroups(struct daemon *daemon)
{
	struct cell_error err = { 0 };
	int r = cell_cgroup_find(&daemon->cgroups, NULL, &err);

	if (r < 0) {
		cell_log(CELL_LOG_WARN, "daemon", "no_cgroups", "reason=\"%s\"",
			 QUOTED(err.text));
		daemon->cgroups.version = CELL_CGROUP_NONE;
	}
}

/* Warn about parts that node.conf names but that are missing. The node runs without them. */
static void check_parts(struct daemon *daemon)
{
	const char *const parts[] = { daemon->conf.log, daemon->conf.resolver,
				      daemon->conf.gateway };

	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		const struct kernel_cell *cell = kernel_cell_find(&daemon->kernel, parts[i]);
		const char *advice = optional_advice_for_cell(parts[i]);

		if (parts[i][0] && (!cell || !cell->manifest))
			cell_log(CELL_LOG_WARN, "daemon", "part_missing",
				 "cell_name=%s reason=\"node.conf names it, but its manifest "
				 "was not found%s%s\"",
				 parts[i], advice ? "; " : "", advice ? advice : "");
	}
}

static void watchdog_start(struct launch *launch)
{
	double every_s = (double)notify_watchdog_ns() / 2e9;

	if (every_s <= 0)
		return;
	/* The first ping goes at once: after an upgrade, half of the time may be used up. */
	ev_timer_init(&launch->watchdog, on_watchdog, 0, every_s);
	ev_timer_start(launch->daemon.loop, &launch->watchdog);
}

static void on_stopping(void)
{
	notify_send("STOPPING=1");
}

static void on_settled(struct daemon *daemon)
{
	upgrade_execute(launch_of(daemon));
	if (daemon->kernel.is_stopping && kernel_is_empty(&daemon->kernel) &&
	    spawn_is_clean(daemon))
		ev_break(daemon->loop, EVBREAK_ALL);
}

/* A new cell must not wait for the next poll. */
static const char *etc_folder(struct daemon *daemon)
{
	struct launch *launch = launch_of(daemon);

	if (!launch->etc.loop)
		etc_copies_open(&launch->etc, daemon->loop, &launch->rundir);
	return etc_copies_update(&launch->etc);
}

static const struct daemon_hooks hooks = {
	.lookup = catalog_lookup,
	.data_marks = &data_marks,
	.orders = launch_orders,
	.on_accepted = outside_remember,
	.on_closed = upgrade_forget,
	.is_upgrading = upgrade_is_unpacking,
	.on_stopping = on_stopping,
	.on_settled = on_settled,
	.etc_folder = etc_folder,
};

void launch_init(struct launch *launch)
{
	struct daemon *daemon = &launch->daemon;

	daemon_init(daemon, &hooks);
	list_init(&launch->activations);
	list_init(&launch->dialers);
	launch->started_ns = clock_ns(CLOCK_MONOTONIC);
	daemon->kernel.random = (uint32_t)launch->started_ns ^ (uint32_t)getpid();
	daemon->rundir = launch->rundir.path;
	daemon->statedir = launch->rundir.state;
	daemon->uid_unmapped = unmapped_uid();
	raise_limits();
}

static int resume(struct launch *launch, int resume_fd, struct cell_error *err)
{
	struct resume_asker asker = { 0 };
	sigset_t none;
	int r = resume_take(launch, resume_fd, &asker, err);

	if (r < 0)
		return cell_wrap(err, r, "taking over the table");
	(void)sockets_inherit(&launch->daemon);
	if (asker.process)
		rpc_upgraded(asker.process, asker.call_id);
	cell_cgroup_group(launch->daemon.group, launch->daemon.conf.node,
			  launch->rundir.path);
	process_listen(&launch->daemon);
	catalog_scan(launch);
	/* Let in the signals that came during the exec. */
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	return 0;
}

/* Open the folders, node.conf and the key. */
static int files_open(struct launch *launch, const char *rundir, const char *statedir,
		      bool lock, struct cell_error *err)
{
	char path[RUNDIR_PATH_MAX];
	int r = rundir_open(&launch->rundir, rundir, statedir, lock, err);

	if (r == 0)
		r = configure(launch, err);
	if (r == 0)
		r = auth_key_ensure(launch->daemon.key,
				    rundir_path(&launch->rundir, path, "key"), err);
	return r;
}

int launch_check(struct launch *launch, const char *rundir, const char *statedir,
		 int resume_fd, struct cell_error *err)
{
	int r = resume_check(resume_fd, err);

	if (r < 0)
		return r;
	r = files_open(launch, rundir, statedir, false, err);
	rundir_close(&launch->rundir, true);
	return r;
}

static int start(struct launch *launch, const char *rundir, const char *statedir,
		 int resume_fd, struct cell_error *err)
{
	struct daemon *daemon = &launch->daemon;
	int r = files_open(launch, rundir, statedir, resume_fd < 0, err);

	if (r < 0)
		return r;
	r = rundir_lock_state(&launch->rundir, err);
	if (r < 0 && resume_fd < 0)
		return r;
	/* An earlier release has let two nodes start. Ending now would kill our cells. */
	if (r < 0)
		cell_log(CELL_LOG_ERR, "resume", "state_shared", "reason=\"%s\"",
			 QUOTED(err->text));
	signals_start(launch);
	orphans_adopt(launch);
	etc_copies_resume(&launch->etc, daemon->loop, &launch->rundir);
	meters_open(&daemon->meters, daemon->loop, spawn_on_exceeded);
	if (resume_fd >= 0)
		return resume(launch, resume_fd, err);
	rundir_clear(&launch->rundir);
	find_cgroups(daemon);
	cell_cgroup_group(daemon->group, daemon->conf.node, launch->rundir.path);
	if (daemon->cgroups.version != CELL_CGROUP_NONE)
		(void)cell_cgroup_clear(&daemon->cgroups, daemon->group);
	launch->by_name = activate_open(launch, NULL, -1);
	r = listener_open(launch, err);
	if (r < 0)
		return r;
	process_listen(daemon);
	catalog_scan(launch);
	check_parts(daemon);
	boot_begin(&daemon->kernel, clock_ns(CLOCK_MONOTONIC));
	return 0;
}

static void launch_end(struct launch *launch)
{
	daemon_close(&launch->daemon);
	orphans_end_all();
	etc_copies_close(&launch->etc);
	catalog_close(launch);
	revisions_close(launch);
	dialer_free_all(launch);
	if (launch->by_name)
		activate_close(launch->by_name);
	daemon_deinit(&launch->daemon);
	rundir_close(&launch->rundir, launch->listener_is_systemd);
}

int launch_run(struct launch *launch, const char *rundir, const char *statedir, int resume_fd,
	       struct cell_error *err)
{
	struct daemon *daemon = &launch->daemon;
	int r;

	/* The default loop would reap every child, and we would lose their exit statuses. */
	daemon->loop = ev_loop_new(EVFLAG_NOENV);
	if (!daemon->loop)
		return cell_fail(err, -EIO, "no event loop on this system");
	launch_init(launch);
	r = start(launch, rundir, statedir, resume_fd, err);
	if (r == 0) {
		name_store(launch);
		conf_keep_copy(launch);
		cell_log(CELL_LOG_INFO, "daemon", resume_fd < 0 ? "started" : "resumed",
			 "node=%s rundir=\"%s\" sandbox=%s cells=%zu", daemon->conf.node,
			 launch->rundir.path, sandbox_mode_name(daemon->conf.sandbox),
			 daemon->kernel.n_cells);
		watchdog_start(launch);
		if (daemon->conf.trace_sample > 0)
			tracing_tell_all(daemon); /* those that were taken over */
		daemon_settle(daemon);
		notify_send("READY=1");
		ev_run(daemon->loop, 0);
		conf_keep_copy(launch);
		cell_log(CELL_LOG_INFO, "daemon", "stopped", NULL);
	}
	launch_end(launch);
	ev_loop_destroy(daemon->loop);
	return r;
}
