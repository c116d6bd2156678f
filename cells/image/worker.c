#include "worker.h"

#include "convert.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/subprocess.h>
#include <cell/offload.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>

#define CPU_MAX_S  20
#define TIME_MAX_S 100

enum { EXIT_BAD_IMAGE = 3 };

static int stdin_convert(const char *text, struct cell_error *err)
{
	const off_t size = lseek(STDIN_FILENO, 0, SEEK_END);
	struct recipe recipe;
	void *bytes;

	if (!recipe_parse(text, &recipe))
		return cell_fail(err, CELL_INTERNAL, "the recipe is unknown");
	if (size == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the object is empty");
	bytes = mmap(NULL, (size_t)size, PROT_READ, MAP_PRIVATE, STDIN_FILENO, 0);
	if (bytes == MAP_FAILED)
		return cell_fail(err, CELL_INTERNAL, "cannot map the image: %s",
				 strerror(errno));
	return convert(&recipe, bytes, (size_t)size, STDOUT_FILENO, err);
}

int worker_main(const char *recipe)
{
	struct cell_error err;
	int r;

	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	(void)setrlimit(RLIMIT_CPU,
			&(struct rlimit){ .rlim_cur = CPU_MAX_S, .rlim_max = CPU_MAX_S + 1 });
	(void)alarm(TIME_MAX_S);
	/* libvips then finds no modules, such as ImageMagick, and prints no warnings. */
	(void)setenv("VIPSHOME", "/nonexistent", true);
	(void)setenv("VIPS_WARNING", "0", true);
	r = stdin_convert(recipe, &err);
	if (r == 0)
		return EXIT_SUCCESS;
	(void)fd_write_all(STDOUT_FILENO, err.text, strlen(err.text));
	return r == CELL_INVALID_ARGUMENT ? EXIT_BAD_IMAGE : EXIT_FAILURE;
}

struct worker {
	struct subprocess program;
	int start_error, status;
};

static int start_and_wait(void *userdata)
{
	struct worker *worker = userdata;

	worker->start_error = subprocess_run(&worker->program, &worker->status);
	return 0;
}

static int status_explain(struct cell_call *call, int status, int out)
{
	char text[CELL_ERROR_TEXT_MAX] = "";

	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the image needs more than %d s of CPU time", CPU_MAX_S);
	if (WIFSIGNALED(status) || pread(out, text, sizeof text - 1, 0) <= 0)
		return cell_refuse(call, CELL_INTERNAL, "the converter ended with status %d",
				   subprocess_code(status));
	/* A decoder may quote bytes of the image. */
	for (char *at = text; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	if (WEXITSTATUS(status) == EXIT_BAD_IMAGE)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", text);
	return cell_refuse(call, CELL_INTERNAL, "%s", text);
}

int worker_run(struct cell_call *call, const char *recipe, int in, int out)
{
	const char *const argv[] = { "image", WORKER_OPTION, recipe, NULL };
	struct worker worker = { .program = SUBPROCESS("/proc/self/exe", argv) };
	sigset_t none;
	int r;

	/* libcell ignores this signal in a sandbox, which would drop the exit status. */
	(void)signal(SIGCHLD, SIG_DFL);
	(void)sigemptyset(&none);
	worker.program.blocked = &none;
	worker.program.in = in;
	worker.program.out = out;
	worker.program.closes_others = true;
	r = cell_offload(call, start_and_wait, &worker);
	if (r < 0)
		return r;
	if (worker.start_error)
		return cell_refuse(call, CELL_INTERNAL, "cannot start the converter: %s",
				   strerror(-worker.start_error));
	if (worker.status)
		return status_explain(call, worker.status, out);
	return 0;
}
