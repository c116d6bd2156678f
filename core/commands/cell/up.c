/* cell up: starts this user's node, or says that it runs. */
#include "node/conf_recover.h"
#include "node/foreground.h"
#include "node/name.h"
#include "node/part.h"
#include "node/sandbox.h"
#include "node/variables.h"

#include "../../runtime/machine/cgroup.h"
#include "../../runtime/machine/state_owner.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/internal/command.h>
#include <cell/internal/command_node.h>
#include <cell/internal/command_setup.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/optional.h>
#include <cell/internal/packages.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* Between two turns of the wheel that shows that something is waited for. */
#define TURN_MS 100
/* cellcore's own lines, from its start to its end; older ones are in cellcore.log.1. */
#define LOG_MAX_BYTES (1024 * 1024)
/* Of its last lines, when it did not come up. */
#define LOG_SHOWN_BYTES 2000

struct options {
	const char *statedir;
	bool foreground;
	bool no_sandbox;
	uint64_t timeout_ns;
};

static const struct opts_option options[] = {
	{ 'f', "foreground", OPTS_FLAG, offsetof(struct options, foreground),
	  .help = "stay in the foreground and print the log, as in a container" },
	{ 's', "statedir", OPTS_TEXT, offsetof(struct options, statedir), .value = "DIR",
	  .help = "the folder for the persistent state of cells", .words = OPTS_FOLDER },
	{ 0, "no-sandbox", OPTS_FLAG, offsetof(struct options, no_sandbox),
	  .help = "start cells without a sandbox" },
	{ 't', "timeout", OPTS_DURATION, offsetof(struct options, timeout_ns),
	  .value = "DURATION", .help = "time to wait until the node is up (10s)" },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell up", "start the node, in the background" },
	{ "cell up --foreground", "show its log; Ctrl-C stops it" },
	{ "cell --rundir ./rundir up", "one in this folder" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell up",
	.summary = "start a node",
	.text = "Creates the run directory if needed. If the node is running already, it "
		"says so and succeeds.",
	.examples = examples,
	.options = options,
	.has_json = true,
};

/* What is being started. */
struct start {
	struct command *command;
	const struct options *options;
	struct setup setup;
	char *program;
	char notify[sizeof((struct sockaddr_un *)NULL)->sun_path + 1];
	int notify_fd;
	char log[PATH_MAX + 32];
	off_t log_from;
	pid_t pid;
	int exit_code;              /* of a node in the foreground */
	struct variables variables; /* in the foreground */
	bool has_packages;
	char project[PATH_MAX]; /* its root, if it has packages */
};

/* What starting may say besides 0 and an error: another one is up. */
enum { NODE_WAS_THERE = 1 };

static int status_get(struct command *command, struct core_node_status *ret)
{
	return core_status(cell_within_ms(command_call(command), 2000), ret);
}

static json_t *status_json(const struct core_node_status *status, const char *statedir,
			   bool started)
{
	return json_pack("{s:s, s:I, s:s, s:s, s:s, s:b}", "node", status->node, "pid",
			 (json_int_t)status->pid, "rundir", status->rundir, "statedir",
			 *status->statedir ? status->statedir : statedir, "sandbox",
			 status->sandbox, "started", started);
}

/* A part that node.conf names: the node is up without it, but not as was meant. */
static void note_part(struct command *command, const struct part *part)
{
	const struct core_list_request in = { .cell = part->cell, .after_name = "" };
	struct out_progress progress = { .out = &command->err };
	struct cell_call *call = command_call(command);
	struct core_cell_page page;
	const char *trouble;

	if (core_list_cells(call, &in, &page) != 0)
		return;
	if (!page.n_cells && optional_advice_for_cell(part->cell)) {
		command_note(command, "this node has no %s; %s", part->key,
			     optional_advice_for_cell(part->cell));
		return;
	}
	if (!page.n_cells) {
		command_note(command, "node.conf has %s = %s, but no such cell is known",
			     part->key, part->cell);
		return;
	}
	out_progress(&progress, "waiting for the node's %s", part->key);
	trouble = part_trouble(call, part);
	out_progress_end(&progress);
	if (trouble)
		command_note(command, "the node's %s is unhealthy: %s", part->key, trouble);
}

static void note_parts(struct command *command, const struct core_node_status *status)
{
	struct part parts[PARTS_MAX];
	size_t n = parts_of(status, parts);

	for (size_t i = 0; i < n; i++)
		note_part(command, &parts[i]);
}

static void note_mistakes(struct command *command)
{
	struct core_mistake_list list = node_mistakes(command_call(command));

	for (size_t i = 0; i < list.n_mistakes; i++) {
		const struct core_mistake *mistake = &list.mistakes[i];

		if (mistake->is_warning || !*mistake->cell ||
		    strcmp(mistake->cell, "cellcore") == 0)
			command_note(command, "warning: %s", mistake->text);
		else
			command_note(command, "%s cannot start: %s", mistake->cell,
				     mistake->text);
	}
}

static void note_sandbox(const struct start *start, const struct core_node_status *status)
{
	const enum sandbox_mode mode = sandbox_mode_find(status->sandbox);
	const char *wanted = getenv(SANDBOX_VARIABLE);
	char lines[PROBE_MAX_BYTES], *rest = lines;
	struct command *command = start->command;
	const char *gap;

	if (wanted && *wanted && strcmp(wanted, status->sandbox) != 0)
		command_note(command, SANDBOX_VARIABLE "=%s is not used: this node has %s",
			     wanted, status->sandbox);
	if (mode == SANDBOX_NONE)
		command_note(command, "cells run without a sandbox");
	if (mode != SANDBOX_LANDLOCK || !sandbox_works(&start->setup, mode, lines))
		return;
	while ((gap = strsep(&rest, "\n")) && *gap)
		command_note(command, "with landlock, %s", gap);
}

/* Fail if no cell can start in MODE. */
static int sandbox_check(const struct start *start, enum sandbox_mode mode)
{
	struct command *command = start->command;
	char why[PROBE_MAX_BYTES];

	if (sandbox_works(&start->setup, mode, why))
		return 0;
	/* An error's text is too short for the cause and the advice. */
	fprintf(command->err.file, "cell up: %s\n", why);
	if (sandbox_setting(&start->setup) == mode)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "no cell can start here; the variable cannot weaken "
				    "`sandbox = %s`, so change that in %s",
				    sandbox_mode_name(mode), start->setup.conf);
	return command_fail(command, CELL_FAILED_PRECONDITION, "no cell can start here");
}

