#include "mounts.h"

#include <cell/internal/implied_files.h>
#include <cell/internal/manifest.h>
#include <errno.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "language.h"

/* In the node's state folder: each deployed version of a cell has a folder below it. */
#define BUNDLES "registry/bundles"

struct search {
	struct mounts *mounts;
	const struct cell_manifest *manifest;
	struct cell_arena *arena;
	struct cell_error *err;
	char rundir[PATH_MAX]; /* resolved; "": not known */
	char state[PATH_MAX];
	const char **implied; /* see implied_files.h */
	size_t n_implied;
};

static int add(struct search *search, const char *source, const char *path)
{
	struct sandbox_mount *mount = &search->mounts->at[search->mounts->n++];

	mount->source = cell_arena_strdup(search->arena, source);
	mount->path = cell_arena_strdup(search->arena, path);
	return mount->source && mount->path
		       ? 0
		       : cell_fail(search->err, -ENOMEM, "no memory to show '%s'", path);
}

/* Whether PATH holds the node's FOLDER, or lies in it. */
static bool overlaps(const char *path, const char *folder)
{
	return *folder &&
	       (cell_path_is_below(path, folder) || cell_path_is_below(folder, path));
}

static const char *foreign_refusal(const struct search *search, const char *resolved)
{
	const char *why = cell_mount_refusal(resolved);

	if (why)
		return why;
	if (overlaps(resolved, search->rundir))
		return "is the node's run directory";
	if (overlaps(resolved, search->state))
		return "overlaps the node's state directory";
	return NULL;
}

/* Whether the manifest lies in one of the node's bundles, and RESOLVED in the same one. */
static bool is_in_own_bundle(const struct search *search, const char *resolved)
{
	const char *folder = search->mounts->folder;
	char bundles[PATH_MAX + sizeof "/" BUNDLES "/"];
	size_t len =
		(size_t)snprintf(bundles, sizeof bundles, "%s/" BUNDLES "/", search->state);

	return search->state[0] && strncmp(folder, bundles, len) == 0 &&
	       cell_path_is_below(resolved, folder);
}

static const char *own_refusal(const struct search *search, const char *resolved)
{
	char as_home[PATH_MAX + sizeof "/home"];

	if (is_in_own_bundle(search, resolved))
		return NULL;
	if (overlaps(resolved, search->rundir))
		return "overlaps the node's run directory";
	if (overlaps(resolved, search->state))
		return "overlaps the node's state directory";
	if (!cell_path_is_below(resolved, search->mounts->folder))
		return cell_mount_refusal(resolved);
	if (!cell_path_is_below(resolved, "/tmp") && !cell_path_is_below(resolved, "/root"))
		return cell_mount_refusal(resolved);
	/* People keep projects in these two, so the rules for a home apply. */
	(void)snprintf(as_home, sizeof as_home, "/home%s", resolved);
	return cell_mount_refusal(as_home);
}

static int add_read_only(struct search *search, const char *path)
{
	char resolved[PATH_MAX];
	const char *why;

	if (!realpath(path, resolved))
		return cell_fail(search->err, -errno, "read-only '%s': %s", path,
				 strerror(errno));
	why = foreign_refusal(search, resolved);
	if (why)
		return cell_fail(search->err, CELL_PERMISSION_DENIED,
				 "read-only '%s': '%s' %s", path, resolved, why);
	return add(search, resolved, path);
}

/* Whether NAME is one of the first N words of `files`, or lies below any of its words. */
static bool is_covered(const struct cell_manifest *manifest, const char *name, size_t n)
{
	for (size_t i = 0; i < manifest->n_own_files; i++) {
		const char *other = manifest->own_files[i];

		if (strcmp(other, name) == 0
			    ? i < n
			    : strcmp(other, ".") == 0 || cell_path_is_below(name, other))
			return true;
	}
	return false;
}

/* NAME is relative to the manifest, and is a word of its KEY. */
static int add_own(struct search *search, const char *key, const char *name)
{
	char path[2 * PATH_MAX], resolved[PATH_MAX];
	const char *why;

	(void)snprintf(path, sizeof path, "%s/%s", search->mounts->folder, name);
	if (!realpath(path, resolved))
		return cell_fail(search->err, -errno, "%s '%s': %s", key, path,
				 strerror(errno));
	why = own_refusal(search, resolved);
	if (why)
		return cell_fail(search->err, CELL_PERMISSION_DENIED, "%s '%s': '%s' %s", key,
				 name, resolved, why);
	(void)snprintf(path, sizeof path, SANDBOX_APP "/%s", name);
	return add(search, resolved, strcmp(name, ".") == 0 ? SANDBOX_APP : path);
}

static bool is_executable(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & 0111);
}

static int command_set(struct search *search, const char *folder, const char *name)
{
	search->mounts->command = cell_arena_printf(search->arena, "%s/%s", folder, name);
	return search->mounts->command
		       ? 0
		       : cell_fail(search->err, -ENOMEM, "no memory for program '%s'", name);
}

static int command_find_installed(struct search *search, const char *name)
{
	char folders[] = SANDBOX_PATH, *rest = folders;
	const char *folder;

	while ((folder = strsep(&rest, ":"))) {
		int r = command_set(search, folder, name);

		if (r < 0 || is_executable(search->mounts->command))
			return r;
	}
	return cell_fail(search->err, -ENOENT,
			 "program '%s' is not an executable file in %s, nor in " SANDBOX_PATH,
			 name, search->mounts->folder);
}

