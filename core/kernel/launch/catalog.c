#include "catalog.h"

#include "../cellcore/instance.h"
#include "../cellcore/watch.h"
#include "activate.h"
#include "conf_keep.h"
#include "held.h"
#include "marks.h"
#include "origin.h"
#include "revisions.h"

#include <cell/internal/strbuf.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/log.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* How often we look whether the instances of a user's cell have left a shipped name. */
#define RETURN_POLL_S 0.1

/* The catalog's record of a cell (kernel_cell's userdata). */
struct known {
	struct activation *activation;
	bool is_installed; /* from a package */
	struct timespec mtime;
	ino_t inode;
	off_t size;
	uint64_t overrides;             /* their stamp */
	struct cell_manifest *manifest; /* kernel_cell's, ours to free */
	struct launch *launch;          /* for ON_RETURN */
	ev_timer on_return;
};

/* The real path of a regular file at PATH, or NULL. The caller frees it. */
static char *file_at(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return NULL;
	return realpath(path, NULL);
}

/* Copy the next folder of a colon-separated list to OUT. False at its end. */
static bool folder_next(const char **list, char out[static RUNDIR_PATH_MAX])
{
	size_t len;

	do {
		*list += strspn(*list, ":");
		len = strcspn(*list, ":");
		if (len == 0)
			return false;
		(void)snprintf(out, RUNDIR_PATH_MAX, "%.*s", (int)len, *list);
		*list += len;
	} while (len >= RUNDIR_PATH_MAX);
	return true;
}

static char *find_in_folder(const char *folder, const char *name)
{
	char path[2 * RUNDIR_PATH_MAX];
	char *found;

	(void)snprintf(path, sizeof path, "%s/%s.cell", folder, name);
	found = file_at(path);
	if (found)
		return found;
	(void)snprintf(path, sizeof path, "%s/%s/%s.cell", folder, name, name);
	return file_at(path);
}

static const char *installed_path(const struct launch *launch, const char *name,
				  char out[static 2 * PATH_MAX])
{
	(void)snprintf(out, 2 * PATH_MAX, "%s/%s/%s.cell", launch->installed_cells, name, name);
	return out;
}

/* Whether PATH is a manifest that came with Cell, and that any other of its name replaces. */
static bool is_last_choice(const struct launch *launch, const char *name, const char *path)
{
	struct kernel_origin origin;

	(void)origin_read(launch, name, path, false, &origin, &(struct cell_error){ 0 });
	return origin.gives_way;
}

/* Whether a folder of node.conf's `cells` leads to the manifest at the real PATH. */
static bool is_in_folder(const struct launch *launch, const char *name, const char *path)
{
	const char *folders = launch->daemon.conf.cells;
	char folder[RUNDIR_PATH_MAX];
	bool is_there = false;

	while (!is_there && folder_next(&folders, folder)) {
		char *found = find_in_folder(folder, name);

		is_there = found && strcmp(found, path) == 0;
		free(found);
	}
	return is_there;
}

/* Instances of a user's cell must not come to count as the shipped cell of their name. */
static bool runs_for_user(const struct launch *launch, const char *name)
{
	const struct kernel_cell *cell = kernel_cell_find(&launch->daemon.kernel, name);

	return cell && cell->origin.is_user && kernel_cell_running(cell) > 0;
}

static bool has_installed(const struct launch *launch, const char *name)
{
	char link[2 * PATH_MAX];

	return access(installed_path(launch, name, link), F_OK) == 0;
}

/* The manifest of the shipped cell whose second name is NAME; or NULL. */
static char *find_by_second_name(const struct launch *launch, const char *name)
{
	const struct facts *facts = facts_shipped(name);

	if (!facts || strcmp(facts->name, name) == 0 || !launch->default_cells ||
	    !*launch->default_cells)
		return NULL;
	return find_in_folder(launch->default_cells, facts->name);
}

