/*
 * cell dev: build and run after each save, and show what the cells do.
 *
 * It has two processes. The first shows requests and logs (dev_view.c). Its child, the
 * builder, waits for saves and builds. However the first one ends, the builder gets SIGTERM.
 * Then it ends its build and stops the cells.
 */
#include "dev.h"

#include "dev_cells.h"
#include "dev_view.h"
#include "sanitize.h"
#include "steps.h"
#include "watcher.h"

#include <cell/cell.h>
#include <cell/internal/app_file.h>
#include <cell/internal/clock.h>
#include <cell/internal/command.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

struct options {
	bool fix;
	bool sanitize;
	const char *folder;
};

static const struct opts_option options[] = {
	{ 0, "fix", OPTS_FLAG, offsetof(struct options, fix),
	  .help = "add the cells that the code calls to the manifest" },
	{ 0, "sanitize", OPTS_FLAG, offsetof(struct options, sanitize),
	  .help = "find leaks and overruns, with AddressSanitizer" },
	{ 'C', "directory", OPTS_TEXT, offsetof(struct options, folder), .value = "DIR",
	  .help = "the project's folder, or one in it (.)", .words = OPTS_FOLDER },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "NAME.app", .help = "an application, in place of the project", .words = OPTS_FILE,
	  .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell dev", "work on the project in this folder, until Ctrl-C" },
	{ "cell dev shop.app", "work on all cells of an application" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell dev",
	.summary = "build and run a project after each save",
	.text = "Starts a node if none runs. Shows the address, each request, the cells' logs "
		"and the compiler's errors. The old version serves until the new one is ready.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
};

struct dev {
	struct command *command;
	struct options options;
	struct dev_cells cells;
	struct watcher *watcher;
};

/* ---- saves ---- */

static uint64_t modified_ns(const struct stat *status)
{
	return (uint64_t)status->st_mtim.tv_sec * 1000000000 +
	       (uint64_t)status->st_mtim.tv_nsec;
}

/* Make the file PATH older than the time at USERDATA. */
static int output_backdate(void *userdata, const char *path, const struct stat *status)
{
	const uint64_t before_ns = *(const uint64_t *)userdata - 1;
	const struct timespec times[2] = {
		{ .tv_nsec = UTIME_OMIT },
		{ .tv_sec = (time_t)(before_ns / 1000000000),
		  .tv_nsec = (long)(before_ns % 1000000000) },
	};

	if (status && S_ISREG(status->st_mode) && modified_ns(status) > before_ns)
		(void)utimensat(AT_FDCWD, path, times, 0);
	return 0;
}

/*
 * make misses a file that is older than its object: one that was saved while it was compiled,
 * or moved into place. We change the times of the objects, because an editor complains if the
 * time of its file changes.
 */
static void outputs_backdate(const struct dev *dev)
{
	static const char *const outputs[] = { "build", "dist", "target", NULL };
	uint64_t oldest_ns = UINT64_MAX;
	const char *path;

	for (size_t i = 0; (path = watcher_change(dev->watcher, i)); i++) {
		struct stat status;

		if (stat(path, &status) == 0 && modified_ns(&status) < oldest_ns)
			oldest_ns = modified_ns(&status);
	}
	for (size_t i = 0; i < dev->cells.n; i++) {
		for (const char *const *output = outputs; *output; output++) {
			char folder[PATH_MAX];

			(void)snprintf(folder, sizeof folder, "%s%s",
				       dev->cells.list[i].folder, *output);
			(void)path_walk(folder, output_backdate, &oldest_ns);
		}
	}
}

static int save_await(struct dev *dev)
{
	int r = watcher_wait(dev->watcher, steps_signal_fd(), &dev->command->error);

	if (r < 0)
		return r;
	command_note(dev->command, "%s%s changed; building", watcher_change(dev->watcher, 0),
		     watcher_change(dev->watcher, 1) ? " and more" : "");
	outputs_backdate(dev);
	return 0;
}

/* ---- builds ---- */

/* Build, and replace what is out of date. *RET_STATUS is that of the step that failed. */
static int steps_run(struct dev *dev, int *ret_status)
{
	const char *build[8] = { "cell", "-q", "build" };
	struct cell_error *err = &dev->command->error;
	size_t n = 3;
	int r;

	if (dev->options.fix)
		build[n++] = "--fix";
	build[n++] = "--";
	if (dev->cells.app)
		build[n++] = dev->cells.app;
	build[n] = "-s";
	r = step_run(build, ret_status, err);
	/* Not every Makefile starts its cell. */
	for (size_t i = 0; i < dev->cells.n && r == 0 && *ret_status == 0; i++) {
		const char *const run[] = { "cell", "-q", "run", dev->cells.list[i].manifest,
					    NULL };

		r = step_run(run, ret_status, err);
	}
	return r;
}

static void ready_report(const struct dev *dev, uint64_t took_ns)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *address = dev_cells_address(&dev->cells, &arena);
	char took[OUT_NUMBER_SIZE];

	(void)out_duration(took, took_ns);
	if (address)
		command_note(dev->command, "%s is ready at %s (%s)", dev->cells.name, address,
			     took);
	else
		command_note(dev->command, "%s is ready (%s)", dev->cells.name, took);
}