static int command_find(struct search *search)
{
	const struct cell_manifest *manifest = search->manifest;
	const char *name = manifest->exec[0];
	int r;

	if (!is_executable(manifest->program))
		return strchr(name, '/') ? cell_fail(search->err, -ENOENT,
						     "program '%s' is not an executable file",
						     manifest->program)
					 : command_find_installed(search, name);
	if (name[0] == '/')
		return command_set(search, "", name + 1);
	if (strncmp(name, "./", 2) == 0)
		name += 2;
	r = command_set(search, ".", name);
	if (r == 0 && !is_covered(manifest, name, manifest->n_own_files))
		r = add_own(search, "program", name);
	return r;
}

static int folder_find(struct search *search)
{
	const struct cell_manifest *manifest = search->manifest;
	char *path = cell_arena_strdup(search->arena, manifest->path);
	char *folder = cell_arena_alloc(search->arena, PATH_MAX);

	if (!path || !folder)
		return cell_fail(search->err, -ENOMEM, "no memory for the cell's files");
	search->mounts->folder = realpath(dirname(path), folder);
	if (!search->mounts->folder)
		return cell_fail(search->err, -errno, "folder of '%s': %s", manifest->path,
				 strerror(errno));
	if (implied_files_find(manifest, folder, search->arena, &search->implied,
			       &search->n_implied) < 0)
		return cell_fail(search->err, -ENOMEM, "no memory for the cell's files");
	return 0;
}

static int add_app(struct search *search)
{
	const struct cell_manifest *manifest = search->manifest;
	int r = 0;

	for (size_t i = 0; i < search->n_implied && r == 0; i++)
		if (!is_covered(manifest, search->implied[i], manifest->n_own_files))
			r = add_own(search, "files", search->implied[i]);
	for (size_t i = 0; i < manifest->n_own_files && r == 0; i++)
		if (!is_covered(manifest, manifest->own_files[i], i))
			r = add_own(search, "files", manifest->own_files[i]);
	return r == 0 && cell_manifest_is_hosted(manifest) ? command_find(search) : r;
}

static int add_all(struct search *search, const glob_t *config)
{
	const struct cell_manifest *manifest = search->manifest;
	size_t most = manifest->n_read_only + config->gl_pathc + manifest->n_own_files + 1;
	int r = sandbox_has_app(manifest) ? folder_find(search) : 0;

	if (r < 0)
		return r;
	search->mounts->at = cell_arena_calloc(search->arena, most + search->n_implied,
					       sizeof *search->mounts->at);
	if (!search->mounts->at)
		return cell_fail(search->err, -ENOMEM, "looking for mounts");
	for (size_t i = 0; i < manifest->n_read_only && r == 0; i++)
		r = add_read_only(search, manifest->read_only[i]);
	for (size_t i = 0; i < config->gl_pathc && r == 0; i++)
		r = add_read_only(search, config->gl_pathv[i]);
	return r == 0 && sandbox_has_app(manifest) ? add_app(search) : r;
}

int mounts_find(struct mounts *ret, const struct cell_manifest *manifest,
		struct cell_arena *arena, struct cell_error *err)
{
	struct search search = { ret, manifest, arena, .err = err };
	const char *rundir = getenv("CELL_RUNDIR"), *state = getenv("CELL_STATEDIR");
	const char *pattern = language_config(manifest);
	glob_t config = { 0 };
	int r;

	*ret = (struct mounts){ 0 };
	if (manifest->n_read_only == 0 && !sandbox_has_app(manifest))
		return 0;
	if (rundir && !realpath(rundir, search.rundir))
		search.rundir[0] = '\0';
	if (state && !realpath(state, search.state))
		search.state[0] = '\0';
	if (pattern)
		(void)glob(pattern, GLOB_ONLYDIR, NULL, &config);
	r = add_all(&search, &config);
	globfree(&config);
	return r;
}

bool mounts_folder_in_usr(const char *variable, char ret[static PATH_MAX])
{
	const char *folder = getenv(variable);

	return folder && realpath(folder, ret) && cell_path_is_below(ret, "/usr");
}

int mounts_hide_node(struct sandbox_plan *plan, struct cell_arena *arena,
		     struct cell_error *err)
{
	char run[PATH_MAX], state[PATH_MAX];
	bool hides_run = mounts_folder_in_usr("CELL_RUNDIR", run);
	bool hides_state = mounts_folder_in_usr("CELL_STATEDIR", state);

	/* One may lie in the other. */
	if (hides_run && hides_state) {
		hides_run = !cell_path_is_below(run, state);
		hides_state = !hides_run || !cell_path_is_below(state, run);
	}
	plan->hidden[0] = hides_run ? cell_arena_strdup(arena, run) : NULL;
	plan->hidden[1] = hides_state ? cell_arena_strdup(arena, state) : NULL;
	if ((hides_run && !plan->hidden[0]) || (hides_state && !plan->hidden[1]))
		return cell_fail(err, -ENOMEM, "out of memory for the node's folders");
	return 0;
}

int mounts_check_command(const struct mounts *mounts, const struct cell_manifest *manifest,
			 struct cell_error *err)
{
	char resolved[PATH_MAX];

	if (!mounts->command ||
	    !realpath(mounts->command[0] == '/' ? mounts->command : manifest->program,
		      resolved) ||
	    cell_path_is_below(resolved, "/usr") || cell_path_is_below(resolved, "/bin"))
		return 0;
	for (size_t i = 0; i < mounts->n; i++)
		if (cell_path_is_below(resolved, mounts->at[i].source))
			return 0;
	return cell_fail(err, -ENOENT,
			 "program '%s' is %s, which the sandbox does not show; use one below "
			 "/usr, or name its installation in `read-only =`",
			 manifest->exec[0], resolved);
}