static char *find_manifest(const struct launch *launch, const char *name)
{
	const char *folders = launch->daemon.conf.cells;
	char path[RUNDIR_PATH_MAX];
	char *found = NULL, *last = NULL;

	while (!found && folder_next(&folders, path)) {
		found = find_in_folder(path, name);
		if (found && is_last_choice(launch, name, found)) {
			free(last);
			last = cell_steal(&found);
		}
	}
	if (!found)
		found = file_at(rundir_path(&launch->rundir, path, "manifests/%s.cell", name));
	if (!found && !last)
		last = find_by_second_name(launch, name);
	if (!found && last && !has_installed(launch, name) && !runs_for_user(launch, name))
		return last;
	free(last);
	return found;
}

static struct known *known_ensure(struct kernel_cell *cell)
{
	if (!cell->userdata)
		cell->userdata = calloc(1, sizeof(struct known));
	return cell->userdata;
}

static bool known_is_current(const struct launch *launch, const struct kernel_cell *cell)
{
	const struct known *known = cell->userdata;
	char link[2 * PATH_MAX];
	const char *path;
	struct stat st;

	if (!known || !cell->path)
		return false;
	if (cell->origin.gives_way && kernel_cell_running(cell) == 0 &&
	    has_installed(launch, cell->name))
		return false;
	/* An update moves a link, and leaves the old file where it is. */
	path = known->is_installed ? installed_path(launch, cell->name, link) : cell->path;
	return stat(path, &st) == 0 && st.st_ino == known->inode &&
	       st.st_size == known->size && st.st_mtim.tv_sec == known->mtime.tv_sec &&
	       st.st_mtim.tv_nsec == known->mtime.tv_nsec &&
	       cell_manifest_overrides_stamp(launch->daemon.conf.overrides, cell->name) ==
		       known->overrides;
}

static void on_return(struct ev_loop *loop, ev_timer *timer, int)
{
	struct kernel_cell *cell = timer->data;
	const struct known *known = cell->userdata;
	struct daemon *daemon = &known->launch->daemon;

	if (cell->is_gone && kernel_cell_running(cell) > 0)
		return;
	catalog_lookup(daemon, cell->name);
	ev_timer_stop(loop, timer);
	if (!cell->origin.is_user && kernel_cell_starts_with_node(cell) &&
	    !cell->is_disabled && !daemon->kernel.is_stopping)
		kernel_cell_boot(&daemon->kernel, cell, clock_ns(CLOCK_MONOTONIC));
	daemon_settle(daemon);
}

/* CELL loses its manifest. If it has displaced a shipped cell, that one resumes its work. */
static void shipped_return(struct launch *launch, struct kernel_cell *cell,
			   struct known *known)
{
	if (!cell->origin.is_user || !facts_give_way(facts_shipped(cell->name)) ||
	    ev_is_active(&known->on_return))
		return;
	known->launch = launch;
	ev_timer_init(&known->on_return, on_return, 0, RETURN_POLL_S);
	known->on_return.data = cell;
	ev_timer_start(launch->daemon.loop, &known->on_return);
}

/* The file is gone. Running instances keep the manifest, for their rights and limits. */
static void known_forget(struct launch *launch, struct kernel_cell *cell, struct known *known)
{
	shipped_return(launch, cell, known);
	if (cell->path)
		watch_reloaded(&launch->daemon);
	free(cell->path);
	cell->path = NULL;
	cell->is_gone = true;
	cell->was_booted = false;
	cell->broken.code = 0;
	if (known->activation)
		activate_close(known->activation);
	known->activation = NULL;
	if (kernel_cell_running(cell) > 0)
		return;
	cell->manifest = NULL;
	cell_manifest_free(known->manifest);
	known->manifest = NULL;
}

static void known_listen(struct launch *launch, struct kernel_cell *cell, struct known *known)
{
	if (known->activation)
		activate_update(known->activation);
	else if (!launch->is_resuming)
		known->activation = activate_open(launch, cell, -1);
}

static void known_take(struct launch *launch, struct kernel_cell *cell, struct known *known,
		       struct cell_manifest *manifest)
{
	bool is_new = !known->manifest;

