/*
 * cell build: start the cells that a project needs, then run make. --watch repeats that
 * after every change.
 */
#include "../../compiler/cellc/output/compdb.h"
#include "../../compiler/cellc/cmdline/project.h"
#include "../../compiler/cellc/expand/deployed.h"
#include "app_build.h"
#include "dev.h"
#include "http.cell.h"
#include "renumber.h"
#include "saves.h"
#include "steps.h"
#include "watcher.h"

#include <cell/cell.h>
#include <cell/internal/build_stamp.h>
#include <cell/internal/command.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/path.h>
#include <cell/internal/policy.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <unistd.h>

struct options {
	bool watch;
	bool fix;
	bool only_ask;
	bool is_alone;
	bool locked, offline, frozen;
	const char *folder;
	struct renumber_options numbers;
};

static const struct opts_option options[] = {
	{ 'w', "watch", OPTS_FLAG, offsetof(struct options, watch),
	  .help = "build again whenever a file changes" },
	{ 0, "fix", OPTS_FLAG, offsetof(struct options, fix),
	  .help = "add the cells that the code calls to the manifest" },
	{ 0, "field", OPTS_LIST, offsetof(struct options, numbers.fields), .value = "NUMBERS",
	  .help = "first put these field numbers into the lock, as a deploy has advised" },
	{ 0, "column", OPTS_LIST, offsetof(struct options, numbers.columns), .value = "NUMBERS",
	  .help = "the same for columns; here, a renumbered column loses its values" },
	{ 0, "enumerator", OPTS_LIST, offsetof(struct options, numbers.enumerators),
	  .value = "CELL/NAME", .help = "let the lock take a new value for this enumerator" },
	{ 0, "locked", OPTS_FLAG, offsetof(struct options, locked),
	  .help = "fail if the cells' answers differ from .cell" },
	{ 0, "offline", OPTS_FLAG, offsetof(struct options, offline),
	  .help = "start no node and ask no cell; use the answers in .cell" },
	{ 0, "frozen", OPTS_FLAG, offsetof(struct options, frozen),
	  .help = "--locked and --offline, for build servers" },
	{ 0, "deployed", OPTS_FLAG, offsetof(struct options, only_ask),
	  .help = "build nothing; if the program is deployed, print how to roll it out" },
	{ 0, "alone", OPTS_FLAG, offsetof(struct options, is_alone),
	  .help = "build no other cell of the project's application" },
	{ 'C', "directory", OPTS_TEXT, offsetof(struct options, folder), .value = "DIR",
	  .help = "the project's folder, or one in it (.)", .words = OPTS_FOLDER },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "MAKE-ARGUMENT", .help = "passed on to make; the first may be NAME.app instead",
	  .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell build", "start the needed cells and run make" },
	{ "cell build shop.app", "build and start all cells of an application" },
	{ "cell build --fix", "also add missing [uses] lines" },
	{ "cell build --watch", "rebuild after every change, until Ctrl-C" },
	{ "cell build --frozen", "build the committed expansions, without a node" },
	{ "cell build -- -j1 V=1", "arguments for make" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell build",
	.summary = "build a project with the cells that it declares",
	.text = "Starts the node, the cells of .cell/project and those that the attributes "
		"name, runs make CC=cellc, and leaves the cells running.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
};

static void flags_set(const struct options *o, const struct project *project)
{
	if (o->fix)
		steps_flag("--fix");
	if (o->locked || o->frozen)
		steps_flag("--locked");
	if (project->offline)
		steps_flag("--offline");
	else
		steps_flag("--start");
}

/* `cell ide` needs the commands of all sources, also those without attributes. */
static void compdb_enable(const struct project *project)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/" COMPDB_FOLDER, project->folder);
	(void)setenv("CELLC_COMPDB", path, 0);
}

/*
 * If the user has run `cell ide` before, refresh its files, even after a failed build. Its
 * status does not affect the build's.
 */
static int ide(struct command *command, const struct project *project, int build_status)
{
	static const char *const words[] = { "cell-ide", "-q", NULL };
	char path[PATH_MAX];
	int status;

	(void)snprintf(path, sizeof path, "%s/ide/overlay.yaml", project->folder);
	if (build_status > 128 || access(path, F_OK) < 0)
		return 0;
	return step_run(words, &status, &command->error);
}

