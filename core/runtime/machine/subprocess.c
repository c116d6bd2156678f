#include <cell/internal/subprocess.h>

#include <cell/internal/fd.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>

/* These two return 0 or a positive errno, as posix_spawn() does. */
static int actions_fill(posix_spawn_file_actions_t *actions, const struct subprocess *program)
{
	/* Onto itself: that takes away close-on-exec. */
	const int from[] = { program->in, program->out, program->err, program->kept };
	const int to[] = { STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO, program->kept };
	int r = 0;

	for (size_t i = 0; r == 0 && i < sizeof from / sizeof *from; i++)
		if (from[i] >= 0)
			r = posix_spawn_file_actions_adddup2(actions, from[i], to[i]);
	if (r == 0 && program->closes_others)
		r = posix_spawn_file_actions_addclosefrom_np(actions, STDERR_FILENO + 1);
	if (r == 0 && program->folder)
		r = posix_spawn_file_actions_addchdir_np(actions, program->folder);
	return r;
}

static int attributes_fill(posix_spawnattr_t *attributes, const struct subprocess *program)
{
	int flags = (program->blocked ? POSIX_SPAWN_SETSIGMASK : 0) |
		    (program->leads_group ? POSIX_SPAWN_SETPGROUP : 0);
	int r = program->blocked ? posix_spawnattr_setsigmask(attributes, program->blocked)
				 : 0;

	return r ? r : posix_spawnattr_setflags(attributes, (short)flags);
}

int subprocess_start(const struct subprocess *program, pid_t *ret_pid)
{
	char *const *argv = (char *const *)program->argv;
	char *const *environment = program->environment ? program->environment : environ;
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	int r;

	/* Neither can fail in glibc: they only clear the struct. */
	(void)posix_spawn_file_actions_init(&actions);
	(void)posix_spawnattr_init(&attributes);
	r = actions_fill(&actions, program);
	r = r ? r : attributes_fill(&attributes, program);
	if (r == 0 && program->path)
		r = posix_spawn(ret_pid, program->path, &actions, &attributes, argv,
				environment);
	else if (r == 0)
		r = posix_spawnp(ret_pid, argv[0], &actions, &attributes, argv, environment);
	(void)posix_spawnattr_destroy(&attributes);
	(void)posix_spawn_file_actions_destroy(&actions);
	return -r;
}

int subprocess_wait(pid_t pid, int *ret_status)
{
	return TEMP_FAILURE_RETRY(waitpid(pid, ret_status, 0)) < 0 ? -errno : 0;
}

int subprocess_run(const struct subprocess *program, int *ret_status)
{
	pid_t pid = 0;
	int r = subprocess_start(program, &pid);

	return r < 0 ? r : subprocess_wait(pid, ret_status);
}

int subprocess_output(const struct subprocess *program, char *text, size_t size,
		      int *ret_status)
{
	struct subprocess piped = *program;
	pid_t pid = 0;
	ssize_t len;
	int ends[2], r;

	*text = '\0';
	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	piped.out = piped.err = ends[1];
	r = subprocess_start(&piped, &pid);
	fd_close(&ends[1]);
	len = r < 0 ? 0 : fd_read_all(ends[0], text, size - 1);
	text[len < 0 ? 0 : len] = '\0';
	/* A program that writes more gets SIGPIPE, so the wait ends. */
	fd_close(&ends[0]);
	r = r < 0 ? r : subprocess_wait(pid, ret_status);
	return len < 0 ? (int)len : r;
}

int subprocess_code(int status)
{
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}
