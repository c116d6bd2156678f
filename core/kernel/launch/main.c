/* cellcore(8): its options, and the parent of --watch, which restarts it after a crash. */
#include "launch.h"
#include "orphans.h"
#include "resume.h"

#include <cell/defaults.h>
#include <cell/internal/backoff.h>
#include <cell/internal/opts.h>
#include <cell/internal/program.h>
#include <cell/internal/xdg.h>
#include <cell/log.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <version.gen.h>

struct options {
	const char *statedir;
	const char *config;
	const char *sandbox_program;
	bool no_sandbox;
	bool watch;
	bool check_table;
	uint64_t resume;
};

#define NO_RESUME UINT64_MAX

static const struct opts_option option_table[] = {
	{ 's', "statedir", OPTS_TEXT, offsetof(struct options, statedir), .value = "DIR",
	  .help = "where cells keep their data (RUNDIR/state)", .words = OPTS_FOLDER },
	{ 'c', "config", OPTS_TEXT, offsetof(struct options, config), .value = "FILE",
	  .help = "the node's configuration (RUNDIR/node.conf)", .words = OPTS_FILE },
	{ 0, "no-sandbox", OPTS_FLAG, offsetof(struct options, no_sandbox),
	  .help = "start cells without a sandbox" },
	{ 'w', "watch", OPTS_FLAG, offsetof(struct options, watch),
	  .help = "restart cellcore if it crashes" },
	{ 0, "sandbox-program", OPTS_TEXT, offsetof(struct options, sandbox_program),
	  .value = "FILE",
	  .help = "the program that starts cells (cell-sandbox beside cellcore)",
	  .words = OPTS_FILE },
	{ 0, "resume", OPTS_NUMBER, offsetof(struct options, resume), .value = "FD",
	  .help = "take over a running node's table; for cellcore itself" },
	{ 0, "check-table", OPTS_FLAG, offsetof(struct options, check_table),
	  .help = "only check whether that node can be taken over" },
	{ .name = NULL },
};

static const struct opts_example examples[] = {
	{ "cellcore --rundir /run/cell --statedir /var/lib/cell", "as systemd does" },
	{ "cellcore --rundir ./rundir/node1 --watch", "by hand, in the tree" },
	{ .line = NULL },
};

static const struct opts_command command = {
	.name = "cellcore",
	.summary = "names, connections and processes of one node",
	.examples = examples,
	.options = option_table,
};

static const char *find_self(void)
{
	char *self = realpath("/proc/self/exe", NULL);

	return self ? self : "";
}

static const char *find_sandbox(void)
{
	static const char *const places[] = { "cell-sandbox", "../libexec/cell/cell-sandbox",
					      "../lib/cell/cell-sandbox", NULL };

	for (const char *const *place = places; *place; place++) {
		char *found = program_beside(*place);

		if (found)
			return found;
	}
	return "cell-sandbox";
}

static volatile sig_atomic_t watched_pid, watch_ends;

/*
 * Pass signals on to the child. A terminal's Ctrl-C has reached it already, and a second one
 * would make it skip the drain.
 */
static void on_forward(int number, siginfo_t *info, void *)
{
	if (number != SIGHUP)
		watch_ends = 1;
	if (watched_pid > 0 && info->si_code != SI_KERNEL)
		(void)kill((pid_t)watched_pid, number);
}

static void watch_signals(const struct sigaction *action)
{
	const int numbers[] = { SIGTERM, SIGINT, SIGHUP };

	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		(void)sigaction(numbers[i], action, NULL);
}

/* Like fork(). The child returns with its signals blocked. */
static pid_t watch_fork(void)
{
	pid_t parent = getpid(), pid;

	launch_signals_hold(true);
	pid = fork();
	if (pid != 0) {
		watched_pid = pid;
		launch_signals_hold(false);
		/* A signal may have come while there was no child. */
		if (pid > 0 && watch_ends)
			(void)kill(pid, SIGTERM);
		return pid;
	}
	watch_signals(&(struct sigaction){ .sa_handler = SIG_DFL });
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		_exit(1);
	return 0;
}