static void failure_report(const struct dev *dev, bool has_instance)
{
	if (!has_instance) {
		command_note(dev->command, "failed; waiting for a save");
		return;
	}
	for (size_t i = 0; i < dev->cells.n; i++) {
		char name[CELL_CHANNEL_NAME_MAX];
		uint8_t channel;
		const char *lost = dev_cell_lost_use(&dev->cells.list[i], &channel);

		if (!lost)
			continue;
		command_note(
			dev->command,
			"failed, and the running %s may no longer call %s on the channel %s, which has left [uses]; waiting for a save",
			dev->cells.list[i].name, lost, cell_channel_name(channel, name));
		return;
	}
	command_note(dev->command, "failed, but %s still serves; waiting for a save",
		     dev->cells.name);
}

/* A build that fails is no error: the next save may mend it. */
static int build(struct dev *dev)
{
	const uint64_t began_ns = clock_ns(CLOCK_MONOTONIC);
	struct cell_error refusal;
	int status = 0, r;

	if (dev_cells_claim(&dev->cells, &refusal) < 0) {
		out_print(&dev->command->err, OUT_BAD, "%s\n", refusal.text);
		command_note(dev->command, "failed; waiting for a save");
		return 0;
	}
	r = steps_run(dev, &status);
	if (r < 0 || steps_signal())
		return r;
	if (status != 0) {
		failure_report(dev, dev_cells_give_up(&dev->cells));
		return 0;
	}
	dev_cells_note_uses(&dev->cells);
	ready_report(dev, clock_ns(CLOCK_MONOTONIC) - began_ns);
	return 0;
}

/* ---- the builder ---- */

/* Leave the node with the cells that it had. A sanitized one reports its leaks as it ends. */
static int cells_stop(struct dev *dev)
{
	int first = 0;

	for (size_t i = 0; i < dev->cells.n; i++) {
		const struct dev_cell *cell = &dev->cells.list[i];
		int r = 0;

		if (!cell->is_claimed)
			continue;
		if (cell->was_known)
			command_note(
				dev->command,
				"%s stays in the node, as before; `cell forget %s` removes it",
				cell->name, cell->name);
		if (!cell->was_known || dev->options.sanitize)
			r = dev_cell_stop(cell, !cell->was_known, &dev->command->error);
		if (r < 0)
			first = r;
	}
	return first;
}

/* Make this process the builder of PARENT. */
static void builder_begin(struct command *command, pid_t parent)
{
	sigset_t broken_pipe;

	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		(void)raise(SIGTERM);
	/* It must clean up also when nobody reads any more. */
	(void)sigemptyset(&broken_pipe);
	(void)sigaddset(&broken_pipe, SIGPIPE);
	(void)sigprocmask(SIG_BLOCK, &broken_pipe, NULL);
	/* Errors of the build join the requests and logs, in whole lines. */
	(void)dup2(STDOUT_FILENO, STDERR_FILENO);
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	command->err = command->out;
}

static int builder_run(struct dev *dev)
{
	int r = 0, stopped;

	command_note(dev->command, "building %s", dev->cells.name);
	while (r == 0) {
		r = build(dev);
		/* Nobody reads a closed pipe. */
		if (r == 0 && (steps_signal() || ferror(stdout)))
			break;
		if (r == 0)
			r = save_await(dev);
	}
	stopped = cells_stop(dev);
	/* A signal is the usual way to end. */
	return r < 0 && r != CELL_CANCELLED ? r : stopped;
}

/* ---- the start ---- */

/* All that may refuse the start. *RET_STATUS is that of `cell up`. */
static int dev_open(struct dev *dev, int *ret_status)
{
	struct cell_error *err = &dev->command->error;
	int r = steps_enter(dev->options.folder, err);

	if (r < 0)
		return r;
	r = dev_cells_open(&dev->cells, dev->command);
	if (r < 0)
		return r;
	r = steps_begin(err);
	if (r < 0)
		return r;
	r = steps_node(ret_status, err);
	if (r < 0 || *ret_status)
		return r;
	r = dev_cells_claim(&dev->cells, err);
	if (r == 0 && dev->options.sanitize)
		r = sanitize_begin(NULL, 0, err);
	if (r < 0)
		return r;
	if (dev->cells.has_settings)
		command_note(
			dev->command,
			"warning: only a deploy applies the settings of %s; here they have "
			"their defaults",
			dev->cells.app);
	return watcher_new(&dev->watcher, ".", err);
}

/* Returns in both processes. In the first, *RET_STATUS is the builder's. */
static int dev_run(struct dev *dev, int *ret_status)
{
	const uint64_t began_ns = clock_ns(CLOCK_REALTIME);
	const pid_t parent = getpid();
	const pid_t builder = fork();
	int status = 0, r;

	if (builder < 0)
		return command_fail(dev->command, -errno, "fork: %s", strerror(errno));
	if (builder == 0) {
		builder_begin(dev->command, parent);
		return builder_run(dev);
	}
	r = dev_view(dev->command, &dev->cells, began_ns, builder);
	(void)subprocess_wait(builder, &status);
	*ret_status = subprocess_code(status);
	return r;
}

int dev_main(int argc, char **argv)
{
	struct command command;
	struct dev dev = { .command = &command, .options.folder = "." };
	const char *app;
	int status = 0, r;

	if (!command_begin(&command, &table, argc, argv, &dev.options))
		return command.exit_code;
	app = command_arg(&command, 0);
	if (app && !len_before(app, APP_SUFFIX))
		return command_usage(&command,
				     "'%.80s' is no NAME.app; name a folder with -C", app);
	r = dev_open(&dev, &status);
	if (r == 0 && status == 0)
		r = dev_run(&dev, &status);
	watcher_free(dev.watcher);
	dev_cells_close(&dev.cells);
	return command_end(&command, r) ?: status;
}
