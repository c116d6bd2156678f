#include "drill_nodes.h"

#include "remote.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define AWAIT_MS 120000
#define LOOK_MS  200

static volatile sig_atomic_t is_interrupted;

/* ---- the network ---- */

static int proc_write(const char *path, const char *text)
{
	cell_cleanup(fd_close) int fd = open(path, O_WRONLY | O_CLOEXEC);

	return fd < 0 ? -errno : fd_write_all(fd, text, strlen(text));
}

/* Only root may make a network namespace, unless it is in a new user namespace. */
static int namespace_enter(struct command *command)
{
	const char *user = command_text(command, "%u %u 1", geteuid(), geteuid());
	const char *group = command_text(command, "%u %u 1", getegid(), getegid());

	if (unshare(CLONE_NEWNET) == 0)
		return 0;
	if (unshare(CLONE_NEWUSER | CLONE_NEWNET) < 0)
		return -errno;
	return proc_write("/proc/self/setgroups", "deny") ?: proc_write("/proc/self/uid_map", user)
		       ?: proc_write("/proc/self/gid_map", group);
}

static int loopback_start(void)
{
	cell_cleanup(fd_close) int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq request = { .ifr_name = "lo", .ifr_flags = IFF_UP };

	return fd < 0 || ioctl(fd, SIOCSIFFLAGS, &request) < 0 ? -errno : 0;
}

/* ---- life ---- */

static void on_signal(int)
{
	is_interrupted = true;
}

static int folder_make(struct command *command, const char *parent, const char **ret_path)
{
	char path[PATH_MAX];
	const char *made = mkdtemp(command_text(command, "%s/cell-drill-XXXXXX", parent));

	if (!made || !realpath(made, path))
		return path_fail(&command->error, -errno, "write in", parent);
	*ret_path = command_text(command, "%s", path);
	return 0;
}

int drill_nodes_open(struct drill_nodes *ret, struct command *command, size_t n)
{
	/* With these, a command or a gateway would look for another node. */
	static const char *const variables[] = {
		"CELL_ADDRESS",           "CELL_JOIN",
		"CELL_NODE_NAME",         "CELL_GATEWAY_REACHED",
		"CELL_GATEWAY_TRANSPORT", "NOTIFY_SOCKET"
	};
	const int r = namespace_enter(command) ?: loopback_start();

	*ret = (struct drill_nodes){ .command = command,
				     .pids = command_alloc(command, n * sizeof *ret->pids),
				     .n = n };
	if (r < 0)
		return command_fail(
			command, r,
			"a drill needs a network namespace (%s): run it as root, outside a container",
			strerror(-r));
	for (size_t i = 0; i < sizeof variables / sizeof *variables; i++)
		(void)unsetenv(variables[i]);
	/* The folders have all keys, so they must go also after Ctrl-C. */
	(void)signal(SIGINT, on_signal);
	(void)signal(SIGTERM, on_signal);
	(void)signal(SIGHUP, on_signal);
	/* A socket's path must be short. */
	return folder_make(command, "/tmp", &ret->run)
		       ?: folder_make(command, spool_folder(), &ret->state);
}

void drill_nodes_close(struct drill_nodes *nodes)
{
	int status;

	for (size_t i = 0; i < nodes->n; i++)
		if (nodes->pids[i])
			(void)kill(nodes->pids[i], SIGTERM);
	for (size_t i = 0; i < nodes->n; i++)
		if (nodes->pids[i])
			(void)subprocess_wait(nodes->pids[i], &status);
	path_removep(&nodes->run);
	path_removep(&nodes->state);
}

/* ---- one node ---- */

static const char *path_of(const struct drill_nodes *nodes, const char *folder, size_t i)
{
	return command_text(nodes->command, "%s/%zu", folder, i);
}

static const char *host_of(const struct drill_nodes *nodes, size_t i)
{
	return command_text(nodes->command, "127.0.0.%zu", i + 1);
}