/* The node may run outside of our container. A ready cell proves that it works there. */
static int running_check(const struct start *start, const struct core_node_status *status)
{
	const struct core_instance_info *instances;
	size_t n = 0;

	(void)node_instances(command_call(start->command), "", &instances, &n);
	for (size_t i = 0; i < n; i++)
		if (instances[i].state == CORE_INSTANCE_STATE_READY)
			return 0;
	return sandbox_check(start, sandbox_mode_find(status->sandbox));
}

static void note_volatile(const struct start *start)
{
	if (start->setup.is_volatile)
		command_note(start->command,
			     "%s is lost when this machine stops; choose another place with "
			     "--statedir",
			     start->setup.statedir);
}

static int report(struct start *start, bool started)
{
	struct command *command = start->command;
	struct core_node_status status;
	int err = status_get(command, &status);

	if (err == 0 && !started)
		err = running_check(start, &status);
	if (err == 0 && start->has_packages)
		err = packages_load(command, start->project);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    status_json(&status, start->setup.statedir, started));
	/* What follows takes a moment, and is for who reads. */
	if (command->opts.common.quiet)
		return 0;
	command_note(command, "node %s is %s (pid %u, %s)", status.node,
		     started ? "up" : "running already", status.pid, status.rundir);
	note_mistakes(command);
	note_sandbox(start, &status);
	note_parts(command, &status);
	if (started)
		note_volatile(start);
	return 0;
}

/* ---- starting ------------------------------------------------------------------------ */

/* A datagram socket on which cellcore says READY=1, as it does to systemd. */
static int notify_open(struct start *start)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	socklen_t len = sizeof address;

	/* Of the abstract kind, with a name of the kernel's choice: nothing to clean up. */
	start->notify_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (start->notify_fd < 0 ||
	    bind(start->notify_fd, (struct sockaddr *)&address, sizeof address.sun_family) <
		    0 ||
	    getsockname(start->notify_fd, (struct sockaddr *)&address, &len) < 0)
		return command_fail(start->command, -errno, "a socket: %s", strerror(errno));
	(void)snprintf(start->notify, sizeof start->notify, "@%.*s",
		       (int)(len - offsetof(struct sockaddr_un, sun_path) - 1),
		       address.sun_path + 1);
	return 0;
}

