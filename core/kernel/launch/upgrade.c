#include "upgrade.h"

#include "../cellcore/rpc.h"
#include "resume.h"

#include <cell/internal/fd.h>
#include <cell/internal/pidfd.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

/* Seconds for the new program to check that it can take over. */
#define TRIAL_S 5
/* A package touches this file before it is unpacked. An aborted upgrade may leave it. */
#define UNPACKING_FILE  "/run/cell-unpacking"
#define UNPACKING_MAX_S 300

struct upgrade {
	struct resume_asker asker;
	char path[4096];
	pid_t pid; /* of the trial */
	int pidfd;
	int output; /* a memfd, the trial's stderr */
	ev_io on_tried;
	bool is_tried;
};

/* Our own arguments, and --resume FD instead of an earlier one. MORE may be NULL. */
static char **upgrade_argv(const struct launch *launch, struct cell_arena *arena,
			   const char *path, int fd, const char *more)
{
	char **argv;
	size_t n = 0, kept = 1;

	while (launch->argv[n])
		n++;
	argv = cell_arena_calloc(arena, n + 4, sizeof *argv);
	if (!argv)
		return NULL;
	argv[0] = cell_arena_strdup(arena, path);
	for (size_t i = 1; i < n; i++) {
		if (strncmp(launch->argv[i], "--resume=", 9) != 0)
			argv[kept++] = launch->argv[i];
	}
	argv[kept++] = cell_arena_printf(arena, "--resume=%d", fd);
	argv[kept] = (char *)(uintptr_t)more;
	return argv[0] && argv[kept - 1] ? argv : NULL;
}

static void upgrade_end(struct launch *launch, const struct cell_error *why)
{
	struct upgrade *upgrade = launch->upgrade;

	launch->upgrade = NULL;
	if (why && upgrade->asker.process)
		process_refuse(upgrade->asker.process, upgrade->asker.call_id, why);
	if (why)
		cell_log(CELL_LOG_ERR, "resume", "upgrade_failed",
			 "path=\"%s\" reason=\"%s\"", upgrade->path, QUOTED(why->text));
	ev_io_stop(launch->daemon.loop, &upgrade->on_tried);
	fd_close(&upgrade->pidfd);
	fd_close(&upgrade->output);
	free(upgrade);
}

static void refusal_read(const struct upgrade *upgrade, const siginfo_t *info,
			 struct cell_error *err)
{
	char reason[CELL_ERROR_TEXT_MAX] = "";

	if (info->si_code == CLD_EXITED && info->si_status == RESUME_REFUSED &&
	    pread(upgrade->output, reason, sizeof reason - 1, 0) > 0)
		reason[strcspn(reason, "\n")] = '\0';
	(void)cell_fail(err, CELL_FAILED_PRECONDITION, "%s cannot take over: %s",
			upgrade->path,
			*reason ? reason : "it is not a cellcore, or not a compatible one");
}

/* The new program has checked a table like ours. */
static void on_tried(struct ev_loop *loop, ev_io *io, int)
{
	struct upgrade *upgrade = list_entry(io, struct upgrade, on_tried);
	struct launch *launch = io->data;
	struct cell_error err = { 0 };
	siginfo_t info = { 0 };

	if (waitid(P_PIDFD, (id_t)upgrade->pidfd, &info, WEXITED | WNOHANG) == 0 &&
	    info.si_pid == 0)
		return;
	ev_io_stop(loop, io);
	if (info.si_code == CLD_EXITED && info.si_status == RESUME_UNDERSTOOD) {
		upgrade->is_tried = true;
	} else {
		refusal_read(upgrade, &info, &err);
		upgrade_end(launch, &err);
	}
	daemon_settle(&launch->daemon);
}

bool upgrade_reap(struct launch *launch, pid_t pid)
{
	struct upgrade *upgrade = launch->upgrade;

	if (!upgrade || upgrade->is_tried || upgrade->pid != pid)
		return false;
	on_tried(launch->daemon.loop, &upgrade->on_tried, EV_READ);
	return true;
}

