#include "workspace.h"

#include "../base/disk.h"
#include "../base/map.h"
#include "../resolve/chain.h"
#include "../trust/keyring.h"
#include "installed.h"
#include "source.h"

#include <cell/internal/fd.h>
#include <cell/internal/packages.h>
#include <string.h>

const char *workspace_find_project(void)
{
	char root[PATH_MAX];

	return packages_find(root) ? string_copy(root) : NULL;
}

/* ---- files ---- */

static int read_files(struct workspace *workspace, const char *folder, struct cell_error *err)
{
	const char *path = string_format("%s/" LOCK_FILE, folder);
	char *text;
	size_t len;
	int r = package_read(folder, &workspace->package, err);

	if (r == 0)
		command_warn(workspace->command, &workspace->package.warning);
	if (r < 0 || !path_exists(path))
		return r;
	r = path_read_text(path, LOCK_FILE_MAX, memory_arena(), &text, &len, err);
	return r < 0 ? r
		     : lock_decode(text, len, workspace->project ? LOCK_FILE : path,
				   &workspace->before, err);
}

int workspace_open(struct workspace *workspace)
{
	struct cell_error *err = &workspace->command->error;
	const char *project = workspace->project;
	int r = path_lock(project ? project : installed_path("lock"), &workspace->lock_fd,
			  err);

	if (r < 0)
		return r;
	workspace->is_open = true;
	workspace->package.text = "";
	if (!project && !path_exists(installed_path(INSTALLED_CURRENT)))
		return 0;
	return read_files(workspace, project ? project : installed_path(INSTALLED_CURRENT),
			  err);
}

void workspace_close(struct workspace *workspace)
{
	if (workspace->is_open)
		fd_close(&workspace->lock_fd);
	workspace->is_open = false;
}

/* A file whose lines end in CR LF keeps them. */
static int save_text(struct workspace *workspace, const char *name, const char *text)
{
	const char *path = string_format("%s/%s", workspace->project, name);
	char *old;
	size_t len;

	if (path_read(path, LOCK_FILE_MAX, memory_arena(), &old, &len, NULL) == 0 &&
	    strstr(old, "\r\n")) {
		struct strings lines = { 0 };

		for (char *rest = string_copy(text); rest;)
			strings_add(&lines, strsep(&rest, "\n"));
		text = strings_join(&lines, "\r\n");
	}
	return path_write(path, text, strlen(text), &workspace->command->error);
}

int workspace_save(struct workspace *workspace)
{
	/* After a crash between two steps, the next command completes the later ones. */
	int r = workspace->is_edited
			? save_text(workspace, PACKAGE_FILE, workspace->package.text)
			: 0;

	if (r == 0 && workspace->is_relocked)
		r = save_text(workspace, LOCK_FILE, lock_encode(&workspace->lock));
	return r;
}

/* ---- resolution ---- */

static int on_lookup(void *userdata, const char *index, const char *name,
		     const char **ret_index, struct listing *ret_listing,
		     struct cell_error *err)
{
	struct workspace *workspace = userdata;
	const struct index *found;
	int r = 0;

	if (workspace->is_locked)
		return cell_fail(err, CELL_ABORTED,
				 LOCK_FILE
				 " has no fitting release of %s (run: cell registry install)",
				 name);
	if (!workspace->indexes.n)
		r = indexes_open(&workspace->indexes,
				 workspace->is_offline ? INDEX_OFFLINE : INDEX_FRESH, err);
	if (r == 0)
		r = indexes_find(&workspace->indexes, index, name, &found, ret_listing, err);
	if (r == 0)
		*ret_index = found->name;
	return r;
}

int workspace_lookup(struct workspace *workspace, const char *index, const char *name,
		     const char **ret_index, struct listing *ret_listing)
{
	return on_lookup(workspace, index, name, ret_index, ret_listing,
			 &workspace->command->error);
}

const char *workspace_label(const struct workspace *workspace)
{
	if (!workspace->project)
		return "installed";
	return workspace->package.name ? workspace->package.name : "project";
}

static void print_chain(const struct workspace *workspace, const char *chain)
{
	out_print(&workspace->command->err, OUT_PLAIN, "  %s\n", chain);
}

