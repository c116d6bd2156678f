/* A program outside of any cell that measures itself: `measured WHAT N`. */
#include <cell/cell.h>
#include <cell/telemetry.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static long n;
static _Atomic long n_steps;
static _Atomic bool must_stop;

[[telemetry::counter("steps_total"), telemetry::histogram("step_seconds")]]
static int step(struct cell_call *, long i)
{
	return i % 10 == 9 ? CELL_NOT_FOUND : 0;
}

[[telemetry::span]]
static int inner(struct cell_call *)
{
	return 0;
}

[[telemetry::span(sample = 0.25), telemetry::histogram("outer_seconds")]]
static int outer(struct cell_call *call)
{
	return cell_call_trace(call) ? inner(call) : CELL_INTERNAL;
}

static void steps(struct cell_call *call, long count)
{
	for (long i = 0; i < count; i++)
		(void)step(call, i);
}

static void *thread(void *)
{
	struct cell_call *call = cell_open("measured");

	do {
		steps(call, 10);
		n_steps += 10;
	} while (!must_stop && cell_sleep_ms(call, 300) == 0);
	(void)cell_exit(call, 0);
	return NULL;
}

/* N threads take steps until the input ends. Prints how many. */
static void threads(void)
{
	pthread_t *all = calloc((size_t)n, sizeof *all);

	cell_assert(all);
	for (long i = 0; i < n; i++)
		cell_assert(pthread_create(&all[i], NULL, thread, NULL) == 0);
	while (getchar() != EOF)
		;
	must_stop = true;
	for (long i = 0; i < n; i++)
		cell_assert(pthread_join(all[i], NULL) == 0);
	free(all);
	(void)printf("%ld\n", n_steps);
}

static void forks(struct cell_call *call)
{
	steps(call, n);
	if (fork() == 0) {
		call = cell_open("child");
		steps(call, n);
		_exit(cell_exit(call, 0));
	}
	steps(call, n);
	(void)wait(NULL);
}

/* Each line of input asks for N more steps. */
static int follow(struct cell_call *call)
{
	char line;
	int err;

	while (!(err = cell_wait_readable(call, STDIN_FILENO)) && read(STDIN_FILENO, &line, 1) == 1) {
		steps(call, n);
		(void)inner(call);
	}
	return err;
}

/* N histograms, whose names are all in one buffer. */
static void names(struct cell_call *call)
{
	char name[32];

	for (long i = 0; i < n; i++) {
		uint64_t scope[CELL_TELEMETRY_SCOPE_WORDS] = { 0 };

		(void)snprintf(name, sizeof name, "name_%ld", i);
		cell_telemetry_begin(call, scope);
		(void)cell_telemetry_end(call, scope, 0, NULL, (const char *const[]){ NULL },
					 (const char *const[]){ name, NULL });
	}
}

/* A bug that shortens the shared memory if it can, and fills all but its version with N. */
static void scribble(void)
{
	for (int fd = 0; fd < 64; fd++) {
		char path[32], target[64] = "";
		struct stat info;
		char *memory;

		(void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
		if (readlink(path, target, sizeof target - 1) < 0 || !strstr(target, "cell-shared"))
			continue;
		cell_assert(ftruncate(fd, 0) < 0 && fstat(fd, &info) == 0);
		memory = mmap(NULL, (size_t)info.st_size, PROT_WRITE, MAP_SHARED, fd, 0);
		cell_assert(memory != MAP_FAILED);
		memset(memory + 4, (int)n, (size_t)info.st_size - 4);
		_exit(0);
	}
	_exit(1);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("measured");
	const char *what = argv[1];
	int err = 0;

	n = strtol(argv[2], NULL, 10);
	if (strcmp(what, "steps") == 0)
		steps(call, n);
	if (strcmp(what, "threads") == 0)
		threads();
	if (strcmp(what, "forks") == 0)
		forks(call);
	if (strcmp(what, "follow") == 0)
		err = follow(call);
	if (strcmp(what, "names") == 0)
		names(call);
	for (long i = 0; !err && strcmp(what, "outer") == 0 && i < n; i++)
		err = outer(call);
	for (long i = 0; strcmp(what, "inner") == 0 && i < n; i++)
		(void)inner(call);
	if (strcmp(what, "scribble") == 0) {
		err = follow(call);
		scribble();
	}
	return cell_exit(call, err);
}