	cell->is_gone = false;
	cell->is_deployed =
		manifest->start == CELL_START_DEPLOYED && deployed_has(launch, cell);
	cell->broken.code = 0;
	cell->manifest = manifest;
	cell_manifest_free(known->manifest);
	known->manifest = manifest;
	held_review(launch, cell);
	/* The change may have fixed what made the cell fail. */
	if (!is_new && kernel_cell_in_state(cell, KERNEL_FAILED))
		kernel_cell_reset(&launch->daemon.kernel, cell);
	/* The resolver offers the cell to other nodes. */
	watch_reloaded(&launch->daemon);
	inifile_log(&manifest->warning);
	known_listen(launch, cell, known);
}

/* Read the manifest at PATH. CELL takes over PATH. */
static void known_read(struct launch *launch, struct kernel_cell *cell, struct known *known,
		       char *path)
{
	const char *overrides = launch->daemon.conf.overrides;
	struct cell_manifest *manifest = NULL;
	struct cell_error err = { 0 };
	struct kernel_origin origin;
	struct stat st = { 0 };
	int r;

	(void)stat(path, &st);
	known->overrides = cell_manifest_overrides_stamp(overrides, cell->name);
	r = origin_read(launch, cell->name, path, is_in_folder(launch, cell->name, path),
			&origin, &err);
	if (r == 0)
		r = cell_manifest_read_overridden(&manifest, path, overrides, &err);
	/* The macros belong to the first name. */
	if (r == 0 && origin.is_second_name) {
		manifest->name = cell->name;
		manifest->n_namespaces = 0;
	}
	if (r == 0 && strcmp(manifest->name, cell->name) != 0) {
		r = cell_fail(&err, CELL_INVALID_ARGUMENT, "%s: the manifest names another cell, '%s'", path,
			      manifest->name);
		cell_manifest_free(manifest);
	}
	free(cell->path);
	cell->path = path;
	if (!origin.is_user)
		shipped_return(launch, cell, known);
	origin_set(launch, cell, &origin);
	known->mtime = st.st_mtim;
	known->inode = st.st_ino;
	known->size = st.st_size;
	if (r == 0) {
		known_take(launch, cell, known, manifest);
		return;
	}
	cell->broken = err;
	cell_log(CELL_LOG_WARN, "catalog", "manifest_refused", "manifest_of=%s reason=\"%s\"",
		 cell->name, QUOTED(err.text));
}

void catalog_lookup(void *userdata, const char *name)
{
	struct launch *launch = launch_of(userdata);
	struct kernel_cell *cell;
	struct known *known;
	char link[2 * PATH_MAX];
	bool is_installed;
	char *path;

	if (!cell_name_is_valid(name))
		return;
	cell = kernel_cell_find(&launch->daemon.kernel, name);
	if (cell)
		revisions_refresh(launch, cell);
	/* It may have got a server of its own, or lost its mark. */
	if (cell && (cell->is_held || cell->is_borrowed))
		held_review(launch, cell);
	if (cell && (cell->has_deployment || known_is_current(launch, cell)))
		return;
	/* An override may have changed. */
	if (cell && cell->path)
		conf_keep_copy(launch);
	path = find_manifest(launch, name);
	is_installed = !path;
	if (is_installed)
		path = file_at(installed_path(launch, name, link));
	if (!path) {
		if (cell && cell->userdata)
			known_forget(launch, cell, cell->userdata);
		return;
	}
	/* Only a cell that exists gets a record, so unknown names cost no memory. */
	cell = kernel_cell_add(&launch->daemon.kernel, name);
	known = cell ? known_ensure(cell) : NULL;
	if (!known) {
		free(path);
		return;
	}
	known->is_installed = is_installed;
	known_read(launch, cell, known, path);
}

/* ---- looking through folders ---------------------------------------------------------- */

/* Look up "greeter" for an entry "greeter.cell" or "greeter". Other names do no harm. */
static void scan_name(struct launch *launch, const char *entry)
{
	const char *dot = strrchr(entry, '.');
	char name[CELL_NAME_MAX + 1];
	size_t len = dot ? (size_t)(dot - entry) : strlen(entry);

	if ((dot && strcmp(dot, ".cell") != 0) || len == 0 || len > CELL_NAME_MAX)
		return;
	memcpy(name, entry, len);
	name[len] = 0;
	catalog_lookup(&launch->daemon, name);
}

