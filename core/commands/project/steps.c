#include "steps.h"

#include "../../compiler/cellc/expand/grant_list.h"
#include "../../compiler/cellc/expand/request.h"
#include "../../compiler/cellc/expand/session.h"
#include "../../compiler/cellc/source/clang_jobs.h"
#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/idle.h>
#include <cell/internal/memory.h>
#include <cell/internal/packages.h>
#include <cell/internal/path.h>
#include <cell/internal/pidfd.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/command.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOOK_MS 2000

#define CXX_CHECK_FOLDER "../lib/cell/cxx"

/* Signals are blocked and read from here, so that none comes between a look and a wait. */
static struct {
	int fd;
	int seen;
	sigset_t before; /* what steps get */
} signals = { .fd = -1 };

static int folder_prepend(const char *variable, const char *folder, struct cell_error *err)
{
	const char *others = getenv(variable) ?: "";
	char *joined;

	if (asprintf(&joined, "%s%s%s", folder, *others ? ":" : "", others) < 0)
		return no_memory(err, "$%s", variable);
	(void)setenv(variable, joined, 1);
	free(joined);
	return 0;
}

/* Whether g++ is from outside the distribution. It may then not heed $COMPILER_PATH. */
static bool gxx_is_foreign(void)
{
	char path[PATH_MAX], resolved[PATH_MAX];

	for (const char *at = getenv("PATH"), *end; at && *at; at = end + (*end == ':')) {
		end = strchrnul(at, ':');
		(void)snprintf(path, sizeof path, "%.*s/g++", (int)(end - at), at);
		if (realpath(path, resolved))
			return strncmp(resolved, "/usr/bin/", strlen("/usr/bin/")) != 0;
	}
	return false;
}

/* Put cxx-check.sh before gcc's C++ compiler. */
static int cxx_check_enable(struct cell_error *err)
{
	char *folder = program_beside(CXX_CHECK_FOLDER);
	int r;

	if (!folder)
		return cell_fail(err, -ENOENT,
				 "%s/" CXX_CHECK_FOLDER " is missing; install Cell again",
				 program_folder());
	/* ccache then runs the preprocessor for a hit too, and clang records that. */
	(void)unsetenv("CCACHE_DIRECT");
	(void)unsetenv("CCACHE_DEPEND");
	(void)setenv("CCACHE_NODIRECT", "1", 1);
	(void)setenv("CCACHE_NODEPEND", "1", 1);
	r = folder_prepend("COMPILER_PATH", folder, err);
	if (r == 0 && gxx_is_foreign()) {
		char drivers[PATH_MAX];

		(void)snprintf(drivers, sizeof drivers, "%s/bin", folder);
		r = folder_prepend("PATH", drivers, err);
	}
	free(folder);
	return r;
}

int steps_begin(struct cell_error *err)
{
	const char *path = getenv("PATH");
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGINT);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGHUP);
	(void)sigprocmask(SIG_BLOCK, &set, &signals.before);
	signals.fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (signals.fd < 0)
		return cell_fail(err, -errno, "signalfd: %s", strerror(errno));
	if (!*program_folder())
		return cell_fail(err, -errno, "/proc/self/exe: %s", strerror(errno));
	if (!path || !*path)
		(void)setenv("PATH", "/usr/bin:/bin", 1);
	return cxx_check_enable(err) ?: folder_prepend("PATH", program_folder(), err);
}

int steps_signal_fd(void)
{
	return signals.fd;
}

int steps_signal(void)
{
	struct signalfd_siginfo info;

	while (signals.fd >= 0 && read(signals.fd, &info, sizeof info) == sizeof info)
		signals.seen = (int)info.ssi_signo;
	return signals.seen;
}

/* A terminal tells the whole group; whoever sent a signal to us alone meant the step, too. */
static void pass_on(pid_t pid)
{
	struct signalfd_siginfo info;

	while (read(signals.fd, &info, sizeof info) == sizeof info) {
		signals.seen = (int)info.ssi_signo;
		(void)kill(pid, signals.seen);
	}
}

int step_finally(const char *const *words, int *ret_status, struct cell_error *err)
{
	struct pollfd fds[2] = { { .fd = -1, .events = POLLIN },
				 { .fd = signals.fd, .events = POLLIN } };
	struct subprocess program = SUBPROCESS(NULL, words);
	int status = 0, r;
	pid_t pid;

	program.blocked = &signals.before;
	r = subprocess_start(&program, &pid);
	if (r < 0)
		return cell_fail(err, r, "%s: %s", words[0], strerror(-r));
	fds[0].fd = pidfd_open(pid, 0);
	while (fds[0].fd >= 0 && poll(fds, 2, -1) > 0 && !fds[0].revents)
		pass_on(pid);
	if (fds[0].fd >= 0)
		(void)close(fds[0].fd);
	(void)subprocess_wait(pid, &status);
	*ret_status = subprocess_code(status);
	return 0;
}

int step_run(const char *const *words, int *ret_status, struct cell_error *err)
{
	if (steps_signal())
		return cell_fail(err, CELL_CANCELLED, "interrupted");
	return step_finally(words, ret_status, err);
}

