/* cell down: ends the node, and sees to it that nothing of it is left. */
#include "node/door.h"

#include "../../runtime/machine/cgroup.h"
#include "../../runtime/machine/processes.h"
#include "../../runtime/libcell/base/rundir.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/internal/command.h>
#include <cell/internal/command_setup.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define TURN_MS 100
/* After the drain: TERM to KILL, and the time to clean up. */
#define MARGIN_MS (CELL_KILL_AFTER_MS + 5000)
/* A cellcore that does not answer by then is not going to. */
#define ANSWER_MS 2000

struct options {
	uint64_t drain_ns;
	bool force;
};

static const struct opts_option options[] = {
	{ 'd', "drain", OPTS_DURATION, offsetof(struct options, drain_ns),
	  .value = "DURATION", .help = "time for calls in flight to finish (5s)" },
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
	  .help = "kill a node that does not answer" },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell down", "end the node when its calls are done" },
	{ "cell down --drain 30s", "give them more time" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell down",
	.summary = "end a node",
	.text = "Retires every cell, consumers before providers, stops cellcore, and waits "
		"until all their processes have exited.",
	.examples = examples,
	.options = options,
	.has_json = true,
};

/* What is to end. */
struct node {
	struct setup setup;
	char pid_file[PATH_MAX + 32];
	char stop_report[PATH_MAX + 32]; /* see cellcore/stop_report.h */
	pid_t core;                      /* 0: it runs, but has no number here */
	struct processes processes;
};

/*
 * Wait for all of them, MS at most; how many are left. What cellcore still starts meanwhile
 * is waited for as well.
 */
static size_t wait_all(struct command *command, struct node *node, uint64_t ms)
{
	struct out_progress progress = { .out = &command->err };
	struct processes *processes = &node->processes;
	uint64_t until = clock_ms(CLOCK_MONOTONIC) + ms;

	do {
		processes_add_below(processes, node->core);
		if (!command->opts.common.quiet)
			out_progress(&progress, "waiting for %zu process%s", processes->n,
				     processes->n == 1 ? "" : "es");
	} while (processes_wait(processes, TURN_MS) && clock_ms(CLOCK_MONOTONIC) < until);
	out_progress_end(&progress);
	return processes->n;
}

/*
 * 1 if a cellcore lives in the run directory, 0 if none does, or the error. Tried with a
 * shared lock: two that look at the same time must not take each other for a node.
 */
static int is_locked(struct command *command, const struct node *node)
{
	int fd = open(node->pid_file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW), locked;

	if (fd < 0 && errno == EACCES)
		return cell_rundir_denied(node->setup.rundir, &command->error);
	if (fd < 0)
		return 0;
	locked = flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;
	(void)close(fd);
	return locked;
}

/* In another pid namespace its processes have no numbers: only its lock tells of its end. */
static int wait_unseen(struct command *command, const struct node *node, uint64_t ms)
{
	uint64_t until = clock_ms(CLOCK_MONOTONIC) + ms;

	while (is_locked(command, node) > 0) {
		if (clock_ms(CLOCK_MONOTONIC) > until)
			return command_fail(
				command, CELL_DEADLINE_EXCEEDED,
				"the node at %s was told to stop, but is still running",
				node->setup.rundir);
		(void)usleep(TURN_MS * 1000);
	}
	return 0;
}

static int force(struct command *command, struct node *node)
{
	if (!node->core)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the node at %s does not answer, and its processes are not visible "
			"from here (another container?): stop it there",
			node->setup.rundir);
	processes_add_watcher(&node->processes, node->core);
	processes_add_below(&node->processes, node->core);
	command_note(command, "killing %zu process%s", node->processes.n,
		     node->processes.n == 1 ? "" : "es");
	processes_signal(&node->processes, SIGKILL);
	return 0;
}

static int left_fail(struct command *command, const struct processes *processes)
{
	char list[128] = "";
	size_t len = 0;

	for (size_t i = 0; i < processes->n && len < sizeof list; i++)
		len += (size_t)snprintf(list + len, sizeof list - len, " %ld",
					(long)processes->list[i].pid);
	return command_fail(command, CELL_DEADLINE_EXCEEDED,
			    "still running: process%s%s (cell down --force kills)",
			    processes->n == 1 ? "" : "es", list);
}

/*
 * Who is killed cannot remove the cgroups of his cells, and killed is not gone: the kernel
 * takes a moment.
 */
static void cgroups_clear(const char *rundir)
{
	struct cell_cgroup_root root;
	char *real = realpath(rundir, NULL);

	if (real && cell_cgroup_find(&root, NULL, NULL) == 0)
		for (int i = 0; i < 100 && cell_cgroup_clear_rundir(&root, real) > 0; i++)
			(void)usleep(10 * 1000);
	free(real);
}