static void scan_folder(struct launch *launch, const char *path)
{
	struct dirent *entry;
	DIR *dir = opendir(path);

	if (!dir)
		return;
	while ((entry = readdir(dir)))
		scan_name(launch, entry->d_name);
	(void)closedir(dir);
}

void catalog_scan_again(struct launch *launch)
{
	/* Scans take at most a tenth of our time, however often clients ask for lists. */
	if (clock_ns(CLOCK_MONOTONIC) - launch->scanned_ns >= 10 * launch->scan_took_ns)
		catalog_scan(launch);
}

void catalog_scan(struct launch *launch)
{
	uint64_t began_ns = clock_ns(CLOCK_MONOTONIC);
	const char *folders = launch->daemon.conf.cells;
	char path[RUNDIR_PATH_MAX];

	while (folder_next(&folders, path))
		scan_folder(launch, path);
	scan_folder(launch, rundir_path(&launch->rundir, path, "manifests"));
	scan_folder(launch, launch->installed_cells);
	for (size_t i = 0; i < launch->daemon.kernel.n_cells; i++)
		catalog_lookup(&launch->daemon, launch->daemon.kernel.cells[i]->name);
	launch->scanned_ns = clock_ns(CLOCK_MONOTONIC);
	launch->scan_took_ns = launch->scanned_ns - began_ns;
}

void catalog_reload(struct launch *launch)
{
	for (size_t i = 0; i < launch->daemon.kernel.n_cells; i++) {
		struct kernel_cell *cell = launch->daemon.kernel.cells[i];
		struct known *known = cell->userdata;
		char *path = known && cell->path && !cell->has_deployment
				     ? find_manifest(launch, cell->name)
				     : NULL;

		if (path && strcmp(path, cell->path) != 0) {
			known->is_installed = false;
			known_read(launch, cell, known, path);
		} else {
			free(path);
		}
	}
	catalog_scan(launch);
}

/* ---- loading -------------------------------------------------------------------------- */

/* The link is made under another name and then renamed, so that it appears at once. */
static int link_make(const struct launch *launch, const char *name, const char *target,
		     struct cell_error *err)
{
	char path[RUNDIR_PATH_MAX], fresh[RUNDIR_PATH_MAX];

	(void)rundir_path(&launch->rundir, path, "manifests/%s.cell", name);
	(void)unlink(rundir_path(&launch->rundir, fresh, "manifests/.%s.new", name));
	if (symlink(target, fresh) < 0 || rename(fresh, path) < 0)
		return cell_fail(err, -errno, "linking '%s': %s", path, strerror(errno));
	(void)folder_flush_above(path);
	return 0;
}

