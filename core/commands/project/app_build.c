#include "app_build.h"

#include "../../compiler/cellc/expand/deployed.h"
#include "../../compiler/cellc/util/writer.h"
#include "app_order.h"
#include "steps.h"

#include <cell/cell.h>
#include <cell/internal/app_file.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <limits.h>

#define MAKEFILE_MAX_BYTES (1024 * 1024)

/* ---- finding the cells ---- */

static int real_folder(const char *path, struct cell_arena *arena, const char **ret,
		       struct cell_error *err)
{
	char real[PATH_MAX];

	if (!realpath(path, real))
		return path_fail(err, -errno, "find", path);
	*ret = must_printf(arena, "%s", real);
	return 0;
}

static bool has_makefile(const char *folder, struct cell_arena *arena)
{
	return path_exists(must_printf(arena, "%s/Makefile", folder));
}

static int member_add(struct app *app, const struct app_file *file, size_t i,
		      struct cell_error *err)
{
	struct cell_arena *arena = app->arena;
	struct app_cell cell = { .name = base_name(file->cells[i]) };
	const char *path, *home;
	int r = app_file_manifest(file, i, arena, &path, err);

	if (r < 0)
		return r;
	home = must_printf(arena, "%s/%.*s", app->folder, (int)(base_name(path) - path),
			   path);
	r = real_folder(home, arena, &cell.home, err);
	if (r < 0)
		return r;
	cell.manifest = must_printf(arena, "%s/%s", cell.home, base_name(path));
	if (has_makefile(cell.home, arena))
		cell.project = cell.home;
	else if (has_makefile(app->folder, arena) &&
		 path_exists(must_printf(arena, "%s/.cell/project", app->folder)))
		cell.project = app->folder;
	*must_add(arena, app->cells, app->n_cells) = cell;
	return 0;
}

static int app_open(struct app *ret, const struct app_file *file, struct cell_arena *arena,
		    struct cell_error *err)
{
	struct app app = { .name = file->name, .arena = arena };
	int r = real_folder(file->folder, arena, &app.folder, err);

	for (size_t i = 0; r == 0 && i < file->n_cells; i++)
		r = member_add(&app, file, i, err);
	if (r == 0)
		*ret = app;
	return r;
}

int app_find_whole(struct app *ret, struct command *command, struct cell_arena *arena)
{
	struct opts *opts = &command->opts;
	const char *path = NULL;
	struct cell_error err;
	struct app_file file;
	int r;

	*ret = (struct app){ 0 };
	if (opts->n_args && len_before(opts->args[0], APP_SUFFIX) &&
	    !strchr(opts->args[0], '=')) {
		path = *opts->args++;
		opts->n_args--;
	} else if (project_is_here(arena)) {
		return 0;
	}
	r = app_file_read(path, arena, &file, &err);
	if (r == CELL_NOT_FOUND && !path)
		return 0;
	if (r < 0)
		return command_fail(command, r, "%s", err.text);
	command_warn(command, &file.warning);
	return app_open(ret, &file, arena, &command->error);
}

bool app_opens_project(const struct app *app, size_t i)
{
	const char *project = app->cells[i].project;

	if (!project)
		return false;
	for (size_t k = 0; k < i; k++)
		if (app->cells[k].project && strcmp(app->cells[k].project, project) == 0)
			return false;
	return true;
}

/* ---- building ---- */

void app_cell_blame(const struct app_cell *cell, struct command *command, const char *what)
{
	out_print(&command->err, OUT_PLAIN, "%s: %s %s; the files above are in %s\n",
		  command->name, cell->name, what, cell->project);
}

static int project_build(const struct app *app, const struct app_cell *cell,
			 const struct app_build *how, struct command *command,
			 int *ret_status)
{
	const char **words = must_new(app->arena, const char *, how->n_args + 9);
	size_t n = 0;
	int r;

	words[n++] = "cell-build";
	words[n++] = "--alone";
	words[n++] = "-C";
	words[n++] = cell->project;
	if (command->opts.common.quiet)
		words[n++] = "-q";
	if (how->fix)
		words[n++] = "--fix";
	if (how->locked)
		words[n++] = "--locked";
	if (how->offline)
		words[n++] = "--offline";
	words[n++] = "--";
	for (size_t i = 0; i < how->n_args; i++)
		words[n++] = how->args[i];
	command_note(command, "building %s", cell->name);
	r = step_run(words, ret_status, &command->error);
	if (r == 0 && *ret_status && !steps_signal())
		app_cell_blame(cell, command, "did not build");
	return r;
}

