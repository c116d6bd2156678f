/*
 * The server's side of --env. Without a terminal, sshd tells a command nothing when the user
 * presses Ctrl-C: it only closes the pipes. So this process watches them, and sends SIGINT.
 */
#include <cell/internal/pidfd.h>
#include <cell/internal/remote.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

static int fail(const char *what, int error)
{
	fprintf(stderr, "cell: the server cannot %s: %s\n", what, strerror(error));
	return 1;
}

/* Run PROGRAM to its end. Returns its exit code. */
static int watch(struct subprocess program)
{
	cell_cleanup(fd_close) int ending = -1;
	struct pollfd watched[2] = { { .fd = STDERR_FILENO } };
	int status, r;
	pid_t pid;

	program.leads_group = true;
	r = subprocess_start(&program, &pid);
	if (r < 0)
		return fail("run the command", -r);
	ending = pidfd_open(pid, 0);
	watched[1] = (struct pollfd){ .fd = ending, .events = POLLIN };
	while (ending >= 0 && poll(watched, 2, -1) < 0 && errno == EINTR)
		;
	if (watched[0].revents && !watched[1].revents)
		(void)kill(-pid, SIGINT);
	r = subprocess_wait(pid, &status);
	return r < 0 ? fail("await the command", -r) : subprocess_code(status);
}

static int unpack(const char *folder)
{
	static const char *const argv[] = { "tar", "-xzmf", "-", "--no-same-owner", NULL };
	struct subprocess tar = SUBPROCESS(NULL, argv);
	int status, r;

	tar.folder = folder;
	r = subprocess_run(&tar, &status);
	if (r < 0)
		return fail("run tar", -r);
	return status == 0 ? 0 : fail("unpack the files", EIO);
}

static int run_with_files(struct subprocess program)
{
	char folder[PATH_MAX];
	int code;

	(void)snprintf(folder, sizeof folder, "%s/cell-files-XXXXXX",
		       getenv("TMPDIR") ?: "/var/tmp");
	if (!mkdtemp(folder))
		return fail("make a folder for the files", errno);
	program.folder = folder;
	code = unpack(folder);
	if (code == 0)
		code = watch(program);
	(void)path_remove(folder, NULL);
	return code;
}

static bool args_decode(char **args)
{
	if (!args[0] || !args[1] ||
	    (strcmp(args[0], REMOTE_RUN) != 0 && strcmp(args[0], REMOTE_WITH_FILES) != 0))
		return false;
	while (*++args)
		if (!remote_word_decode(*args))
			return false;
	return true;
}

int remote_serve(char **args)
{
	static char name[] = "cell";
	char path[PATH_MAX + sizeof name];
	struct subprocess program = SUBPROCESS(path, (const char *const *)args + 1);
	const char *sender, *app = NULL;

	if (!args_decode(args)) {
		fputs("cell: " REMOTE_OPTION " is only for `cell --env`\n", stderr);
		return 2;
	}
	sender = text_after(args[2] ?: "", REMOTE_SENDER_PREFIX);
	if (sender)
		app = text_after(args[3] ?: "", REMOTE_APP_PREFIX);
	if (setenv(REMOTE_VARIABLE, args[1], 1) < 0 ||
	    (app && setenv(REMOTE_APP_VARIABLE, app, 1) < 0) ||
	    (sender && setenv(REMOTE_SENDER_VARIABLE, sender, 1) < 0))
		return fail("set a variable", errno);
	args[1] = name;
	(void)snprintf(path, sizeof path, "%s/%s", program_folder(), name);
	(void)signal(SIGINT, SIG_DFL);
	if (strcmp(args[0], REMOTE_WITH_FILES) == 0)
		return run_with_files(program);
	if (!isatty(STDERR_FILENO))
		return watch(program);
	(void)execv(path, args + 1);
	return fail("run the command", errno);
}
