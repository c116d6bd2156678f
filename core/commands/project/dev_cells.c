#include "dev_cells.h"

#include "../../compiler/cellc/expand/deployed.h"
#include "../../compiler/cellc/util/writer.h"
#include "app_build.h"
#include "steps.h"

#include "core.cell.h"
#include "http.cell.h"

#include <cell/cell.h>
#include <cell/internal/app_file.h>
#include <cell/internal/fd.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

/* A `cell dev` that has just been killed holds its lock until it has stopped its cells. */
#define LOCK_TRIES    100
#define LOCK_PAUSE_US 20000
/* For the calls that an instance has in flight when we end. */
#define DRAIN_MS 5000
/* The node may restart an instance between our list and our order. */
#define RETIRE_TRIES 5

/* ---- which they are ---- */

static bool is_listed(const struct dev_cells *cells, const char *name)
{
	for (size_t i = 0; i < cells->n; i++)
		if (strcmp(cells->list[i].name, name) == 0)
			return true;
	return false;
}

static int manifest_add(struct dev_cells *cells, const char *manifest, struct cell_error *err)
{
	char name[NAME_MAX + 1], real[PATH_MAX];
	const char *file = base_name(manifest);
	struct dev_cell *cell;

	(void)snprintf(name, sizeof name, "%.*s", (int)len_before(file, ".cell"), file);
	if (is_listed(cells, name))
		return 0;
	if (!realpath(manifest, real))
		return path_fail(err, -errno, "read", manifest);
	cell = must_add(&cells->arena, cells->list, cells->n);
	cell->name = must_printf(&cells->arena, "%s", name);
	cell->manifest = must_printf(&cells->arena, "%s", real);
	cell->folder =
		must_printf(&cells->arena, "%.*s", (int)(base_name(real) - real), real);
	return 0;
}

static int app_read(struct dev_cells *cells, struct cell_arena *arena, struct cell_error *err)
{
	struct app_file app;
	int r = app_file_read(cells->app, arena, &app, err);

	if (r < 0)
		return r;
	cells->has_settings = app.base.n_settings > 0;
	for (size_t i = 0; i < app.n_cells && r == 0; i++) {
		const char *manifest;

		r = app_file_manifest(&app, i, arena, &manifest, err);
		if (r == 0)
			r = manifest_add(cells, manifest, err);
	}
	return r;
}

/* Add the cells that are not listed yet. */
static int cells_read(struct dev_cells *cells, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char **manifests;
	size_t n;
	int r;

	if (cells->app)
		return app_read(cells, &arena, err);
	r = folder_list(".", "[a-z]*.cell", &arena, &manifests, &n, err);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = manifest_add(cells, manifests[i], err);
	return r;
}

/* Change to the folder of the application, or else of the project. */
static int folder_enter(struct dev_cells *cells, struct command *command)
{
	struct project project;
	struct app app;
	int r = app_find_whole(&app, command, &cells->arena);

	if (r < 0)
		return r;
	if (app.n_cells) {
		cells->name = app.name;
		cells->app = must_printf(&cells->arena, "%s" APP_SUFFIX, app.name);
		return steps_enter(app.folder, &command->error);
	}
	r = project_open(&project, ".", &cells->arena, &command->error);
	if (r == 0)
		cells->name = project.program;
	return r;
}

int dev_cells_open(struct dev_cells *cells, struct command *command)
{
	struct cell_error *err = &command->error;
	int r = folder_enter(cells, command);

	if (r == 0)
		r = cells_read(cells, err);
	if (r < 0)
		return r;
	if (!cells->n)
		return cell_fail(err, CELL_NOT_FOUND,
				 "the project has no manifest NAME.cell, so nothing can run; "
				 "`cell build --watch` only builds");
	if (!*cells->name)
		cells->name = cells->list[0].name;
	return 0;
}

void dev_cells_close(struct dev_cells *cells)
{
	cell_arena_deinit(&cells->arena);
}

bool dev_cells_have(struct dev_cells *cells, const char *name)
{
	if (!is_listed(cells, name))
		(void)cells_read(cells, NULL);
	return is_listed(cells, name);
}

/* ---- in the node ---- */

static void call_close(struct cell_call **call)
{
	cell_close(*call);
}

/* What the node knows of NAME, in CALL; or NULL. */
static const struct core_cell_info *info_find(struct cell_call *call, const char *name)
{
	const struct core_list_request request = { .cell = name, .after_name = "" };
	struct core_cell_page page;

	if (core_list_cells(call, &request, &page) < 0 || !page.n_cells)
		return NULL;
	return page.cells;
}

static bool info_is_of(const struct core_cell_info *info, const struct dev_cell *cell)
{
	char real[PATH_MAX];

	return info && realpath(info->manifest, real) && strcmp(real, cell->manifest) == 0;
}

/* The lock is on the folder itself, so it leaves no file, and ends with its last holder. */
static int folder_lock(const struct dev_cells *cells, const struct dev_cell *cell,
		       struct cell_error *err)
{
	cell_cleanup(fd_close) int fd = -1;

	for (size_t i = 0; i < cells->n; i++)
		if (cells->list[i].is_claimed &&
		    strcmp(cells->list[i].folder, cell->folder) == 0)
			return 0;
	fd = open(cell->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return path_fail(err, -errno, "open", cell->folder);
	for (unsigned i = 0; i < LOCK_TRIES; i++) {
		/* Some network file systems cannot lock a folder. We work there all the same.
		 */
		if (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
			fd = -1;
			return 0;
		}
		(void)usleep(LOCK_PAUSE_US);
	}
	return cell_fail(err, CELL_ALREADY_EXISTS,
			 "another `cell dev` runs %s already; stop that one first",
			 cell->name);
}

static int cell_claim(const struct dev_cells *cells, struct dev_cell *cell,
		      struct cell_call *call, struct cell_error *err)
{
	const struct core_cell_info *info;
	int r = folder_lock(cells, cell, err);