/* A cell without a Makefile must bring its program. `cell run` reports a wrong manifest. */
static int program_check(const struct app_cell *cell, struct command *command)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;

	if (cell->project || cell_manifest_read(&manifest, cell->manifest, NULL) < 0)
		return 0;
	if (cell_manifest_is_hosted(manifest) || path_exists(manifest->program))
		return 0;
	return command_fail(
		command, CELL_NOT_FOUND,
		"%s has no Makefile, so nothing builds its program: add one as `cell new` does, or build %s yourself",
		cell->name, manifest->program);
}

/* Cell's own rules start the cell, and may start a sanitized build of it. */
static bool is_started_by_make(const struct app_cell *cell, struct cell_arena *arena)
{
	char *text;
	size_t len;

	return path_read(must_printf(arena, "%s/Makefile", cell->home), MAKEFILE_MAX_BYTES,
			 arena, &text, &len, NULL) == 0 &&
	       strstr(text, "cellc --makefile");
}

static int cell_start(const struct app *app, const struct app_cell *cell,
		      struct command *command, int *ret_status)
{
	const char *const run[] = { "cell", "-q", "run", cell->manifest, NULL };

	if (is_started_by_make(cell, app->arena))
		return 0;
	/* A deployed cell runs already, from its own copy. */
	if (deployed_advice(cell->name, cell->home, app->arena))
		return 0;
	return program_check(cell, command) ?: step_run(run, ret_status, &command->error);
}

static int cells_build(const struct app *app, const struct app_build *how,
		       struct command *command, int *ret_status)
{
	bool starts = !how->offline && !steps_has_target(how->args, how->n_args);
	int r = 0;

	*ret_status = 0;
	if (starts)
		r = steps_node(ret_status, &command->error);
	for (size_t i = 0; r == 0 && *ret_status == 0 && i < app->n_cells; i++) {
		if (app_opens_project(app, i))
			r = project_build(app, &app->cells[i], how, command, ret_status);
		if (r == 0 && *ret_status == 0 && starts)
			r = cell_start(app, &app->cells[i], command, ret_status);
	}
	return r;
}

int app_build(struct app *app, const struct app_build *how, struct command *command,
	      int *ret_status)
{
	(void)app_order(app);
	return cells_build(app, how, command, ret_status);
}

/* ---- what one project needs ---- */

static bool is_built_in(const struct app_cell *cell, const char *root)
{
	return cell->project && strcmp(cell->project, root) == 0;
}

/* Whether APP has a cell outside of ROOT that the node does not know. */
static bool lacks_any(const struct app *app, const char *root)
{
	for (size_t i = 0; i < app->n_cells; i++)
		if (!is_built_in(&app->cells[i], root) &&
		    !steps_is_loaded(app->cells[i].name))
			return true;
	return false;
}

/* Leave those in APP that ROOT's cells need, also through others, and that the node lacks. */
static void needed_keep(struct app *app, const char *root)
{
	const uint64_t *needs = app_order(app);
	uint64_t needed = 0;
	size_t n = 0;

	for (size_t i = app->n_cells; i-- > 0;)
		if (is_built_in(&app->cells[i], root) || (needed >> i & 1))
			needed |= needs[i];
	for (size_t i = 0; i < app->n_cells; i++) {
		const struct app_cell *cell = &app->cells[i];

		if ((needed >> i & 1) && !is_built_in(cell, root) &&
		    !steps_is_loaded(cell->name))
			app->cells[n++] = *cell;
	}
	app->n_cells = n;
}

int app_build_needed(const char *root, const struct app_build *how, struct command *command,
		     int *ret_status)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *const *args = (const char *const *)how->args;
	struct app_build theirs = { .fix = how->fix,
				    .locked = how->locked,
				    .args = (char *const[]){ (char[]){ "-s" } },
				    .n_args = strings_have(args, how->n_args, "-s") };
	struct cell_error err;
	struct app_file file;
	struct app app;
	int r;

	*ret_status = 0;
	if (how->offline || strings_have(args, how->n_args, "clean"))
		return 0;
	r = app_file_read(NULL, &arena, &file, &err);
	if (r == CELL_NOT_FOUND)
		return 0;
	if (r == 0)
		r = app_open(&app, &file, &arena, &err);
	/* The project may well build without the others. */
	if (r < 0) {
		command_note(command, "warning: no other cell is built: %s", err.text);
		return 0;
	}
	if (!lacks_any(&app, root))
		return 0;
	needed_keep(&app, root);
	if (app.n_cells == 0)
		return 0;
	return cells_build(&app, &theirs, command, ret_status);
}