/* Open the file for its stderr; it grows from start to start, and once is kept. */
static int log_open(struct start *start, int *ret_fd)
{
	char folder[PATH_MAX + 16], old[PATH_MAX + 64];
	struct stat st;

	(void)snprintf(folder, sizeof folder, "%s/log", start->setup.rundir);
	(void)snprintf(start->log, sizeof start->log, "%s/cellcore.log", folder);
	if (mkdir(folder, 0700) < 0 && errno != EEXIST)
		return command_fail(start->command, -errno, "making '%s': %s", folder,
				    strerror(errno));
	if (stat(start->log, &st) == 0 && st.st_size > LOG_MAX_BYTES) {
		(void)snprintf(old, sizeof old, "%s.1", start->log);
		(void)rename(start->log, old);
	}
	*ret_fd = open(start->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (*ret_fd < 0)
		return command_fail(start->command, -errno, "%s: %s", start->log,
				    strerror(errno));
	start->log_from = lseek(*ret_fd, 0, SEEK_END);
	return 0;
}

static void execute(const struct start *start)
{
	const char *argv[] = { "cellcore",
			       "--watch",
			       "--rundir",
			       start->setup.rundir,
			       "--statedir",
			       start->setup.statedir,
			       start->options->no_sandbox ? "--no-sandbox" : NULL,
			       NULL };

	(void)execv(start->program, (char *const *)(uintptr_t)argv);
	fprintf(stderr, "%s: %s\n", start->program, strerror(errno));
}

/* In the child: a session of its own, away from this terminal. Does not return. */
static void become_node(const struct start *start, int log_fd)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	(void)setsid();
	(void)dup2(null, STDIN_FILENO);
	(void)dup2(log_fd, STDOUT_FILENO);
	(void)dup2(log_fd, STDERR_FILENO);
	(void)setenv("NOTIFY_SOCKET", start->notify, 1);
	/* The folder it was started from must not be kept from being removed. */
	if (chdir("/") == 0)
		execute(start);
	_exit(127);
}

/* What cellcore said since it was started: the reason why it did not come up. */
static void log_show(const struct start *start)
{
	char text[LOG_SHOWN_BYTES + 1], *line = text, *next;
	int fd = open(start->log, O_RDONLY | O_CLOEXEC);
	off_t end = fd < 0 ? 0 : lseek(fd, 0, SEEK_END), from = start->log_from;
	ssize_t n;

	if (end - from > LOG_SHOWN_BYTES)
		from = end - LOG_SHOWN_BYTES;
	n = fd < 0 ? 0 : pread(fd, text, LOG_SHOWN_BYTES, from);
	if (fd >= 0)
		(void)close(fd);
	text[n > 0 ? n : 0] = '\0';
	while ((next = strsep(&line, "\n"))) {
		char plain[512];

		if (*next)
			fprintf(stderr, "  %s\n", out_plain(plain, sizeof plain, next));
	}
}

/* 1 if cellcore said it is ready, 0 if nothing came. */
static int notify_read(const struct start *start)
{
	char text[256];
	ssize_t n;

	while ((n = recv(start->notify_fd, text, sizeof text - 1, 0)) > 0) {
		text[n] = '\0';
		if (strstr(text, "READY=1"))
			return 1;
	}
	return 0;
}

/* 0, NODE_WAS_THERE, or the error. */
static int wait_ready(struct start *start)
{
	struct core_node_status node;
	struct out_progress progress = { .out = &start->command->err };
	uint64_t until = clock_ms(CLOCK_MONOTONIC) + start->options->timeout_ns / 1000000;
	struct pollfd polled = { .fd = start->notify_fd, .events = POLLIN };
	int status;

	for (;;) {
		if (poll(&polled, 1, TURN_MS) > 0 && notify_read(start))
			break;
		if (waitpid(start->pid, &status, WNOHANG) > 0) {
			out_progress_end(&progress);
			/* Somebody else, or the parent of one that crashed, was quicker. */
			if (status_get(start->command, &node) == 0)
				return NODE_WAS_THERE;
			log_show(start);
			return command_fail(start->command, CELL_FAILED_PRECONDITION,
					    "cellcore did not start (its log: %s)",
					    start->log);
		}
		if (clock_ms(CLOCK_MONOTONIC) > until) {
			out_progress_end(&progress);
			(void)kill(start->pid, SIGTERM);
			log_show(start);
			return command_fail(start->command, CELL_DEADLINE_EXCEEDED,
					    "cellcore was not ready in time (its log: %s)",
					    start->log);
		}
		if (!start->command->opts.common.quiet)
			out_progress(&progress, "starting the node");
	}
	out_progress_end(&progress);
	return 0;
}

static int start_node(struct start *start)
{
	int log_fd = -1, err = notify_open(start);
	struct cell_cgroup_root cgroups;

	if (err == 0)
		err = log_open(start, &log_fd);
	if (err)
		return err;
	/*
	 * Take our cgroup if we are alone in it. cellcore would find us there, and leave it
	 * alone: a user's systemd 252 does not mark the cgroups that it delegates.
	 */
	(void)cell_cgroup_find(&cgroups, NULL, NULL);
	start->pid = fork();
	if (start->pid == 0)
		become_node(start, log_fd);
	(void)close(log_fd);
	if (start->pid < 0)
		return command_fail(start->command, -errno, "fork: %s", strerror(errno));
	return wait_ready(start);
}

