#include "build.h"

#include <cell/internal/clock.h>
#include <cell/internal/manifest.h>
#include <cell/internal/packages.h>
#include <cell/internal/program.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../runtime/machine/cgroup.h"

#include "limits.h"

#define SECOND_NS UINT64_C(1000000000)

int build_show(struct build_options *options, char *text, struct cell_error *err)
{
	char *equals = strchr(text, '=');

	if (*text != '/' || !equals || equals[1] != '/')
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "--show: '%s' is not /PATH=/SOURCE", text);
	if (options->n_shown == BUILD_SHOWN_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "--show: the limit is %d",
				 BUILD_SHOWN_MAX);
	*equals = '\0';
	options->shown[options->n_shown++] =
		(struct sandbox_mount){ .path = text, .source = equals + 1 };
	return 0;
}

int build_manifest(struct cell_manifest **ret, const struct build_options *options,
		   int status_fd, struct cell_error *err)
{
	char status[32] = "", text[256];
	int r;

	if (status_fd >= 0)
		(void)snprintf(status, sizeof status, "--status-fd %d", status_fd);
	(void)snprintf(text, sizeof text,
		       "[cell]\nname = build\nexec = cell-sandbox --guard %s --\n"
		       "[limits]\nmemory = %" PRIu64 "\ntasks = %d\n",
		       status, options->memory_bytes, BUILD_TASKS);
	r = cell_manifest_parse(ret, text, strlen(text), "--build", err);
	if (r < 0)
		return r;
	(*ret)->program =
		cell_arena_printf(&(*ret)->arena, "%s/cell-sandbox", program_folder());
	return (*ret)->program ? 0 : cell_fail(err, -ENOMEM, "looking for cell-sandbox");
}

char *const *build_environ(void)
{
	static const char *const variables[] = {
		("PATH=" SANDBOX_PROGRAM_FOLDER "bin:" SANDBOX_PATH),
		("SOURCE_DATE_EPOCH=" PACKAGES_EPOCH),
		"HOME=/tmp",
		"LC_ALL=C.UTF-8",
		"TZ=UTC0",
		"PYTHONDONTWRITEBYTECODE=1", /* it would write below /usr */
		"PYTHONHASHSEED=0",
		NULL,
	};

	return (char *const *)variables;
}

/* The new session has no terminal, and its group holds bwrap and the guard. */
static int child_prepare(const struct build_options *options, struct cell_error *err)
{
	const struct limit file_size = { RLIMIT_FSIZE, options->memory_bytes };
	struct statfs output;

	if (setsid() < 0)
		return cell_fail(err, -errno, "setsid: %s", strerror(errno));
	/* Let `>/dev/stderr` work after the change of user. */
	if (fstatfs(STDERR_FILENO, &output) == 0 && output.f_type == PIPEFS_MAGIC)
		(void)fchmod(STDERR_FILENO, 0622);
	return limits_apply(&file_size, 1, err);
}

/* Returns 0 when a child has ended. SIGNALS are blocked. */
static int child_wait(const sigset_t *signals, uint64_t timeout_ns, struct cell_error *err)
{
	uint64_t start_ns = clock_ns(CLOCK_MONOTONIC), spent_ns;

	while ((spent_ns = clock_ns(CLOCK_MONOTONIC) - start_ns) < timeout_ns) {
		uint64_t left_ns = timeout_ns - spent_ns;
		struct timespec left = { (time_t)(left_ns / SECOND_NS),
					 (long)(left_ns % SECOND_NS) };
		int number = sigtimedwait(signals, NULL, &left);

		if (number == SIGCHLD)
			return 0;
		if (number > 0)
			return cell_fail(err, CELL_CANCELLED, "the build was interrupted");
	}
	return cell_fail(err, CELL_DEADLINE_EXCEEDED,
			 "the build reached its time limit of %g s",
			 (double)timeout_ns / SECOND_NS);
}

/* Returns PID's status. The guard can be reaped only when its namespace is empty. */
static int children_end(pid_t pid)
{
	int status = 0;

	(void)kill(pid, SIGKILL);
	(void)kill(-pid, SIGKILL);
	(void)waitpid(pid, &status, 0);
	while (wait(NULL) > 0)
		;
	return status;
}

static bool ran_out_of_memory(const struct cell_cgroup_root *root, const char *group,
			      const char *name)
{
	struct cell_cgroup_usage usage;
	struct cell_cgroup cgroup;

	return cell_cgroup_init(&cgroup, root, group, name, 0, NULL) == 0 &&
	       cell_cgroup_usage(&cgroup, &usage) == 0 && usage.oom_kills > 0;
}

static void signals_block(sigset_t *ret)
{
	const struct sigaction ends_only = { .sa_handler = SIG_DFL,
					     .sa_flags = SA_NOCLDSTOP };

	(void)sigaction(SIGCHLD, &ends_only, NULL);
	(void)sigemptyset(ret);
	(void)sigaddset(ret, SIGCHLD);
	(void)sigaddset(ret, SIGINT);
	(void)sigaddset(ret, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, ret, NULL);
}

int build_supervise(const struct build_options *options, const struct cell_manifest *manifest,
		    const char *cgroup_root, const char *group, struct cell_error *err)
{
	struct cell_cgroup_root root;
	bool has_cgroups = cell_cgroup_find(&root, cgroup_root, NULL) == 0;
	sigset_t signals;
	int status, r;
	pid_t pid;

	signals_block(&signals);
	if (prctl(PR_SET_PDEATHSIG, SIGTERM, 0, 0, 0) < 0 ||
	    prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0 || (pid = fork()) < 0)
		return cell_fail(err, -errno, "starting the build: %s", strerror(errno));
	if (pid == 0)
		return child_prepare(options, err);
	r = child_wait(&signals, options->timeout_ns, err);
	status = children_end(pid);
	if (has_cgroups && ran_out_of_memory(&root, group, manifest->name))
		r = cell_fail(err, CELL_RESOURCE_EXHAUSTED,
			      "the build reached its memory limit of %" PRIu64 " MiB",
			      options->memory_bytes >> 20);
	(void)limits_remove(manifest, cgroup_root, group, 0, NULL);
	if (r == 0)
		_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 1);
	return r;
}