/* Sleep, unless we were told to end. */
static void watch_pause(unsigned ms)
{
	struct timespec pause = { .tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L };

	while (!watch_ends && nanosleep(&pause, &pause) < 0 && errno == EINTR)
		;
}

/*
 * Fork cellcore, and start it again whenever a signal kills it. Returns only in the child. If
 * the child exits, the parent exits with the same status.
 */
static void watch(void)
{
	unsigned pause_ms = CELL_RESTART_MIN_MS;

	watch_signals(&(struct sigaction){ .sa_sigaction = on_forward, .sa_flags = SA_SIGINFO });
	/* Adopt the processes that a crashed cellcore leaves behind. */
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	for (;;) {
		time_t started = time(NULL);
		pid_t pid = watch_fork();
		int status = 0;

		if (pid == 0)
			return;
		while (pid > 0 && waitpid(-1, &status, 0) != pid)
			;
		watched_pid = 0;
		orphans_end_all();
		if (pid > 0 && WIFEXITED(status))
			exit(WEXITSTATUS(status));
		if (watch_ends)
			exit(1);
		if (time(NULL) - started > CELL_RESTARTS_WINDOW_MS / 1000)
			pause_ms = CELL_RESTART_MIN_MS;
		cell_log(CELL_LOG_ERR, "watch", "cellcore_crashed", "signal=%d again_in_ms=%u",
			 WTERMSIG(status), pause_ms);
		watch_pause(pause_ms);
		pause_ms = backoff_next(pause_ms, CELL_RESTART_MIN_MS, CELL_RESTART_MAX_MS);
	}
}

static int usage(const struct cell_error *err)
{
	fprintf(stderr, "cellcore: %s\n", err->text);
	return 2;
}

static int check(struct launch *launch, const char *rundir, const struct options *options)
{
	struct cell_error err = { 0 };

	if (launch_check(launch, rundir, options->statedir, (int)options->resume, &err) == 0)
		return RESUME_UNDERSTOOD;
	fprintf(stderr, "%s\n", err.text);
	return RESUME_REFUSED;
}

int main(int argc, char **argv)
{
	struct options options = { .resume = NO_RESUME };
	static struct launch launch;
	struct cell_error err = { 0 };
	char state[PATH_MAX + 8];
	struct opts opts;
	int r;

	launch_signals_hold(true);
	cell_log_init("cellcore");
	r = opts_parse(&opts, &command, argc, argv, &options, &err);
	if (r < 0)
		return usage(&err);
	if (opts.common.help) {
		opts_help(stdout, NULL, &command);
		return 0;
	}
	if (opts.common.version) {
		printf("cellcore %s\n", CELL_VERSION);
		return 0;
	}
	if (!opts.common.rundir)
		opts.common.rundir = getenv("CELL_RUNDIR");
	if (!opts.common.rundir || !opts.common.rundir[0]) {
		(void)cell_fail(&err, CELL_INVALID_ARGUMENT, "no run directory; give one with --rundir DIR");
		return usage(&err);
	}
	if (!options.statedir)
		options.statedir = getenv("CELL_STATEDIR");
	(void)snprintf(state, sizeof state, "%s/state", opts.common.rundir);
	if (!options.statedir)
		options.statedir = state;
	launch.conf_path = options.config;
	launch.daemon.sandbox_program = options.sandbox_program ? options.sandbox_program : find_sandbox();
	launch.self_program = find_self();
	launch.default_cells = program_cells();
	(void)xdg_path(launch.installed_cells, XDG_DATA, "installed/current/cells");
	launch.argv = argv;
	launch.no_sandbox = options.no_sandbox;
	if (options.resume != NO_RESUME)
		launch.sandbox = sandbox_mode_find(getenv(LAUNCH_SANDBOX_VARIABLE));
	if (options.check_table)
		return check(&launch, opts.common.rundir, &options);
	if (options.watch && options.resume == NO_RESUME)
		watch();
	r = launch_run(&launch, opts.common.rundir, options.statedir,
		       options.resume == NO_RESUME ? -1 : (int)options.resume, &err);
	if (r < 0)
		fprintf(stderr, "cellcore: %s\n", err.text);
	return cell_status_exit_code(r);
}
