/*
 * cell test: run a project's tests with real cells, on a temporary node.
 */
#include "../../compiler/cellc/cmdline/project.h"
#include "../../compiler/cellc/util/writer.h"
#include "app_build.h"
#include "findings.h"
#include "recordings.h"
#include "saves.h"
#include "steps.h"

#include <cell/cell.h>
#include <cell/internal/app_file.h>
#include <cell/internal/command.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/user_node.h>
#include <cell/test_node.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct options {
	bool keep, record, replay, sanitize;
	bool is_alone;
	const char *folder, *advance;
};

static const struct opts_option options[] = {
	{ 'k', "keep", OPTS_FLAG, offsetof(struct options, keep),
	  .help = "leave the node running, and print its run directory" },
	{ 0, "record", OPTS_FLAG, offsetof(struct options, record),
	  .help = "save the tests' calls to other cells in " RECORDINGS },
	{ 0, "replay", OPTS_FLAG, offsetof(struct options, replay),
	  .help = "answer those calls from there, and do not start those cells" },
	{ 0, "sanitize", OPTS_FLAG, offsetof(struct options, sanitize),
	  .help = "find leaks and overruns, with AddressSanitizer" },
	{ 0, "advance", OPTS_TEXT, offsetof(struct options, advance), .value = "DURATION",
	  .help = "in a test's script: only move the time of its node" },
	{ 0, "alone", OPTS_FLAG, offsetof(struct options, is_alone),
	  .help = "build and start no other cell of the project's application" },
	{ 'C', "directory", OPTS_TEXT, offsetof(struct options, folder), .value = "DIR",
	  .help = "the project's folder, or one in it (.)", .words = OPTS_FOLDER },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "MAKE-ARGUMENT",
	  .help = "passed on to make (test); the first may be NAME.app instead",
	  .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell test", "make test, on a fresh node" },
	{ "cell test shop.app", "start all cells of an application, and test each" },
	{ "cell test --keep", "keep the node for inspection" },
	{ "cell test --replay", "without the cells that cell test --record has heard" },
	{ "cell test -- -s V=1", "arguments for make" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell test",
	.summary = "run a project's tests with real cells",
	.text = "Starts a node in a fresh run directory with the cells that the project needs, "
		"runs make CC=cellc test, and takes the node down. Fails if make fails.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
};

/* Socket paths must be short, so /tmp replaces a long TMPDIR. */
#define FOLDER_MAX 64

static int rundir_make(char folder[static FOLDER_MAX], struct cell_error *err)
{
	const char *tmp = getenv("TMPDIR");

	if (!tmp || *tmp != '/' || strlen(tmp) > FOLDER_MAX - 20)
		tmp = "/tmp";
	(void)snprintf(folder, FOLDER_MAX, "%s/cell-test.XXXXXX", tmp);
	if (!mkdtemp(folder))
		return cell_fail(err, -errno, "a folder in %s: %s", tmp, strerror(errno));
	(void)setenv("CELL_RUNDIR", folder, 1);
	/* Keep the state in that folder too, away from the user's own data. */
	(void)unsetenv("CELL_STATEDIR");
	return 0;
}

/* The user hears of a weaker mode, which this command line does not show. */
static const char *sandbox_inherit(const struct command *command)
{
	const char *mode = user_node_sandbox();

	if (mode && strcmp(mode, "bwrap") != 0 && !getenv("CELL_SANDBOX"))
		command_note(command, "the tests run with sandbox = %s, as your node does",
			     mode);
	return mode;
}

/* Only a test's node lets a test set the user and the time, or lets guards be off. */
static int node_mark(const char *folder, const char *sandbox, int *ret_status,
		     struct cell_error *err)
{
	const char *const init[] = { "cell", "-q", "init", NULL };
	char path[FOLDER_MAX + sizeof "/node.conf"];
	int fd, r = step_run(init, ret_status, err);

	if (r < 0 || *ret_status)
		return r;
	(void)snprintf(path, sizeof path, "%s/node.conf", folder);
	fd = open(path, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || dprintf(fd, "test = yes\n") < 0 ||
	    (sandbox && dprintf(fd, "sandbox = %s\n", sandbox) < 0))
		r = cell_fail(err, -errno, "%s: %s", path, strerror(errno));
	fd_close(&fd);
	return r;
}

/* Mocks compile only with CELL_TEST. The last CC on make's command line counts. */
static int make_test(struct command *command, const struct project *project,
		     struct recordings *recordings, const char *folder, int *ret_status)
{
	const size_t n = command->opts.n_args;
	char **args = must_new(recordings->arena, char *, n + 1);
	int r = recordings_begin(recordings, folder, &command->error);
	struct saves saves;
	bool is_all;

	args[0] = (char[]){ "CC=cellc -DCELL_TEST" };
	for (size_t i = 0; i < n; i++)
		args[i + 1] = command->opts.args[i];
	is_all = !steps_has_target(args, n + 1);
	saves_begin(&saves, recordings->arena);
	if (r == 0)
		r = step_make(project, is_all ? "test" : NULL, args, n + 1, ret_status,
			      &command->error);
	(void)saves_touch(&saves);
	if (r == 0 && *ret_status && recordings->records)
		command_note(command, "the tests failed, so " RECORDINGS " is as it was");
	return r < 0 || *ret_status ? r : recordings_end(recordings, is_all, command);
}

static int advance(struct command *command, const char *duration)
{
	return command_end(command, cell_node_advance(command_call(command), duration));
}

/* A failure to clean up must not hide an earlier error. */
static void node_end(struct command *command, const char *folder)
{
	const char *const down[] = { "cell", "-q", "down", NULL };
	const char *const remove[] = { "rm", "-rf", "--", folder, NULL };
	struct cell_error err = { .code = 0 };
	int status = 0;

	if (step_finally(down, &status, &err) == 0 && status == 0)
		(void)step_finally(remove, &status, &err);
	else
		command_note(command, "the node in %s could not be taken down", folder);
}

/* What is tested: a whole application, or else a project. */
struct job {
	struct command *command;
	const struct options *o;
	struct cell_arena *arena;
	struct app app;
	struct project project;
	struct recordings recordings;
	char node[FOLDER_MAX];
	const char *sandbox; /* that node's setting, or NULL */
};

static int project_prepare(struct job *job, const char *folder, int *ret_status)
{
	struct command *command = job->command;
	struct project *project = &job->project;
	int r = project_open(project, folder, job->arena, &command->error);

	if (r < 0)
		return r;
	command_warn(command, &project->warning);
	if (job->o->replay)
		r = recordings_spare(&job->recordings, project, &command->error);
	if (r < 0)
		return r;
	return steps_packages(project->locked, project->offline, ret_status, &command->error);
}

static bool uses_coord(const char *path)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;

	if (!path || cell_manifest_read(&manifest, path, NULL) < 0)
		return false;
	for (size_t i = 0; i < manifest->n_uses; i++)
		if (strcmp(manifest->uses[i].cell, "coord") == 0)
			return true;
	return false;
}