const char *drill_nodes_choose(const struct drill_nodes *nodes, size_t i)
{
	struct command *command = nodes->command;

	(void)setenv("CELL_RUNDIR", path_of(nodes, nodes->run, i), 1);
	(void)setenv("CELL_STATEDIR", path_of(nodes, nodes->state, i), 1);
	(void)setenv("CELL_GATEWAY_LISTEN",
		     command_text(command, "%s:7411", host_of(nodes, i)), 1);
	(void)setenv("CELL_GATEWAY_FROM", command_text(command, "%s:0", host_of(nodes, i)),
		     1);
	return path_of(nodes, nodes->state, i);
}

int drill_nodes_configure(const struct drill_nodes *nodes, size_t i, const char *region)
{
	struct command *command = nodes->command;
	const char *folder = path_of(nodes, nodes->run, i);
	const char *text =
		command_text(command,
			     "[node]\nname = drill%d-%zu\nlog = log\nresolver = nucleus\n"
			     "gateway = gateway\nspawn = nucleus\n",
			     (int)getpid(), i + 1);

	if (*region && cell_name_is_valid(region))
		text = command_text(command, "%slabels = region=%s\n", text, region);
	if (mkdir(folder, 0700) < 0)
		return path_fail(&command->error, -errno, "make", folder);
	return path_write(command_text(command, "%s/node.conf", folder), text, strlen(text),
			  &command->error);
}

int drill_await(struct command *command, const char *const *argv)
{
	const uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + AWAIT_MS;
	cell_cleanup(fd_close) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	char *path = program_path("cell");
	struct subprocess program = SUBPROCESS(path, argv);
	int status = -1;

	program.out = program.err = null;
	while (path && !is_interrupted && clock_ms(CLOCK_MONOTONIC) < end_ms &&
	       subprocess_run(&program, &status) == 0 && status)
		(void)poll(NULL, 0, LOOK_MS);
	free(path);
	if (is_interrupted)
		return command_fail(command, CELL_CANCELLED, "interrupted");
	return status ? backup_run(command, argv, STDERR_FILENO) : 0;
}

int drill_nodes_start(struct drill_nodes *nodes, size_t i)
{
	static const char *const argv[] = { "cell", "ps", "-q", NULL };
	const char *state = drill_nodes_choose(nodes, i);
	const pid_t pid = scratch_node_start(path_of(nodes, nodes->run, i), state);

	if (pid < 0)
		return path_fail(&nodes->command->error, -errno, "start", "cellcore");
	nodes->pids[i] = pid;
	return drill_await(nodes->command, argv);
}

/* ---- servers ---- */

/* The invitation ends with `cell join --server ADDRESS TOKEN`. */
static int server_add(struct drill_nodes *nodes, size_t i)
{
	static const char *const invite[] = { "cell", "gateway",  "invite",
					      "-q",   "--server", NULL };
	struct command *command = nodes->command;
	cell_cleanup(fd_close) int fd = spool_open(command, nodes->run);
	const char *join[8] = { "cell", "join", "-q" };
	char line[2048] = "", *rest = NULL;
	int r;

	if (fd < 0)
		return fd;
	(void)drill_nodes_choose(nodes, 0);
	r = backup_run(command, invite, fd);
	if (r < 0)
		return r;
	if (pread(fd, line, sizeof line - 1, 0) < 0 || !strstr(line, "cell join "))
		return command_fail(command, CELL_INTERNAL, "the invitation makes no sense");
	join[3] = strtok_r(strstr(line, "cell join ") + strlen("cell join "), " '\n", &rest);
	for (size_t n = 4; join[n - 1] && n + 1 < sizeof join / sizeof *join; n++)
		join[n] = strtok_r(NULL, " '\n", &rest);
	(void)drill_nodes_choose(nodes, i);
	return backup_run(command, join, STDERR_FILENO);
}

int drill_nodes_join(struct drill_nodes *nodes)
{
	static const char *const health[] = { "cell", "health", "--mesh", NULL };
	const char *const init[] = {
		"cell", "init", "-q", "--server", host_of(nodes, 0), NULL
	};
	int r;

	(void)drill_nodes_choose(nodes, 0);
	r = backup_run(nodes->command, init, STDERR_FILENO);
	for (size_t i = 1; r == 0 && i < nodes->n; i++)
		r = server_add(nodes, i);
	for (size_t i = 0; r == 0 && i < nodes->n; i++) {
		(void)drill_nodes_choose(nodes, i);
		r = drill_await(nodes->command, health);
	}
	return r;
}