void steps_flag(const char *flag)
{
	const char *flags = getenv("CELLC_FLAGS");
	char *joined;

	if (asprintf(&joined, "%s%s%s", flags ? flags : "", flags && *flags ? " " : "",
		     flag) < 0)
		return;
	(void)setenv("CELLC_FLAGS", joined, 1);
	free(joined);
}

/*
 * Objects that are up to date need their providers, too. A lock may be out of date, so a cell
 * that does not start is no error here. cellc reports it if the source still names it.
 */
static void providers_start(const struct project *project)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	struct session *session = session_new(project);
	struct providers locked;

	cell_arena_init(&arena, 0);
	(void)providers_load_locks(&locked, project, NULL, &arena);
	for (size_t i = 0; i < locked.n && !steps_signal(); i++) {
		const struct lock *lock = &locked.list[i].lock;

		if (lock->cell && lock->n_uses && !request_is_off(project, lock->ns))
			(void)session_start(session, lock->cell);
	}
	session_free(session);
}

/* What the node says of CELL, without its texts. False if there is no node, or no such cell.
 */
static bool cell_look(const char *cell, struct core_cell_info *ret)
{
	const struct core_list_request request = { .cell = cell, .after_name = "" };
	struct cell_call *call = cell_open("cell build");
	struct core_cell_page page;
	bool is_known =
		core_list_cells(cell_within_ms(call, LOOK_MS), &request, &page) == 0 &&
		page.n_cells == 1;

	if (is_known)
		*ret = (struct core_cell_info){ .state = page.cells->state,
						.of_user = page.cells->of_user };
	cell_close(call);
	return is_known;
}

/* Asking is much faster than a command that finds nothing to do. */
static bool is_ready(const char *cell)
{
	struct core_cell_info info;

	return cell_look(cell, &info) && info.state == CORE_INSTANCE_STATE_READY;
}

bool steps_is_loaded(const char *cell)
{
	struct core_cell_info info;

	return cell_look(cell, &info) && info.of_user;
}

static bool start_as_cellc(const struct project *project, const char *cell)
{
	struct session *session = session_new(project);
	const bool is_started = session_start(session, cell);

	session_free(session);
	return is_started;
}

/*
 * `cell run` would keep a cell with an idle-timeout up. It also fails for a cell that is
 * ready but unhealthy. Such a cell can expand.
 */
static int cell_start(const struct project *project, const char *cell, int *ret_status,
		      struct cell_error *err)
{
	const char *const run[] = { "cell", "-q", "run", cell, NULL };
	int r;

	if (is_ready(cell))
		return 0;
	if (idle_timeout_of(cell) && !steps_is_loaded(cell) && start_as_cellc(project, cell))
		return 0;
	r = step_run(run, ret_status, err);
	if (r == 0 && *ret_status == EXIT_UNHEALTHY && start_as_cellc(project, cell))
		*ret_status = 0;
	return r;
}

bool steps_uses(const struct project *project, const char *ns)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct providers locked;

	(void)providers_load_locks(&locked, project, NULL, &arena);
	for (size_t i = 0; i < locked.n; i++)
		if (strcmp(locked.list[i].ns, ns) == 0)
			return locked.list[i].lock.n_uses && !request_is_off(project, ns);
	return false;
}

int steps_node(int *ret_status, struct cell_error *err)
{
	const char *const up[] = { "cell", "-q", "up", NULL };
	char root[PATH_MAX];

	*ret_status = 0;
	/* `cell up` also loads the cells of packages. */
	if (is_ready("macro") && !packages_find(root))
		return 0;
	return step_run(up, ret_status, err);
}

int steps_cells(const struct project *project, int *ret_status, struct cell_error *err)
{
	int r = steps_node(ret_status, err);

	/* The macro cell first: it stands between cellc and all others. */
	for (size_t i = 0; r == 0 && *ret_status == 0; i++) {
		const char *cell = i ? project->cells[i - 1] : "macro";

		if (!cell)
			break;
		r = cell_start(project, cell, ret_status, err);
	}
	if (r == 0 && *ret_status == 0)
		providers_start(project);
	return r;
}

int steps_packages(bool is_locked, bool is_offline, int *ret_status, struct cell_error *err)
{
	const char *words[5] = { "cell-registry", "prepare" };
	char root[PATH_MAX];
	size_t n = 2;

	if (is_locked)
		words[n++] = "--locked";
	if (is_offline)
		words[n] = "--offline";
	*ret_status = 0;
	return packages_find(root) ? step_run(words, ret_status, err) : 0;
}