/* Locks and limits need a cluster. On other nodes, only the owner may found one. */
static int cluster_start(struct job *job, int *ret_status)
{
	const char *const run[] = { "cell", "-q", "run", "consensus", NULL };
	bool is_needed = uses_coord(job->project.manifest);

	for (size_t i = 0; i < job->app.n_cells; i++)
		is_needed |= uses_coord(job->app.cells[i].manifest);
	if (!is_needed)
		return 0;
	return step_run(run, ret_status, &job->command->error);
}

/* A mistake in the manifest at PATH is left to the build, which reports it. */
static int secrets_set(struct job *job, const char *path, int *ret_status)
{
	static const char script[] =
		"echo \"test-$1\" | cell -q secret set \"$1\" --cell \"$2\"";
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct cell_error *err = &job->command->error;
	int r;

	if (!path || cell_manifest_read(&manifest, path, NULL) < 0 || !manifest->n_secrets)
		return 0;
	r = steps_node(ret_status, err);
	for (size_t i = 0; r == 0 && *ret_status == 0 && i < manifest->n_secrets; i++) {
		const char *const set[] = {
			"sh", "-c", script, "sh", manifest->secrets[i], manifest->name, NULL
		};

		r = step_run(set, ret_status, err);
	}
	return r;
}

/* The same for each cell of the application that the project is in, if there is one. */
static int neighbours_secrets_set(struct job *job, int *ret_status)
{
	struct cell_error ignored;
	struct app_file file;
	int r = 0;

	if (app_file_read(NULL, job->arena, &file, &ignored) < 0)
		return 0;
	for (size_t i = 0; r == 0 && *ret_status == 0 && i < file.n_cells; i++) {
		const char *path;

		if (app_file_manifest(&file, i, job->arena, &path, &ignored) < 0)
			continue;
		path = must_printf(job->arena, "%s/%s", file.folder, path);
		r = secrets_set(job, path, ret_status);
	}
	return r;
}

