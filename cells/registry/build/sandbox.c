#include "sandbox.h"

#include "sdk.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>

#define TAIL_LINES 40
#define LINE_SIZE  512

/* The last lines of the output. */
struct tail {
	char lines[TAIL_LINES][LINE_SIZE];
	size_t n; /* of all lines so far */
};

static char *const *argv_make(const struct sandbox_job *job, int status_fd)
{
	struct strings argv = { 0 };
	const char *path;

	strings_add(&argv, string_format("%s/cell-sandbox", program_folder()));
	strings_add(&argv, string_format("--build=%s", job->folder));
	strings_add(&argv, string_format("--status-fd=%d", status_fd));
	if (job->memory)
		strings_add(&argv, string_format("--memory=%s", job->memory));
	if (job->timeout)
		strings_add(&argv, string_format("--timeout=%s", job->timeout));
	sdk_show(&argv);
	path = languages_show(&job->languages, &argv);
	strings_add(&argv, "--");
	strings_add(&argv, "env");
	strings_add(&argv, path);
	for (size_t i = 0; i < job->variables.n; i++)
		strings_add(&argv, job->variables.items[i]);
	strings_add(&argv, "sh");
	strings_add(&argv, "-ec");
	strings_add(&argv, job->script);
	strings_add(&argv, NULL);
	return (char *const *)argv.items;
}

/* Returns 0 or -errno. */
static int spawn(const struct sandbox_job *job, bool is_verbose, int output_fd, int status_fd,
		 pid_t *ret_pid)
{
	char *const *argv = argv_make(job, status_fd);
	char *const envp[] = { string_format("PATH=%s", getenv("PATH") ?: ""),
			       string_format("CELL_LOG=%s", is_verbose ? "info" : "err"),
			       NULL };
	struct subprocess program = SUBPROCESS(argv[0], (const char *const *)argv);

	program.environment = envp;
	program.err = output_fd;
	program.kept = status_fd;
	return subprocess_start(&program, ret_pid);
}

static void line_print(struct command *command, char *line)
{
	char plain[OUT_PLAIN_SIZE(LINE_SIZE)];

	line[strcspn(line, "\n")] = '\0';
	out_print(&command->err, OUT_PLAIN, "  | %s\n", out_plain(plain, sizeof plain, line));
}

/* Read FD to its end, and close it. */
static void output_read(struct command *command, int fd, struct tail *tail)
{
	FILE *file = fdopen(fd, "r");
	char *line;

	if (!file) {
		fd_close(&fd);
		return;
	}
	while ((line = fgets(tail->lines[tail->n % TAIL_LINES], LINE_SIZE, file)))
		if (command->opts.common.verbose)
			line_print(command, line);
		else
			tail->n++;
	(void)fclose(file);
}

static int code_of(int status)
{
	static const int codes[] = { CELL_PERMISSION_DENIED, CELL_DEADLINE_EXCEEDED,
				     CELL_NOT_FOUND, CELL_CANCELLED };

	for (size_t i = 0; WIFEXITED(status) && i < sizeof codes / sizeof codes[0]; i++)
		if (WEXITSTATUS(status) == cell_status_exit_code(codes[i]))
			return codes[i];
	return CELL_FAILED_PRECONDITION;
}

/* The last report names the cause: a limit comes after the failure that it led to. */
static const char *cause_read(int status_fd)
{
	const char *cause = "the sandbox failed", *text;
	json_t *report;

	(void)lseek(status_fd, 0, SEEK_SET);
	while ((report = json_loadfd(status_fd, JSON_DISABLE_EOF_CHECK, NULL))) {
		if (json_unpack(report, "{s:s}", "failure", &text) == 0)
			cause = string_copy(text);
		json_decref(report);
	}
	return cause;
}

int sandbox_run(struct command *command, const struct sandbox_job *job)
{
	cell_cleanup(fd_close) int status_fd = memfd_create("status", MFD_CLOEXEC);
	struct tail tail = { .n = 0 };
	int output[2], status = 0, r;
	pid_t pid = 0;

	if (status_fd < 0 || pipe2(output, O_CLOEXEC) < 0)
		return command_fail(command, -errno, "cannot build: %s", strerror(errno));
	r = spawn(job, command->opts.common.verbose, output[1], status_fd, &pid);
	fd_close(&output[1]);
	output_read(command, output[0], &tail);
	if (r == 0 && TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0)
		r = -errno;
	if (r < 0)
		return command_fail(command, r, "cannot run cell-sandbox: %s", strerror(-r));
	if (status == 0)
		return 0;
	for (size_t i = tail.n > TAIL_LINES ? tail.n - TAIL_LINES : 0; i < tail.n; i++)
		line_print(command, tail.lines[i % TAIL_LINES]);
	return command_fail(command, code_of(status), "%s", cause_read(status_fd));
}