	if (r < 0)
		return r;
	info = info_find(call, cell->name);
	if (!cell->is_claimed)
		cell->was_known = info_is_of(info, cell);
	cell->is_claimed = true;
	if (deployed_is(call, cell->name))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s is deployed on this node; work on a node of its own: "
				 "export CELL_RUNDIR=/tmp/%s-dev",
				 cell->name, cell->name);
	if (info && info->of_user && path_exists(info->manifest) && !info_is_of(info, cell))
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"the node knows %s from %.100s; to drop that: cell forget %s",
			cell->name, info->manifest, cell->name);
	return 0;
}

int dev_cells_claim(struct dev_cells *cells, struct cell_error *err)
{
	cell_cleanup(call_close) struct cell_call *call = cell_open("cell dev");
	int r = cells_read(cells, err);

	for (size_t i = 0; i < cells->n && r == 0; i++)
		r = cell_claim(cells, &cells->list[i], call, err);
	return r;
}

/* Retire the instances of NAME that are about to start. CELL_NOT_FOUND: one had gone. */
static int attempts_end(struct cell_call *call, const char *name)
{
	struct core_list_request request = { .cell = name, .after_name = "" };
	struct core_instance_page page = { .more = true };
	int r = 0;

	while (r == 0 && page.more) {
		r = core_list_instances(call, &request, &page);
		for (size_t i = 0; r == 0 && i < page.n_instances; i++) {
			const struct core_instance_info *it = &page.instances[i];
			const struct core_retire_request retire = { .cell = name,
								    .instance =
									    it->instance };

			request.after = it->instance;
			if (it->state != CORE_INSTANCE_STATE_READY)
				r = core_retire(call, &retire,
						&(struct core_instance_info){ 0 });
		}
	}
	return r;
}

bool dev_cells_give_up(const struct dev_cells *cells)
{
	cell_cleanup(call_close) struct cell_call *call = cell_open("cell dev");
	bool has_ready = false;

	for (size_t i = 0; i < cells->n; i++) {
		const struct dev_cell *cell = &cells->list[i];
		const struct core_cell_info *info = info_find(call, cell->name);

		if (!info_is_of(info, cell))
			continue;
		if (info->state == CORE_INSTANCE_STATE_READY)
			has_ready = true;
		for (unsigned tries = 0; tries < RETIRE_TRIES; tries++)
			if (attempts_end(call, cell->name) != CELL_NOT_FOUND)
				break;
	}
	return has_ready;
}

void dev_cells_note_uses(struct dev_cells *cells)
{
	for (size_t i = 0; i < cells->n; i++) {
		cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
		struct dev_cell *cell = &cells->list[i];
		struct cell_error why;

		if (cell_manifest_read(&manifest, cell->manifest, &why) < 0)
			continue;
		cell->uses = NULL;
		cell->n_uses = 0;
		for (size_t k = 0; k < manifest->n_uses; k++) {
			struct cell_manifest_use use = manifest->uses[k];

			use.cell = must_printf(&cells->arena, "%s", use.cell);
			*must_add(&cells->arena, cell->uses, cell->n_uses) = use;
		}
	}
}

const char *dev_cell_lost_use(const struct dev_cell *cell, uint8_t *ret_channel)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct cell_error why;

	if (cell_manifest_read(&manifest, cell->manifest, &why) < 0)
		return NULL;
	for (size_t i = 0; i < cell->n_uses; i++) {
		const struct cell_manifest_use *was = &cell->uses[i];
		const struct cell_channels now =
			cell_manifest_uses(manifest, was->cell, false);

		for (unsigned channel = 0; channel <= UINT8_MAX; channel++)
			if (cell_channels_has(&was->channels, channel) &&
			    !cell_channels_has(&now, channel)) {
				*ret_channel = channel;
				return was->cell;
			}
	}
	return NULL;
}

const char *dev_cells_address(const struct dev_cells *cells, struct cell_arena *arena)
{
	cell_cleanup(call_close) struct cell_call *call = cell_open("cell dev");
	const struct core_cell_info *http = info_find(call, HTTP_CELL);
	struct http_addresses addresses;
	struct http_route_list routes;

	/* A question would start it. */
	if (!http || http->state != CORE_INSTANCE_STATE_READY)
		return NULL;
	if (http_routes(call, &(struct http_cell_name){ .cell = "" }, &routes) < 0 ||
	    http_address(call, &addresses) < 0 || !addresses.n_urls)
		return NULL;
	for (size_t i = 0; i < routes.n_routes; i++)
		if (is_listed(cells, routes.routes[i].cell))
			return must_printf(arena, "%s", addresses.urls[0]);
	return NULL;
}

int dev_cell_stop(const struct dev_cell *cell, bool forgets, struct cell_error *err)
{
	cell_cleanup(call_close) struct cell_call *call = cell_open("cell dev");
	const struct core_retire_request retire = { .cell = cell->name,
						    .drain_ms = DRAIN_MS };
	const struct core_forget_request forget = { .cell = cell->name };
	int r = 0;

	if (!info_is_of(info_find(call, cell->name), cell))
		return 0;
	if (forgets)
		r = core_forget(call, &forget, &(struct core_cell_info){ 0 });
	if (r == 0)
		r = core_retire(call, &retire, &(struct core_instance_info){ 0 });
	if (r < 0 && r != CELL_NOT_FOUND)
		return cell_fail(err, r, "stopping %s: %s", cell->name,
				 cell_error(call)->text);
	return 0;
}