/* The name that PATH's last part gives its cell. */
static int name_of_path(const char *path, char ret_name[CELL_NAME_MAX + 1], struct cell_error *err)
{
	const char *base = strrchr(path, '/');
	size_t len;

	if (path[0] != '/')
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not an absolute path", path);
	base++;
	len = strlen(base);
	if (len < 6 || len - 5 > CELL_NAME_MAX || strcmp(base + len - 5, ".cell") != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not called NAME.cell", path);
	memcpy(ret_name, base, len - 5);
	ret_name[len - 5] = 0;
	if (!cell_name_is_valid(ret_name))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not a valid cell name", ret_name);
	return 0;
}

/* A loaded manifest replaces an installed one or a last choice, unless that one runs. */
static bool known_gives_way(const struct kernel_cell *cell, const char *real)
{
	const struct known *known = cell->userdata;

	return known && cell->path && strcmp(cell->path, real) != 0 &&
	       (known->is_installed || cell->origin.gives_way) &&
	       kernel_cell_running(cell) == 0;
}

/* A shipped cell leaves its name to a user's, unless it has marked itself as in use. */
static void shipped_withdraw(struct launch *launch, struct kernel_cell *cell, const char *why)
{
	struct kernel_instance *instance;

	if (!cell->path || !cell->origin.gives_way ||
	    (kernel_cell_running(cell) > 0 && deployed_has(launch, cell)))
		return;
	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		kernel_instance_retire(&launch->daemon.kernel, instance, 0, false, why,
				       clock_ns(CLOCK_MONOTONIC));
	known_forget(launch, cell, cell->userdata);
}

/* The callers of such a cell would start it again as soon as the user has retired it. */
static bool has_second_name(const struct kernel_cell *cell)
{
	return facts_have(facts_shipped(cell->name), "cell", "second-name", "yes");
}

static int refuse_deployed(struct launch *launch, const char *real, const char *name,
			   struct cell_error *err)
{
	struct cell_arena *arena = &launch->daemon.arena;
	const char *folder =
		cell_arena_printf(arena, "%.*s", (int)(strrchr(real, '/') - real) ?: 1, real);

	folder = folder ? shell_word(arena, folder) : NULL;
	return cell_fail(err, CELL_ALREADY_EXISTS,
			 "%s is deployed; `cell deploy %s` rolls out this version, and "
			 "`cell test` tries it on a node of its own",
			 name, folder ?: "PATH");
}

static int load_real(struct launch *launch, const char *real, const char *name,
		     struct kernel_cell **ret_cell, struct cell_error *err)
{
	struct cell_manifest *manifest = NULL;
	struct kernel_cell *cell;
	int r;

	catalog_lookup(&launch->daemon, name);
	cell = kernel_cell_find(&launch->daemon.kernel, name);
	if (cell && cell->has_deployment)
		return refuse_deployed(launch, real, name, err);
	if (cell && cell->path && has_second_name(cell) && strcmp(cell->path, real) != 0)
		shipped_withdraw(launch, cell, "a user's cell took its name");
	if (cell && known_gives_way(cell, real))
		known_forget(launch, cell, cell->userdata);
	if (cell && cell->path && cell->origin.gives_way && strcmp(cell->path, real) != 0)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "Cell's own %s is running; `cell retire %s` frees the name",
				 name, name);
	if (cell && cell->path && !cell->origin.is_user && strcmp(cell->path, real) != 0)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "%s is already known from %s, which is Cell's own; "
				 "rename your cell",
				 name, cell->path);
	if (cell && cell->path && strcmp(cell->path, real) != 0)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "%s is already known from %s: move that file away, or use another "
				 "node (--rundir)", name, cell->path);
	/* Check the manifest before linking to it. */
	r = cell_manifest_read_overridden(&manifest, real, launch->daemon.conf.overrides,
					  err);
	if (r < 0)
		return r;
	cell_manifest_free(manifest);
	if (!cell || !cell->path) {
		r = link_make(launch, name, real, err);
		if (r < 0)
			return r;
		catalog_lookup(&launch->daemon, name);
		cell = kernel_cell_find(&launch->daemon.kernel, name);
	}
	if (!cell || !cell->manifest)
		return cell_fail(err, CELL_INTERNAL, "%s could not be looked up after loading", name);
	*ret_cell = cell;
	return 0;
}

int catalog_load(struct launch *launch, const char *path, struct kernel_cell **ret_cell,
		 struct cell_error *err)
{
	char name[CELL_NAME_MAX + 1];
	char *real;
	int r;

	r = name_of_path(path, name, err);
	if (r < 0)
		return r;
	real = file_at(path);
	if (!real)
		return cell_fail(err, CELL_NOT_FOUND, "no manifest at '%s'", path);
	r = load_real(launch, real, name, ret_cell, err);
	free(real);
	return r;
}

int catalog_unload(struct launch *launch, struct kernel_cell *cell, const char **ret_path,
		   struct cell_error *err)
{
	char path[RUNDIR_PATH_MAX];
	const char *real = cell_arena_strdup(&launch->daemon.arena, kernel_cell_path(cell));

	if (!real)
		return cell_fail(err, -ENOMEM, "forgetting %s", cell->name);
	if (cell->has_deployment)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s is deployed, and only %s can end that", cell->name,
				 launch->daemon.conf.resolver);
	if (unlink(rundir_path(&launch->rundir, path, "manifests/%s.cell", cell->name)) < 0)
		return errno == ENOENT
			       ? cell_fail(
					 err, CELL_FAILED_PRECONDITION,
					 "%s cannot be forgotten: the node finds it by itself, at %s "
					 "(to keep it from running: cell disable %s)",
					 cell->name, real, cell->name)
			       : cell_fail(err, -errno, "%s: %s", path, strerror(errno));
	(void)folder_flush_above(path);
	if (cell->userdata)
		known_forget(launch, cell, cell->userdata);
	catalog_lookup(&launch->daemon, cell->name);
	*ret_path = real;
	return 0;
}