/* The time is that of the file system, whose clock may differ from ours. */
static void stamp_write(void)
{
	struct stat status;
	char text[48];

	if (path_put(BUILD_STAMP, "", 0, 0666, 0) < 0 || stat(BUILD_STAMP, &status) < 0)
		return;
	(void)snprintf(text, sizeof text, BUILD_STAMP_FORMAT,
		       (long long)status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
	if (path_put(BUILD_STAMP, text, strlen(text), 0666, 0) == 0)
		(void)utimensat(AT_FDCWD, BUILD_STAMP,
				(struct timespec[]){ status.st_atim, status.st_mtim }, 0);
}

static bool is_whole(const struct command *command)
{
	return !steps_has_target(command->opts.args, command->opts.n_args);
}

/* *SAVED becomes a source that has changed meanwhile, or NULL. */
static int make_once(struct command *command, const struct project *project,
		     struct cell_arena *arena, const char **saved, int *ret_status)
{
	struct saves saves;
	int r;

	saves_begin(&saves, arena);
	r = step_make(project, NULL, command->opts.args, command->opts.n_args, ret_status,
		      &command->error);
	if (r == 0 && *ret_status == 0 && !project->locked && is_whole(command))
		stamp_write();
	*saved = saves_touch(&saves);
	return r;
}

static int make(struct command *command, const struct project *project, int *ret_status)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *advice =
		project->offline ? NULL
				 : deployed_advice(project->program, project->root, &arena);
	const char *saved;
	int r;

	(void)setenv(POLICY_BUILD_VARIABLE, advice ?: "", 1);
	r = make_once(command, project, &arena, &saved, ret_status);
	if (r == 0 && *ret_status == 0 && saved && is_whole(command))
		r = make_once(command, project, &arena, &saved, ret_status);
	if (r < 0 || *ret_status)
		return r;
	if (saved && is_whole(command))
		out_print(&command->err, OUT_PLAIN,
			  "%s: warning: %s has changed during the build, so build again; "
			  "if the build writes it, let it write to build/\n",
			  command->name, saved);
	if (advice)
		command_note(command, "%s", advice);
	return 0;
}

/* For Makefiles. */
static int ask(struct command *command, const char *folder)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char root[PATH_MAX];
	const char *advice;

	if (!realpath(folder, root))
		return command_fail(command, -errno, "%s: %s", folder, strerror(errno));
	advice = deployed_advice(steps_program(root, &arena), root, &arena);
	if (advice)
		out_print(&command->out, OUT_PLAIN, "%s\n", advice);
	return 0;
}

/* The node may know the program already, and start it on demand. */
static int owners_check(struct command *command, const struct project *project, int *ret_status)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *const check[] = { "cell", "-q", "app", "check", ".", NULL };

	if (project->offline || !is_whole(command) || !*steps_program(".", &arena))
		return 0;
	return step_run(check, ret_status, &command->error);
}

/* A cell registers its routes when it starts, and not every Makefile starts it. */
static int routes(struct command *command, const struct project *project, int *ret_status)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *const run[] = { "cell", "-q", "run", ".", NULL };
	struct http_addresses addresses;
	struct cell_call *call;
	int r = 0;

	if (project->offline ||
	    (!steps_uses(project, HTTP_CELL) && !steps_uses(project, "graphql")))
		return 0;
	/* An argument may be another target, such as `clean`. */
	if (!command->opts.n_args && *steps_program(".", &arena))
		r = step_run(run, ret_status, &command->error);
	if (r == 0 && *ret_status)
		command_note(command,
			     "%s is built, but this build also runs it, and that failed",
			     project->program);
	if (r < 0 || *ret_status)
		return r;
	call = cell_open("cell build");
	r = http_address(call, &addresses);
	if (r < 0)
		command->error = *cell_error(call);
	else if (addresses.n_urls)
		command_note(command, "the routes are at %s; `cell http routes` lists them",
			     addresses.urls[0]);
	cell_close(call);
	return r;
}