/* A cell does not start without its secrets, and it starts before any test could set them. */
static int secrets_make_up(struct job *job, int *ret_status)
{
	int r = secrets_set(job, job->project.manifest, ret_status);

	for (size_t i = 0; r == 0 && *ret_status == 0 && i < job->app.n_cells; i++)
		r = secrets_set(job, job->app.cells[i].manifest, ret_status);
	if (r < 0 || *ret_status || job->app.n_cells || job->o->is_alone)
		return r;
	return neighbours_secrets_set(job, ret_status);
}

static int project_test(struct job *job, int *ret_status)
{
	int r = steps_cells(&job->project, ret_status, &job->command->error);

	if (r == 0 && *ret_status == 0)
		r = cluster_start(job, ret_status);
	if (r < 0 || *ret_status)
		return r;
	return make_test(job->command, &job->project, &job->recordings, job->node,
			 ret_status);
}

static int app_cell_test(struct job *job, const struct app_cell *cell, int *ret_status)
{
	int r;

	command_note(job->command, "testing %s", cell->name);
	r = project_prepare(job, cell->project, ret_status);
	if (r == 0 && *ret_status == 0)
		r = project_test(job, ret_status);
	if (r == 0 && *ret_status && !steps_signal())
		app_cell_blame(cell, job->command, "failed its tests");
	return r;
}

/* Build and start the application's cells: all, or those that the project needs. */
static int others_start(struct job *job, int *ret_status)
{
	const struct opts *opts = &job->command->opts;
	struct app_build how = { .args = opts->args, .n_args = opts->n_args };

	if (job->app.n_cells) {
		/* A target is one of the tests, and would keep the cells from starting. */
		if (steps_has_target(how.args, how.n_args))
			how.n_args = 0;
		return app_build(&job->app, &how, job->command, ret_status);
	}
	if (job->o->is_alone || job->o->replay || job->project.offline)
		return 0;
	return app_build_needed(job->project.root, &how, job->command, ret_status);
}

static int tests_run(struct job *job, int *ret_status)
{
	int r = 0;

	steps_flag("--start");
	if (!job->app.n_cells)
		return project_test(job, ret_status);
	for (size_t i = 0; r == 0 && *ret_status == 0 && i < job->app.n_cells; i++)
		if (app_opens_project(&job->app, i))
			r = app_cell_test(job, &job->app.cells[i], ret_status);
	return r;
}

static int node_test(struct job *job, int *ret_status)
{
	int r = node_mark(job->node, job->sandbox, ret_status, &job->command->error);

	if (r == 0 && *ret_status == 0 && job->o->sanitize)
		r = findings_begin(job->command, job->node);
	if (r == 0 && *ret_status == 0)
		r = secrets_make_up(job, ret_status);
	if (r == 0 && *ret_status == 0)
		r = others_start(job, ret_status);
	if (r < 0 || *ret_status)
		return r;
	r = tests_run(job, ret_status);
	if (r < 0)
		return r;
	return findings_end(job->command, job->node, job->o->sanitize, ret_status);
}

static int run(struct job *job, int *ret_status)
{
	struct command *command = job->command;
	const struct options *o = job->o;
	int r = steps_enter(o->folder, &command->error);

	if (r == 0 && !o->is_alone)
		r = app_find_whole(&job->app, command, job->arena);
	if (r == 0)
		r = steps_begin(&command->error);
	if (r < 0)
		return r;
	if (job->app.n_cells && (o->record || o->replay))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"--record and --replay are for one cell; use them in its folder");
	if (!job->app.n_cells)
		r = project_prepare(job, ".", ret_status);
	if (r < 0 || *ret_status)
		return r;
	job->sandbox = sandbox_inherit(command);
	r = rundir_make(job->node, &command->error);
	if (r < 0)
		return r;
	r = node_test(job, ret_status);
	if (o->keep)
		command_note(command, "the node is in %s: export CELL_RUNDIR=%s", job->node,
			     job->node);
	else
		node_end(command, job->node);
	return r;
}

int main(int argc, char **argv)
{
	struct options o = { .folder = "." };
	struct command command;
	struct cell_arena arena;
	struct job job = { .command = &command, .o = &o, .arena = &arena };
	int status = 0, exit_code, r;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	if (o.record + o.replay + !!o.advance > 1)
		return command_usage(&command,
				     "use only one of --record, --replay and --advance");
	if (o.advance)
		return advance(&command, o.advance);
	job.recordings = (struct recordings){ .records = o.record,
					      .replays = o.replay,
					      .arena = &arena };
	cell_arena_init(&arena, 0);
	r = run(&job, &status);
	cell_arena_deinit(&arena);
	exit_code = command_end(&command, r);
	return exit_code ? exit_code : status > 128 ? status : status != 0;
}
