/* A node is restored while it does not run, but only the cell egress can download. */
#include "remote.h"

#include <cell/internal/command_verbs.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#define START_MS              30000
#define LOOK_MS               20
#define AUTHORITIES_MAX_BYTES (4 << 20)

static int file_put(struct command *command, const char *folder, const char *name,
		    const char *text)
{
	return path_write(command_text(command, "%s/%s", folder, name), text, strlen(text),
			  &command->error);
}

/* The owner cannot set up this egress, so two variables do. */
static int settings_write(struct command *command, const char *folder)
{
	const char *proxy = getenv("CELL_S3_PROXY"), *authorities = getenv("AWS_CA_BUNDLE");
	char *text;
	size_t len;
	int r = file_put(command, folder, "node.conf",
			 command_text(command, "[node]\nname = download-%d\n",
				      (int)getpid()));

	if (r == 0 && proxy && *proxy)
		r = file_put(command, folder, "state/egress/egress.conf",
			     command_text(command, "[proxy]\nurl = %s\n", proxy));
	if (r < 0 || !authorities || !*authorities)
		return r;
	r = path_read_text(authorities, AUTHORITIES_MAX_BYTES,
			   cell_arena(command_call(command)), &text, &len, &command->error);
	if (r < 0)
		return r;
	return file_put(command, folder, "state/egress/authorities/bundle.pem", text);
}

pid_t scratch_node_start(const char *folder, const char *state)
{
	const pid_t pid = fork();
	int null;

	if (pid != 0)
		return pid;
	null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && dup2(null, STDOUT_FILENO) >= 0 &&
	    dup2(null, STDERR_FILENO) >= 0)
		(void)execlp(program_path("cellcore") ?: "cellcore", "cellcore", "--rundir",
			     folder, "--statedir", state, NULL);
	_exit(127);
}

static int node_call(struct command *command, int (*fn)(struct cell_call *, void *),
		     void *userdata)
{
	struct cell_call *call = cell_open(command->name);
	struct core_node_status status;
	int r = core_status(call, &status);

	for (unsigned ms = 0; r < 0 && ms < START_MS; ms += LOOK_MS) {
		(void)poll(NULL, 0, LOOK_MS);
		r = core_status(call, &status);
	}
	if (r < 0)
		(void)cell_refuse(
			call, r,
			"the node for the download does not start; run: cell doctor");
	else
		r = fn(call, userdata);
	if (r < 0 && !command->error.code)
		(void)command_fail(command, r, "%s", cell_error(call)->text);
	cell_close(call);
	return r;
}

int scratch_node_run(struct command *command, int (*fn)(struct cell_call *, void *),
		     void *userdata)
{
	const char *rundir = command_text(command, "%s", getenv("CELL_RUNDIR") ?: "");
	char pattern[] = "/tmp/cell-download-XXXXXX"; /* a socket's path must be short */
	cell_cleanup(path_removep) const char *folder = mkdtemp(pattern);
	int r, status;
	pid_t pid;

	if (!folder)
		return path_fail(&command->error, -errno, "write in", "/tmp");
	r = settings_write(command, folder);
	if (r < 0)
		return r;
	pid = scratch_node_start(folder, command_text(command, "%s/state", folder));
	if (pid < 0)
		return path_fail(&command->error, -errno, "start", "cellcore");
	(void)setenv("CELL_RUNDIR", folder, 1);
	r = node_call(command, fn, userdata);
	if (*rundir)
		(void)setenv("CELL_RUNDIR", rundir, 1);
	else
		(void)unsetenv("CELL_RUNDIR");
	(void)kill(pid, SIGTERM);
	(void)subprocess_wait(pid, &status);
	return r;
}