void workspace_explain(const struct workspace *workspace, const struct pin *pin)
{
	const struct chains chains = chains_find(&workspace->package, &workspace->lock, pin);

	for (size_t i = 0; i < chains.n; i++)
		print_chain(workspace,
			    chain_format(&chains.items[i], workspace_label(workspace)));
}

int workspace_check_tag(struct workspace *workspace, const struct pin *locked,
			const struct release *listed)
{
	if (!listed || strcmp(listed->tag_hash, locked->release.tag_hash) == 0)
		return 0;
	return command_fail(workspace->command, CELL_PERMISSION_DENIED,
			    "%s has another tag in index %s than in " LOCK_FILE
			    ": one of them was changed",
			    pin_label(locked), locked->index);
}

static int check_lock(struct workspace *workspace)
{
	if (!workspace->is_relocked)
		return 0;
	if (workspace->is_locked)
		return command_fail(
			workspace->command, CELL_ABORTED,
			LOCK_FILE
			" has releases that nothing needs (run: cell registry install)");
	for (size_t i = 0; i < workspace->before.n; i++) {
		const struct pin *old = workspace->before.pins[i];
		const struct pin *pin = lock_find_same(&workspace->lock, old);
		int r = workspace_check_tag(workspace, old, pin ? &pin->release : NULL);

		if (r < 0)
			return r;
	}
	return 0;
}

int workspace_resolve(struct workspace *workspace, const struct goal *goal)
{
	struct resolution resolution = {
		.root = &workspace->package,
		.root_label = workspace_label(workspace),
		.has_many_programs = !workspace->project,
		.before = workspace->before,
		.goal = goal ? *goal : (struct goal){ 0 },
		.lookup = on_lookup,
		.userdata = workspace,
	};
	int r = resolve(&resolution, &workspace->lock, &workspace->command->error);

	for (size_t i = 0; i < resolution.chains.n; i++)
		print_chain(workspace, resolution.chains.items[i]);
	if (r < 0)
		return r;
	workspace->is_relocked =
		workspace->lock.n != workspace->before.n ||
		strcmp(lock_encode(&workspace->lock), lock_encode(&workspace->before)) != 0;
	return check_lock(workspace);
}

/* ---- sources ---- */

int workspace_claim(struct workspace *workspace, struct map *owners, const char *what,
		    const struct pin *pin)
{
	const struct pin *other = map_get(owners, what);

	map_put(owners, what, pin);
	if (!other)
		return 0;
	workspace_explain(workspace, other);
	workspace_explain(workspace, pin);
	return command_fail(workspace->command, CELL_ALREADY_EXISTS,
			    "conflict: %s and %s both provide the %s", pin_label(other),
			    pin_label(pin), what);
}

static int claim_names(struct workspace *workspace, struct map *owners, const struct pin *pin)
{
	const struct package *package = &pin->package;
	int r = 0;

	if (package->library)
		r = workspace_claim(workspace, owners,
				    string_format("library %s", package->library), pin);
	for (size_t i = 0; r == 0 && i < package->cells.n; i++)
		r = workspace_claim(workspace, owners,
				    string_format("cell %s",
						  package_cell_name(package->cells.items[i])),
				    pin);
	return r;
}

int workspace_fetch_program(struct workspace *workspace, const struct lock *program)
{
	struct cell_error *err = &workspace->command->error;
	struct map owners = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < program->n; i++) {
		struct pin *pin = program->pins[i];

		if (!pin->folder)
			r = keyring_require(pin->release.signer, pin_label(pin), err);
		if (!pin->folder && r == 0)
			r = source_open(pin, workspace->project, workspace->is_offline, err);
		if (r == 0)
			r = claim_names(workspace, &owners, pin);
	}
	return r;
}

int workspace_fetch(struct workspace *workspace)
{
	return workspace_fetch_program(workspace, &workspace->lock);
}

int workspace_load(struct workspace *workspace)
{
	int r = workspace_open(workspace);

	if (r == 0)
		r = workspace_resolve(workspace, NULL);
	if (r == 0)
		r = workspace_audit(workspace, INDEX_RECENT);
	return r < 0 ? r : workspace_fetch(workspace);
}