/* Whether CELL is known only by the link LINK, which leads to REAL. */
static bool is_loaded_from(const struct kernel_cell *cell, const char *link, const char *real)
{
	char *target = file_at(link);
	bool is = target && strcmp(target, real) == 0 && strcmp(cell->path, real) == 0;

	free(target);
	return is;
}

int catalog_give_up(struct launch *launch, struct kernel_cell *cell, const char *replaces,
		    struct cell_manifest **ret_manifest, struct cell_error *err)
{
	const char *part = kernel_cell_part(&launch->daemon.kernel, cell);
	struct known *known = known_ensure(cell);
	char link[RUNDIR_PATH_MAX];

	if (!known)
		return cell_fail(err, -ENOMEM, "deploying %s", cell->name);
	(void)rundir_path(&launch->rundir, link, "manifests/%s.cell", cell->name);
	if (!part)
		shipped_withdraw(launch, cell, "a deployed cell took its name");
	if (cell->path && !part && strcmp(cell->path, replaces) != 0 &&
	    is_loaded_from(cell, link, cell->path))
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"%s knows %s already; run `cell forget %s` there, or give your "
			"cell another name. That one is %s",
			launch->daemon.conf.node, cell->name, cell->name, cell->path);
	if (cell->path && (part || !is_loaded_from(cell, link, replaces)))
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "%s knows %s already, from %s; give your cell another name",
				 launch->daemon.conf.node, cell->name, cell->path);
	if (part)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "%s is the node's %s; give your cell another name",
				 cell->name, part);
	if (unlink(link) < 0 && errno != ENOENT)
		return cell_fail(err, -errno, "%s: %s", link, strerror(errno));
	*ret_manifest = cell_steal(&known->manifest);
	return 0;
}

void catalog_deployed(struct launch *launch, struct kernel_cell *cell)
{
	const struct kernel_revision *revision, *newest = NULL;
	struct kernel_origin declared = { 0 };
	struct known *known = known_ensure(cell);

	list_walk(revision, &cell->revisions, struct kernel_revision, in_cell)
		if (revision->is_listed && (!newest || revision->number > newest->number))
			newest = revision;
	free(cell->path);
	cell->path = newest ? strdup(newest->path) : NULL;
	cell->manifest = newest ? newest->manifest : NULL;
	if (newest)
		(void)origin_read(launch, cell->name, newest->path, false, &declared,
				  &(struct cell_error){ 0 });
	origin_set(launch, cell,
		   &(struct kernel_origin){ .is_user = true, .roles = declared.roles });
	cell->broken.code = 0;
	cell->is_gone = cell->is_deployed = false;
	held_review(launch, cell);
	watch_reloaded(&launch->daemon);
	if (!cell->has_deployment)
		catalog_lookup(&launch->daemon, cell->name);
	else if (known)
		known_listen(launch, cell, known);
}

void catalog_adopt_listener(struct launch *launch, struct kernel_cell *cell, int listener)
{
	struct known *known = cell->userdata;

	if (known && (cell->manifest || cell->has_deployment) && !known->activation)
		known->activation = activate_open(launch, cell, listener);
	else
		fd_close(&listener);
}

void catalog_close(struct launch *launch)
{
	for (size_t i = 0; i < launch->daemon.kernel.n_cells; i++) {
		struct kernel_cell *cell = launch->daemon.kernel.cells[i];
		struct known *known = cell->userdata;

		if (!known)
			continue;
		ev_timer_stop(launch->daemon.loop, &known->on_return);
		if (known->activation)
			activate_close(known->activation);
		cell->manifest = NULL;
		cell_manifest_free(known->manifest);
		free(cell->path);
		free(known);
		cell->path = NULL;
		cell->userdata = NULL;
	}
}