/* Whether NEXT is the value of the option WORD, as GNU make reads `-C DIR` and `-j 4`. */
static bool takes_next(const char *word, const char *next)
{
	static const char *const with_value[] = {
		"--directory",  "--file",       "--makefile", "--include-dir",
		"--old-file",   "--assume-old", "--what-if",  "--new-file",
		"--assume-new", "--eval",       NULL,
	};
	bool is_number = next && *next >= '0' && *next <= '9';
	const char *last = word + strlen(word) - 1;

	for (const char *const *option = with_value; *option; option++)
		if (strcmp(word, *option) == 0)
			return true;
	if (word[1] == '-')
		return is_number &&
		       (strcmp(word, "--jobs") == 0 || strcmp(word, "--load-average") == 0 ||
			strcmp(word, "--max-load") == 0);
	/*
	 * In a cluster, an option with a value takes the rest: "-sC" needs NEXT, "-Cs" does
	 * not.
	 */
	return word + strcspn(word, "CfIoWE") == last || (is_number && strchr("jl", *last));
}

bool steps_has_target(char *const *words, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const char *next = i + 1 < n ? words[i + 1] : NULL;

		if (words[i][0] != '-' || !words[i][1]) {
			if (!strchr(words[i], '='))
				return true;
		} else if (strcmp(words[i], "--") != 0) {
			i += takes_next(words[i], next);
		}
	}
	return false;
}

/* Through env(1): our own environment must not grow with each round of --watch. */
int step_make(const struct project *project, const char *target, char *const *args,
	      size_t n_args, int *ret_status, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	const char *const check[] = { "cellc", "--check-cxx", project->root, NULL };
	char root[PATH_MAX];
	const char **words;
	size_t n = 0, n_prefix;
	int r;

	cell_arena_init(&arena, 0);
	/* A link checks this too, but a Makefile may link with the C++ compiler. */
	r = step_run(check, ret_status, err);
	if (r < 0 || *ret_status)
		return r;
	(void)grant_list_update(project, !project->locked, &arena);
	/* env and its variables, make, CC, the target, ARGS, NULL. */
	words = cell_arena_calloc(&arena, PACKAGES_ENVIRON_SIZE + n_args + 6, sizeof *words);
	if (!words)
		return no_memory(err, "make's arguments");
	words[n++] = "env";
	if (packages_find(root)) {
		r = packages_environ(root, &arena, words + 1, err);
		if (r < 0)
			return r;
		n += PACKAGES_ENVIRON_SIZE;
	}
	words[n] = cell_arena_printf(&arena, CLANG_JOBS_VARIABLE "=%s",
				     clang_jobs_options(&arena));
	if (!words[n++])
		return no_memory(err, "make's arguments");
	n_prefix = n;
	words[n++] = "make";
	words[n++] = "CC=cellc";
	if (target)
		words[n++] = target;
	for (size_t i = 0; i < n_args; i++)
		words[n++] = args[i];
	r = step_run(words, ret_status, err);
	if (r < 0 || *ret_status)
		return r;
	n = n_prefix;
	words[n++] = "cellc";
	words[n++] = "--check-clang";
	words[n] = NULL;
	return step_run(words, ret_status, err);
}

/* ROOT has a cell.package, or a manifest and a Makefile. The folder .cell tells cellc so. */
static int project_adopt(struct project *ret, const char *root, struct cell_arena *arena,
			 struct cell_error *err)
{
	if (chdir(root) < 0 || (mkdir(".cell", 0777) < 0 && errno != EEXIST))
		return cell_fail(err, -errno, "%s/.cell: %s", root, strerror(errno));
	return project_find(ret, "./source.c", NULL, arena, err);
}

const char *steps_program(const char *folder, struct cell_arena *arena)
{
	const char **names;
	size_t n;

	if (folder_list(folder, "[a-z]*.cell", arena, &names, &n, NULL) < 0 || n != 1)
		return "";
	return cell_arena_strndup(arena, *names, strlen(*names) - strlen(".cell")) ?: "";
}

static bool has_cell_and_makefile(struct cell_arena *arena)
{
	return *steps_program(".", arena) && path_exists("Makefile");
}

bool project_is_here(struct cell_arena *arena)
{
	struct project project;
	struct cell_error err;
	char root[PATH_MAX];

	/* project_open() reports a mistake in the settings. */
	if (project_find(&project, "./source.c", NULL, arena, &err) < 0)
		return true;
	return project.settings || packages_find(root) || has_cell_and_makefile(arena);
}

int steps_enter(const char *folder, struct cell_error *err)
{
	if (chdir(folder) < 0)
		return cell_fail(err, -errno, "%s: %s", folder, strerror(errno));
	return 0;
}

int project_open(struct project *ret, const char *folder, struct cell_arena *arena,
		 struct cell_error *err)
{
	char root[PATH_MAX];
	int r = steps_enter(folder, err);

	if (r < 0)
		return r;
	r = project_find(ret, "./source.c", NULL, arena, err);
	if (r == 0 && !ret->settings && packages_find(root))
		return project_adopt(ret, root, arena, err);
	if (r == 0 && !ret->settings && has_cell_and_makefile(arena))
		return project_adopt(ret, ".", arena, err);
	if (r == 0 && !ret->settings)
		return cell_fail(
			err, CELL_NOT_FOUND,
			"no .cell/project in %s or above it; cell new --app NAME makes a project",
			strcmp(folder, ".") == 0 ? "this folder" : folder);
	if (r < 0)
		return r;
	return steps_enter(ret->root, err);
}