static int report(struct command *command, const struct node *node, bool was_up)
{
	const char *rundir = node->setup.rundir;
	size_t n = node->processes.n_seen;

	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:I}", "rundir", rundir,
						       "processes", (json_int_t)n));
	if (n > 1)
		command_note(command,
			     "the node at %s is down, all of its %zu processes are gone",
			     rundir, n);
	else if (was_up)
		command_note(command, "the node at %s is down", rundir);
	else
		command_note(command, "no node is running at %s", rundir);
	return 0;
}

/* Ask it to end, or, if that is wanted and it does not answer, kill it. */
static int end(struct command *command, const struct options *o, struct node *node)
{
	const struct core_shutdown_request in = { .drain_ms = o->drain_ns / 1000000 };
	struct core_node_status status;
	int err = core_status(cell_within_ms(command_call(command), ANSWER_MS), &status);

	if (err == 0) {
		if (door_leave(command, UINT64_MAX))
			door_close(command, in.drain_ms);
		processes_add_watcher(&node->processes, node->core);
		processes_add_below(&node->processes, node->core);
		err = core_shutdown(command_call(command), &in);
	}
	if (err && err != CELL_PERMISSION_DENIED && o->force)
		return force(command, node);
	if (err == CELL_DEADLINE_EXCEEDED)
		return command_fail(
			command, err,
			"the node at %s does not answer (cell down --force kills)",
			node->setup.rundir);
	return err;
}

/* The longest stop-timeout of a program on a port. An older cellcore reports none. */
static uint64_t port_stop_ms(const struct node *node)
{
	FILE *file = fopen(node->stop_report, "re");
	uint64_t ms = 0;
	char line[32];

	if (!file)
		return 0;
	if (fgets(line, sizeof line, file))
		ms = strtoull(line, NULL, 10);
	(void)fclose(file);
	return ms;
}

/* Lost data is worth a warning even with --quiet. */
static void warn_of_kills(struct command *command, const struct node *node)
{
	FILE *file = fopen(node->stop_report, "re");
	char line[256];

	if (!file)
		return;
	for (size_t i = 0; fgets(line, sizeof line, file); i++) {
		if (i == 0)
			continue;
		line[strcspn(line, "\n")] = 0;
		out_print(&command->err, OUT_PLAIN,
			  "%s: warning: %s was killed or failed while it ended, and may have "
			  "lost data. Read its log. If it needed more time, raise --drain, "
			  "or its stop-timeout if it has a port",
			  command->name, line);
		(void)fputc('\n', command->err.file);
	}
	(void)fclose(file);
	(void)unlink(node->stop_report);
}

/* Until all of its processes are gone; with --force the time they have for it is limited. */
static int wait_end(struct command *command, const struct options *o, struct node *node)
{
	uint64_t ms = o->drain_ns / 1000000 + port_stop_ms(node) + MARGIN_MS;
	int err;

	if (!node->core)
		return wait_unseen(command, node, ms);
	if (wait_all(command, node, ms) == 0)
		return 0;
	if (o->force) {
		err = force(command, node);
		if (err || wait_all(command, node, CELL_KILL_AFTER_MS) == 0)
			return err;
	}
	return left_fail(command, &node->processes);
}

static int down(struct command *command, const struct options *o, struct node *node)
{
	int err = setup_find(&node->setup, NULL, &command->error), is_up;

	if (err)
		return err;
	if (setenv("CELL_RUNDIR", node->setup.rundir, 1) < 0)
		return command_fail(command, -errno, "%s", strerror(errno));
	(void)snprintf(node->pid_file, sizeof node->pid_file, "%s/cellcore.pid",
		       node->setup.rundir);
	(void)snprintf(node->stop_report, sizeof node->stop_report, "%s/stop-report",
		       node->setup.rundir);
	is_up = is_locked(command, node);
	if (is_up < 0)
		return is_up;
	if (is_up) {
		node->core = processes_add_locker(&node->processes, node->pid_file);
		err = end(command, o, node);
		if (err)
			return err;
		err = wait_end(command, o, node);
		warn_of_kills(command, node);
	}
	if (err)
		return err;
	cgroups_clear(node->setup.rundir);
	return report(command, node, is_up);
}

int main(int argc, char **argv)
{
	struct options o = { .drain_ns = CELL_SHUTDOWN_TIMEOUT_MS * UINT64_C(1000000) };
	struct node node = { .core = 0 };
	struct command command;
	int err;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	err = down(&command, &o, &node);
	processes_free(&node.processes);
	return command_end(&command, err);
}