/* ---- a project's packages ------------------------------------------------------------ */

static int prepare(struct command *command)
{
	char *program = verb_path("registry");
	const char *argv[] = { "cell-registry", "prepare",
			       command->opts.common.quiet ? "-q" : NULL, NULL };
	const struct subprocess registry = SUBPROCESS(program, argv);
	int status = 0, r = program ? subprocess_run(&registry, &status) : -ENOENT;

	free(program);
	if (r < 0)
		return command_fail(command, r, "cell-registry: %s", strerror(-r));
	if (status == 0)
		return 0;
	command->exit_on_error = WIFEXITED(status) ? WEXITSTATUS(status) : 1;
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "the project's packages are not ready");
}

/* ---- in the foreground --------------------------------------------------------------- */

static void on_execute(void *userdata)
{
	execute(userdata);
}

static int on_ready(void *userdata)
{
	struct start *start = userdata;
	struct command *command = start->command;
	int err = variables_enter_mesh(&start->variables, command);

	if (err || !start->has_packages)
		return err;
	/* As in the background, the node runs without them. */
	(void)command_end(command, packages_load(command, start->project));
	_exit(0);
}

static int run_in_foreground(struct start *start)
{
	const struct foreground foreground = {
		.command = start->command,
		.execute = on_execute,
		.on_ready = on_ready,
		.userdata = start,
		.stop_timeout_ms = start->variables.stop_timeout_ms,
	};
	int code;

	note_volatile(start);
	code = foreground_run(&foreground);
	if (code < 0)
		return code;
	start->exit_code = code;
	return 0;
}

/* ---- the folders --------------------------------------------------------------------- */

/* Say if the node's settings will be lost with its container. */
static void note_conf(const struct start *start)
{
	const struct setup *setup = &start->setup;

	if (setup->is_made && !setup->is_conf_in_state && getpid() == 1)
		command_note(start->command,
			     "%s and the overrides beside it are not in the state directory",
			     setup->conf);
}

static int folders_prepare(struct start *start)
{
	struct command *command = start->command;
	struct setup *setup = &start->setup;
	char statedir[PATH_MAX];
	int err = setup_find_for_start(setup, start->options->foreground, &command->error);

	if (err == 0)
		err = state_owner_check(setup->statedir, &command->error);
	if (err)
		return err;
	(void)snprintf(statedir, sizeof statedir, "%s", setup->statedir);
	setup_move(setup);
	if (strcmp(statedir, setup->statedir) != 0)
		command_note(command, "moved %s to %s, where it survives a reboot", statedir,
			     setup->statedir);
	note_conf(start);
	err = setup_make(setup, NULL, &command->error);
	if (err == 0)
		err = conf_recover(command, setup);
	if (err == 0)
		err = name_recover(setup, &command->error);
	if (err == 0 && start->options->foreground)
		err = variables_apply(&start->variables, command, setup);
	return err;
}

static int up(struct start *start)
{
	struct command *command = start->command;
	struct core_node_status status;
	enum sandbox_mode mode;
	int err = setup_find(&start->setup, start->options->statedir, &command->error);

	start->has_packages = packages_find(start->project);
	if (err == 0 && start->has_packages)
		err = prepare(command);
	if (err)
		return err;
	/* Whoever we ask must be the one we would start. */
	if (setenv("CELL_RUNDIR", start->setup.rundir, 1) < 0)
		return command_fail(command, -errno, "%s", strerror(errno));
	if (start->setup.has_node && status_get(command, &status) == 0)
		return report(start, false);
	start->program = program_path("cellcore");
	if (!start->program)
		return command_fail(command, CELL_NOT_FOUND,
				    "no program 'cellcore' beside cell or in $PATH");
	err = folders_prepare(start);
	if (err == 0)
		err = sandbox_next(&start->setup, &mode, &command->error);
	if (err == 0)
		err = sandbox_check(start, start->options->no_sandbox ? SANDBOX_NONE : mode);
	if (err)
		return err;
	if (start->options->foreground)
		return run_in_foreground(start);
	err = start_node(start);
	return err < 0 ? err : report(start, err != NODE_WAS_THERE);
}

static void on_early_signal(int number)
{
	_exit(128 + number);
}

int main(int argc, char **argv)
{
	struct options o = { .timeout_ns = UINT64_C(10000000000) };
	struct command command;
	struct start start = { .command = &command, .options = &o, .notify_fd = -1 };
	int err;

	/* The kernel drops a signal that process 1 does not handle. */
	if (getpid() == 1)
		(void)signal(SIGTERM, on_early_signal);
	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	err = up(&start);
	free(start.program);
	if (start.notify_fd >= 0)
		(void)close(start.notify_fd);
	return command_end(&command, err) ?: start.exit_code;
}
