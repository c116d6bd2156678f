/* Finds NAME.app, and the manifests of its cells. */
#include <cell/internal/app_file.h>

#include <cell/cell.h>
#include <cell/internal/guess.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define FILE_MAX_BYTES 65536

static bool is_file(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

/* The only file NAME.app in FOLDER. *ret_path is NULL if there is none. */
static int folder_search(const char *folder, struct cell_arena *arena, const char **ret_path,
			 struct cell_error *err)
{
	const char **names, *found = NULL;
	size_t n = 0;

	/* A folder that may not be listed has nothing for us. */
	(void)folder_list(folder, "[!.]*" APP_SUFFIX, arena, &names, &n, NULL);
	for (size_t i = 0; i < n; i++) {
		const char *path = names[i];

		if (strcmp(folder, ".") != 0)
			path = cell_arena_printf(arena, "%s/%s", folder, names[i]);
		if (!path)
			return no_memory(err, "a path");
		if (!is_file(path))
			continue;
		if (found)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "%.80s or %.80s: which? Name it in CELL_APP_FILE",
					 found, path);
		found = path;
	}
	*ret_path = found;
	return 0;
}

/* The file says where commands go. So another user's file in /tmp must not count. */
static int owner_check(const char *path, struct cell_error *err)
{
	struct stat status;

	if (lstat(path, &status) < 0)
		return path_fail(err, -errno, "read", path);
	if (status.st_uid == 0 || status.st_uid == geteuid())
		return 0;
	return cell_fail(err, CELL_PERMISSION_DENIED,
			 "%.150s is another user's; to use it, name it in CELL_APP_FILE",
			 path);
}

static int nearest_find(struct cell_arena *arena, const char **ret_path,
			struct cell_error *err)
{
	char folder[PATH_MAX];
	int r = folder_search(".", arena, ret_path, err);

	if (r < 0 || *ret_path || !getcwd(folder, sizeof folder))
		return r;
	for (char *slash; (slash = strrchr(folder, '/')) && slash > folder;) {
		*slash = '\0';
		r = folder_search(folder, arena, ret_path, err);
		if (r < 0)
			return r;
		if (*ret_path)
			return owner_check(*ret_path, err);
	}
	return 0;
}

bool app_path_is_meant(const char *path)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *found;

	if (len_before(path, APP_SUFFIX) && (is_file(path) || !path_exists(path)))
		return true;
	return folder_search(path, &arena, &found, NULL) < 0 || found;
}

int app_file_read(const char *path, struct cell_arena *arena, struct app_file *ret_file,
		  struct cell_error *err)
{
	const char *named = getenv("CELL_APP_FILE"), *found;
	char *bytes;
	size_t len;
	int r = 0;

	if (!path && named && *named)
		path = named;
	found = path;
	if (!path)
		r = nearest_find(arena, &found, err);
	else if (path_exists(path) && !is_file(path))
		r = folder_search(path, arena, &found, err);
	if (r < 0)
		return r;
	if (!found)
		return cell_fail(err, CELL_NOT_FOUND,
				 "there is no file NAME.app in %.150s; see cell-app(5)",
				 path ? path : "this folder or above it");
	r = path_read(found, FILE_MAX_BYTES, arena, &bytes, &len, err);
	return r < 0 ? r : app_file_parse(found, bytes, len, arena, ret_file, err);
}

static int manifest_missing(const struct app_file *file, const char *cell,
			    struct cell_arena *arena, struct cell_error *err)
{
	struct guess guess = { .word = cell };
	const char **names;
	size_t n = 0;

	(void)folder_list(file->folder, "[a-z]*", arena, &names, &n, NULL);
	for (size_t i = 0; i < n; i++) {
		const char *name =
			cell_arena_strndup(arena, names[i], strcspn(names[i], "."));

		if (name && strcmp(name, cell) != 0)
			guess_try(&guess, name);
	}
	if (guess.best)
		return cell_fail(err, CELL_NOT_FOUND,
				 "%s: cells: there is no %s/%s.cell; did you mean '%s'?",
				 file->path, cell, base_name(cell), guess.best);
	return cell_fail(err, CELL_NOT_FOUND,
			 "%s: cells: there is neither %s/%s.cell nor %s.cell", file->path,
			 cell, base_name(cell), cell);
}

int app_file_manifest(const struct app_file *file, size_t i, struct cell_arena *arena,
		      const char **ret_path, struct cell_error *err)
{
	const char *cell = file->cells[i];
	const char *places[] = {
		cell_arena_printf(arena, "%s/%s.cell", cell, base_name(cell)),
		cell_arena_printf(arena, "%s.cell", cell),
	};
	char path[PATH_MAX];

	for (size_t p = 0; p < sizeof places / sizeof *places; p++) {
		if (!places[p])
			return no_memory(err, "a path");
		(void)snprintf(path, sizeof path, "%s/%s", file->folder, places[p]);
		if (is_file(path)) {
			*ret_path = places[p];
			return 0;
		}
	}
	return manifest_missing(file, cell, arena, err);
}

int app_file_root(const struct app_file *file, const struct app_env *env,
		  struct cell_arena *arena, const char **ret_text, struct cell_error *err)
{
	const char *path = env->acme_root;
	char *text;
	size_t len;
	int r;

	if (!path) {
		*ret_text = NULL;
		return 0;
	}
	if (*path != '/')
		path = cell_arena_printf(arena, "%s/%s", file->folder, path);
	if (!path)
		return no_memory(err, "a path");
	r = path_read_text(path, POLICY_ROOT_MAX - 1, arena, &text, &len, err);
	if (r < 0)
		return cell_wrap(err, r, "%s: acme-root", file->path);
	/* Every member can read a bundle, so it must not get a key. */
	if (!starts_with(text, "-----BEGIN CERTIFICATE-----\n") ||
	    strstr(text, "PRIVATE KEY"))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s: acme-root: %.100s must have a certificate as PEM, and nothing else",
			file->path, path);
	*ret_text = text;
	return 0;
}