/* Build once. *RET_STATUS is that of the step that failed. */
static int build(struct command *command, const struct project *project, int *ret_status)
{
	int r = steps_packages(project->locked, project->offline, ret_status, &command->error);

	if (r == 0 && *ret_status == 0 && !project->offline)
		r = steps_cells(project, ret_status, &command->error);

	if (r == 0 && *ret_status == 0)
		r = make(command, project, ret_status);
	if (r == 0 && *ret_status == 0)
		r = owners_check(command, project, ret_status);
	if (r == 0 && *ret_status == 0)
		r = routes(command, project, ret_status);
	return r == 0 ? ide(command, project, *ret_status) : r;
}

/* What is built: a whole application, or else a project. */
struct job {
	struct command *command;
	struct app_build how;
	struct app app;
	struct project project;
};

static int job_run(struct job *job, int *ret_status)
{
	if (job->app.n_cells)
		return app_build(&job->app, &job->how, job->command, ret_status);
	return build(job->command, &job->project, ret_status);
}

static int watch(struct job *job, int *ret_status)
{
	struct command *command = job->command;
	const char *root = job->app.n_cells ? job->app.folder : job->project.root;
	struct watcher *watcher;
	int r = watcher_new(&watcher, root, &command->error);

	while (r == 0) {
		r = job_run(job, ret_status);
		if (r == 0)
			command_note(command, *ret_status ? "failed; waiting for a change"
							  : "done; waiting for a change");
		if (r == 0)
			r = watcher_wait(watcher, steps_signal_fd(), &command->error);
	}
	watcher_free(watcher);
	/* Ctrl-C is the normal way to stop, whatever the last build returned. */
	if (r == CELL_CANCELLED && steps_signal())
		r = *ret_status = 0;
	return r;
}

static int project_prepare(struct job *job, const struct options *o, struct cell_arena *arena,
			   int *ret_status)
{
	struct command *command = job->command;
	struct project *project = &job->project;
	int r = project_open(project, ".", arena, &command->error);

	if (r < 0)
		return r;
	command_warn(command, &project->warning);
	project->locked |= job->how.locked;
	project->offline |= job->how.offline;
	/* The others must not inherit this project's environment. */
	if (!o->is_alone && !project->offline)
		r = app_build_needed(project->root, &job->how, command, ret_status);
	compdb_enable(project);
	flags_set(o, project);
	return r;
}

static int run(struct command *command, const struct options *o, struct cell_arena *arena,
	       int *ret_status)
{
	struct job job = { .command = command };
	int r = steps_enter(o->folder, &command->error);

	if (r == 0 && !o->is_alone)
		r = app_find_whole(&job.app, command, arena);
	if (r == 0)
		r = steps_begin(&command->error);
	if (r < 0)
		return r;
	job.how = (struct app_build){ .fix = o->fix,
				      .locked = o->locked || o->frozen,
				      .offline = o->offline || o->frozen,
				      .args = command->opts.args,
				      .n_args = command->opts.n_args };
	if (o->numbers.fields.n || o->numbers.columns.n || o->numbers.enumerators.n) {
		if (job.how.locked || job.how.offline)
			return command_usage(command,
					     "--field, --column and --enumerator change the "
					     "lock, so they need a node, and no --locked");
		r = renumber(command, &job.app, &o->numbers, ret_status);
	}
	if (r || *ret_status)
		return r;
	if (!job.app.n_cells)
		r = project_prepare(&job, o, arena, ret_status);
	if (r < 0 || *ret_status)
		return r;
	return o->watch ? watch(&job, ret_status) : job_run(&job, ret_status);
}

int main(int argc, char **argv)
{
	struct options o = { .folder = "." };
	struct command command;
	struct cell_arena arena;
	int status = 0, exit_code, r;

	/* Not by argv[0]: for a completion, that is "cell". */
	if (strcmp(base_name((const char *)getauxval(AT_EXECFN)), "cell-dev") == 0)
		return dev_main(argc, argv);
	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	if (o.only_ask)
		return command_end(&command, ask(&command, o.folder));
	cell_arena_init(&arena, 0);
	r = run(&command, &o, &arena, &status);
	cell_arena_deinit(&arena);
	exit_code = command_end(&command, r);
	if (r > 0)
		return r;
	return exit_code ? exit_code : status > 128 ? status : status != 0;
}
