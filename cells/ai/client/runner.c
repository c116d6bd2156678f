/* A child runs the test. So its parent can report any end, and enforce the memory limit. */
#include "runner.h"

#include "inputs.h"

#include <cell/hook.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define OUTPUT_MAX     16384
#define FILE_MAX_BYTES (16 << 20)
#define POLL_US        5000

/* Both processes share it. */
struct progress {
	enum runner_outcome outcome;
	int n_unavailable;
	char input[INPUTS_TEXT_SIZE];
};

static void round_begin(struct progress *progress)
{
	const struct itimerval limit = { .it_value.tv_sec = RUNNER_CPU_S };

	if (ftruncate(STDERR_FILENO, 0) < 0 || lseek(STDERR_FILENO, 0, SEEK_SET) < 0 ||
	    setitimer(ITIMER_VIRTUAL, &limit, NULL) < 0)
		abort();
	progress->outcome = RUNNER_FAILED;
}

/* In this round. The function's own error cannot tell: it may have replaced that of the call.
 */
static bool has_missed_node;

static bool wants_all(const struct cell_hook *, struct cell_call *,
		      const struct cell_outgoing *)
{
	return true;
}

static int outgoing_watch(const struct cell_hook *, struct cell_call *call,
			  struct cell_outgoing *outgoing)
{
	const int r = cell_outgoing_next(call, outgoing);

	has_missed_node |= r == CELL_UNAVAILABLE;
	return r;
}

static const struct cell_hook hook = { .linked = CELL_HOOK_RECORD,
				       .wants = wants_all,
				       .around = outgoing_watch };

static void inputs_run(struct progress *progress, const char *symbol, const char *inputs)
{
	void (*function)(void *) = (void (*)(void *))dlsym(RTLD_DEFAULT, symbol);
	json_auto_t *description = json_loads(inputs, 0, NULL);
	struct cell_call *call = cell_open("test");

	if (!function || !description || cell_hook_add(call, &hook) < 0)
		return;
	for (unsigned round = 0; round < RUNNER_ROUNDS; round++) {
		struct cell_arena_mark mark = cell_mark(call);

		round_begin(progress);
		has_missed_node = false;
		function(cell_ai_inputs(description, round, call, progress->input));
		progress->n_unavailable += has_missed_node;
		cell_rewind(call, mark);
	}
	progress->outcome = RUNNER_PASSED;
}

static void library_run(struct progress *progress, const char *path)
{
	void *library = dlopen(path, RTLD_NOW);
	void *test = library ? dlsym(library, RUNNER_TEST) : NULL;

	if (!test)
		return;
	round_begin(progress);
	((void (*)(struct cell_call *))test)(cell_open("test"));
	progress->outcome = RUNNER_PASSED;
}

static _Noreturn void child_run(struct progress *progress, int output, int argc, char **argv)
{
	const struct rlimit file_size = { .rlim_cur = FILE_MAX_BYTES,
					  .rlim_max = FILE_MAX_BYTES };

	if (!freopen("/dev/null", "w", stdout) || dup2(output, STDERR_FILENO) < 0 ||
	    setrlimit(RLIMIT_FSIZE, &file_size) < 0)
		_exit(1);
	if (argc == 3)
		inputs_run(progress, argv[1], argv[2]);
	else if (argc == 2)
		library_run(progress, argv[1]);
	else
		progress->outcome = RUNNER_PASSED;
	_exit(0);
}

static bool is_too_large(pid_t pid)
{
	char path[32], text[128] = "";
	const char *resident = NULL;
	int fd;

	(void)snprintf(path, sizeof path, "/proc/%d/statm", pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	if (read(fd, text, sizeof text - 1) > 0)
		resident = strchr(text, ' ');
	(void)close(fd);
	return resident &&
	       strtoll(resident, NULL, 10) * getpagesize() >> 20 > RUNNER_MEMORY_MIB;
}

static enum runner_outcome child_wait(pid_t pid, const struct progress *progress,
				      int *ret_status)
{
	while (waitpid(pid, ret_status, WNOHANG) == 0) {
		if (is_too_large(pid)) {
			(void)kill(pid, SIGKILL);
			return RUNNER_TOO_LARGE;
		}
		(void)usleep(POLL_US);
	}
	if (WIFSIGNALED(*ret_status) && WTERMSIG(*ret_status) == SIGVTALRM)
		return RUNNER_TOO_SLOW;
	return progress->outcome;
}

static json_t *ascii(char *text, size_t size)
{
	size_t len = strnlen(text, size);

	for (size_t i = 0; i < len; i++)
		if ((unsigned char)text[i] > '~')
			text[i] = '?';
	return json_stringn(text, len);
}

int cell_ai_main(int argc, char **argv)
{
	static char text[OUTPUT_MAX];
	struct progress *progress = mmap(NULL, sizeof *progress, PROT_READ | PROT_WRITE,
					 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int output = memfd_create("output", MFD_CLOEXEC), status = 0;
	json_auto_t *result = NULL;
	enum runner_outcome outcome;
	off_t size;
	pid_t pid;

	if (progress == MAP_FAILED || output < 0 || (pid = fork()) < 0) {
		perror("cannot start the test");
		return 1;
	}
	if (pid == 0)
		child_run(progress, output, argc, argv);
	outcome = child_wait(pid, progress, &status);
	size = lseek(output, 0, SEEK_END);
	if (pread(output, text, sizeof text, size > OUTPUT_MAX ? size - OUTPUT_MAX : 0) < 0)
		return 1;
	result = json_pack("{si si si so so}", "outcome", outcome, "status", status,
			   "unavailable", progress->n_unavailable, "input",
			   ascii(progress->input, sizeof progress->input), "output",
			   ascii(text, sizeof text));
	return fputs(RUNNER_PREFIX, stdout) < 0 || json_dumpf(result, stdout, 0) < 0;
}
