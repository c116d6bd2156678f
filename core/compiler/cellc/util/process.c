/*
 * Output is caught in files in memory, not through pipes: the child never waits for us, there
 * is no order of reading that could block, and the text is mapped as it is.
 */
#include "process.h"

#include "writer.h"

#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT };
#define N_SIGNALS (sizeof signals / sizeof *signals)

/* Read and written by the handler. */
static volatile sig_atomic_t child;
static volatile sig_atomic_t signalled;
static bool is_watching;

static char *folders[PROCESS_TEMPS_MAX];
static volatile sig_atomic_t n_folders;

/* ---- temporary folders ---- */

/*
 * Called from the handler as well. path_remove() allocates, which a handler should not do.
 * But cellc mostly waits then: in waitpid(), or in a call to a cell.
 */
void process_clean(void)
{
	while (n_folders > 0) {
		n_folders--;
		(void)path_remove(folders[n_folders], NULL);
	}
}

static void die(int number)
{
	struct sigaction action = { .sa_handler = SIG_DFL };
	sigset_t set;

	process_clean();
	(void)sigaction(number, &action, NULL);
	(void)sigemptyset(&set);
	(void)sigaddset(&set, number);
	(void)raise(number);
	(void)sigprocmask(SIG_UNBLOCK, &set, NULL);
	_exit(128 + number);
}

static void on_signal(int number)
{
	signalled = number;
	if (child > 0)
		(void)kill((pid_t)child, number);
	else
		die(number);
}

/* What was ignored stays so: nohup, and a shell's background jobs. */
static void watch(void)
{
	struct sigaction action = { .sa_handler = on_signal }, old;

	if (is_watching)
		return;
	is_watching = true;
	(void)sigemptyset(&action.sa_mask);
	for (size_t i = 0; i < N_SIGNALS; i++)
		(void)sigaddset(&action.sa_mask, signals[i]);
	for (size_t i = 0; i < N_SIGNALS; i++)
		if (sigaction(signals[i], NULL, &old) == 0 && old.sa_handler != SIG_IGN)
			(void)sigaction(signals[i], &action, NULL);
}

int process_folder(const char *folder, char *path, size_t size, struct cell_error *err)
{
	char *copy;

	if (n_folders == PROCESS_TEMPS_MAX)
		return cell_fail(err, -EMFILE, "more than %d temporary folders",
				 PROCESS_TEMPS_MAX);
	if ((size_t)snprintf(path, size, "%s/.cellc-XXXXXX", folder) >= size)
		return cell_fail(err, -ENAMETOOLONG, "'%s': the path is too long", folder);
	watch();
	if (!mkdtemp(path))
		return cell_fail(err, -errno, "making a folder in '%s': %s", folder,
				 strerror(errno));
	copy = strdup(path);
	if (!copy) {
		(void)rmdir(path);
		return cell_fail(err, -ENOMEM, "making a folder in '%s'", folder);
	}
	folders[n_folders] = copy;
	n_folders++;
	return 0;
}

/* ---- running ---- */

char **process_environment(struct cell_arena *arena)
{
	static const char *const dropped[] = { "DEPENDENCIES_OUTPUT=",
					       "SUNPRO_DEPENDENCIES=" };
	size_t n = 0, kept = 0;
	char **copy;

	if (!getenv("DEPENDENCIES_OUTPUT") && !getenv("SUNPRO_DEPENDENCIES"))
		return environ;
	while (environ[n])
		n++;
	copy = must_new(arena, char *, n);
	for (size_t i = 0; i < n; i++)
		if (strncmp(environ[i], dropped[0], strlen(dropped[0])) != 0 &&
		    strncmp(environ[i], dropped[1], strlen(dropped[1])) != 0)
			copy[kept++] = environ[i];
	return copy;
}

int process_run(const struct subprocess *process, int *ret_status, struct cell_error *err)
{
	struct subprocess program = *process;
	sigset_t set, old;
	int status = 0, r;
	pid_t pid;

	watch();
	(void)sigemptyset(&set);
	for (size_t i = 0; i < N_SIGNALS; i++)
		(void)sigaddset(&set, signals[i]);
	/* So that no signal falls between the start and `child`. */
	(void)sigprocmask(SIG_BLOCK, &set, &old);
	program.blocked = &old;
	r = subprocess_start(&program, &pid);
	if (r == 0)
		child = pid;
	(void)sigprocmask(SIG_SETMASK, &old, NULL);
	if (r < 0)
		return cell_fail(err, r, "running '%s': %s", process->path, strerror(-r));
	r = subprocess_wait(pid, &status);
	if (r < 0)
		return cell_fail(err, r, "waiting for '%s': %s", process->path, strerror(-r));
	child = 0;
	if (signalled)
		die((int)signalled);
	*ret_status = subprocess_code(status);
	return 0;
}

int process_exec(const char *path, const char *const *argv, struct cell_error *err)
{
	(void)execv(path, (char *const *)argv);
	return cell_fail(err, -errno, "running '%s': %s", path, strerror(errno));
}

void process_end(int status)
{
	process_clean();
	if (fflush(stdout) != 0 && status == 0)
		status = 1;
	if (status > 128 && status < 128 + SIGRTMIN) {
		/* The core file would be the compiler's by rights. */
		(void)prctl(PR_SET_DUMPABLE, 0);
		die(status - 128);
	}
	_exit(status);
}

/* ---- descriptors ---- */

int process_memory(const char *name, struct cell_error *err)
{
	int fd = memfd_create(name, MFD_CLOEXEC);

	return fd >= 0 ? fd
		       : cell_fail(err, -errno, "making a file in memory: %s",
				   strerror(errno));
}

int process_text(int fd, const char **ret_text, size_t *ret_len, struct cell_error *err)
{
	struct stat stat;
	void *text;

	if (fstat(fd, &stat) < 0)
		return cell_fail(err, -errno, "reading the compiler's output: %s",
				 strerror(errno));
	if (stat.st_size == 0) {
		*ret_text = "";
		*ret_len = 0;
		return 0;
	}
	text = mmap(NULL, (size_t)stat.st_size, PROT_READ, MAP_PRIVATE | MAP_POPULATE, fd, 0);
	if (text == MAP_FAILED)
		return cell_fail(err, -errno, "reading the compiler's output: %s",
				 strerror(errno));
	*ret_text = text;
	*ret_len = (size_t)stat.st_size;
	return 0;
}
