#include "node_programs.h"

#include "bench.h"
#include "hist.h"
#include "node.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define COMMAND_RUNS 100

/* A cell's namespaces, and the least that a dynamic program needs. */
#define BWRAP                                                                                \
	"bwrap", "--unshare-all", "--unshare-user", "--as-pid-1", "--die-with-parent",       \
		"--new-session", "--cap-drop", "ALL", "--ro-bind", "/usr", "/usr",           \
		"--symlink", "usr/lib", "/lib", "--symlink", "usr/lib64", "/lib64"

struct program {
	pid_t pid;
	int in;  /* its stdin */
	int out; /* its stdout */
};

/* Start ARGV with INPUT waiting on its stdin. */
static struct program program_start(const char *const argv[], const char *input)
{
	posix_spawn_file_actions_t actions;
	int in[2], out[2], r;
	pid_t pid;

	if (pipe2(in, O_CLOEXEC) < 0 || pipe2(out, O_CLOEXEC) < 0 ||
	    write(in[1], input, strlen(input)) < 0)
		bench_die("pipe: %s", strerror(errno));
	(void)posix_spawn_file_actions_init(&actions);
	(void)posix_spawn_file_actions_adddup2(&actions, in[0], STDIN_FILENO);
	(void)posix_spawn_file_actions_adddup2(&actions, out[1], STDOUT_FILENO);
	r = posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)(uintptr_t)argv,
			 environ);
	if (r != 0)
		bench_die("starting %s: %s", argv[0], strerror(r));
	(void)posix_spawn_file_actions_destroy(&actions);
	(void)close(in[0]);
	(void)close(out[1]);
	return (struct program){ pid, in[1], out[0] };
}

static void program_expect(const struct program *program, const char *name, const char *text)
{
	char got[64] = "";

	if (read(program->out, got, sizeof got - 1) < 0 || strcmp(got, text) != 0)
		bench_die("%s printed '%s', not '%s'", name, got, text);
}

static void program_end(const struct program *program, const char *name)
{
	int status;

	(void)close(program->in);
	if (waitpid(program->pid, &status, 0) < 0 || status != 0)
		bench_die("%s failed", name);
	(void)close(program->out);
}

/* Nanoseconds from the start of ARGV to its end. It must print OUTPUT. */
static uint64_t program_run(const char *const argv[], const char *output)
{
	uint64_t began = bench_now_ns();
	struct program program = program_start(argv, "");

	program_expect(&program, argv[0], output);
	program_end(&program, argv[0]);
	return bench_now_ns() - began;
}

void programs_measure_command(void)
{
	static struct hist commands, empties;
	char cell[512];
	const char *const command[] = { cell, "greeter", "Ada", NULL };
	const char *const empty[] = { "/usr/bin/true", NULL };

	(void)snprintf(cell, sizeof cell, "%s/bin/cell", bench_build_dir());
	(void)program_run(command, "Hello, Ada!\n"); /* starts the cell */
	for (unsigned i = 0; i < COMMAND_RUNS; i++) {
		hist_add(&commands, program_run(command, "Hello, Ada!\n"));
		hist_add(&empties, program_run(empty, ""));
	}
	bench_result("node", "command_ms", hist_percentile(&commands, 0.5) / 1e6);
	bench_result("node", "empty_program_ms", hist_percentile(&empties, 0.5) / 1e6);
}

/* All run until the last has answered, as cells do: an end would slow the next start. */
static void bwrap_measure(const char *metric, const char *const argv[])
{
	struct program programs[NODE_CALL_CELLS];
	static struct hist starts;

	memset(&starts, 0, sizeof starts);
	for (unsigned i = 0; i < NODE_CALL_CELLS; i++) {
		uint64_t began = bench_now_ns();

		programs[i] = program_start(argv, "x");
		program_expect(&programs[i], argv[0], "x");
		hist_add(&starts, bench_now_ns() - began);
	}
	for (unsigned i = 0; i < NODE_CALL_CELLS; i++)
		program_end(&programs[i], argv[0]);
	bench_result("node", metric, hist_percentile(&starts, 0.5) / 1e6);
}

void programs_measure_bwrap(void)
{
	bwrap_measure("bwrap_ms",
		      (const char *const[]){ BWRAP, "--clearenv", "/usr/bin/cat", NULL });
	bwrap_measure("bwrap_dev_ms",
		      (const char *const[]){ BWRAP, "--proc", "/proc", "--dev", "/dev",
					     "--clearenv", "/usr/bin/cat", NULL });
}