/* Let the new program check the table's head first. Nothing is lost if it refuses. */
static int upgrade_try(struct launch *launch, struct upgrade *upgrade, struct cell_error *err)
{
	int fd = resume_write_head(launch);
	char **argv = NULL;

	if (fd >= 0)
		argv = upgrade_argv(launch, &launch->daemon.arena, upgrade->path, fd,
				    "--check-table");
	if (!argv)
		return cell_fail(err, fd < 0 ? fd : -ENOMEM, "writing the table");
	upgrade->output = memfd_create("cellcore trial", MFD_CLOEXEC);
	upgrade->pid = upgrade->output < 0 ? -1 : fork();
	if (upgrade->pid == 0) {
		(void)dup2(upgrade->output, STDERR_FILENO);
		(void)alarm(TRIAL_S);
		(void)execv(upgrade->path, argv);
		_exit(127);
	}
	(void)close(fd);
	if (upgrade->pid > 0)
		upgrade->pidfd = pidfd_open(upgrade->pid, 0);
	if (upgrade->pidfd < 0)
		return cell_fail(err, -errno, "trying %s: %s", upgrade->path,
				 strerror(errno));
	ev_io_init(&upgrade->on_tried, on_tried, upgrade->pidfd, EV_READ);
	upgrade->on_tried.data = launch;
	ev_io_start(launch->daemon.loop, &upgrade->on_tried);
	return 0;
}

int upgrade_request(struct process *process, uint64_t call_id, const char *path,
		    struct cell_error *err)
{
	struct launch *launch = launch_of(process->daemon);
	struct upgrade *upgrade;
	struct stat st;
	int r;

	if (!path[0])
		path = launch->self_program;
	if (launch->upgrade || launch->daemon.kernel.is_stopping)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 launch->upgrade ? "an upgrade is under way already"
						 : "the node stops");
	if (path[0] != '/' || strlen(path) >= sizeof upgrade->path)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not an absolute path",
				 path);
	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) || access(path, X_OK) < 0)
		return cell_fail(err, CELL_NOT_FOUND, "no program at '%s'", path);
	upgrade = calloc(1, sizeof *upgrade);
	if (!upgrade)
		return cell_fail(err, -ENOMEM, "upgrading");
	upgrade->asker.process = process;
	upgrade->asker.call_id = call_id;
	upgrade->pidfd = upgrade->output = -1;
	(void)snprintf(upgrade->path, sizeof upgrade->path, "%s", path);
	r = upgrade_try(launch, upgrade, err);
	if (r < 0) {
		fd_close(&upgrade->output);
		free(upgrade);
		return r;
	}
	launch->upgrade = upgrade;
	return ORDER_LATER;
}

void upgrade_forget(struct process *process)
{
	struct upgrade *upgrade = launch_of(process->daemon)->upgrade;

	if (upgrade && upgrade->asker.process == process)
		upgrade->asker.process = NULL;
}

static void fds_keep(const struct resume_fds *kept, bool keep)
{
	for (size_t i = 0; i < kept->n; i++)
		(void)fcntl(kept->fds[i], F_SETFD, keep ? 0 : FD_CLOEXEC);
}

/*
 * Signals stay blocked until the new program handles them, or they would kill the node.
 * Returns only on failure, with everything as it was.
 */
static int execute(struct launch *launch, const struct upgrade *upgrade,
		   struct cell_error *err)
{
	struct resume_fds kept;
	int fd = resume_write(launch, upgrade->asker, &kept), r;
	sigset_t all, before;
	char **argv = NULL;

	if (fd >= 0)
		argv = upgrade_argv(launch, &launch->daemon.arena, upgrade->path, fd, NULL);
	if (argv) {
		(void)sigfillset(&all);
		(void)sigprocmask(SIG_SETMASK, &all, &before);
		fds_keep(&kept, true);
		rundir_pass_state(&launch->rundir, true);
		(void)execv(upgrade->path, argv);
		r = -errno;
		rundir_pass_state(&launch->rundir, false);
		fds_keep(&kept, false);
		(void)sigprocmask(SIG_SETMASK, &before, NULL);
	} else {
		r = fd < 0 ? fd : -ENOMEM;
	}
	fd_close(&fd);
	free(kept.fds);
	return cell_fail(err, r, "executing '%s': %s", upgrade->path, strerror(-r));
}

void upgrade_execute(struct launch *launch)
{
	struct cell_error err = { 0 };

	if (!launch->upgrade || !launch->upgrade->is_tried ||
	    !list_is_empty(&launch->daemon.kernel.outcomes))
		return;
	cell_log(CELL_LOG_INFO, "resume", "executing", "path=\"%s\" generation=%u",
		 launch->upgrade->path, launch->generation + 1);
	(void)execute(launch, launch->upgrade, &err);
	upgrade_end(launch, &err);
	cell_arena_reset(&launch->daemon.arena);
}

bool upgrade_is_unpacking(void)
{
	struct stat st;

	return stat(UNPACKING_FILE, &st) == 0 && time(NULL) - st.st_mtime < UNPACKING_MAX_S;
}
