#include <cell/internal/implied_files.h>

#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct search {
	char folder[PATH_MAX]; /* its real path */
	struct cell_arena *arena;
	const char **names;
	size_t n, room;
};

/* Add the end of PATH, if that lies below the folder. */
static int add(struct search *search, const char *path)
{
	char real[PATH_MAX];
	const char *name = realpath(path, real) ? text_after(real, search->folder) : NULL;

	if (!name || name[0] != '/' || strings_have(search->names, search->n, name + 1))
		return 0;
	if (search->n == search->room) {
		const char **names;

		search->room = 2 * search->room + 8;
		names = cell_arena_calloc(search->arena, search->room, sizeof *names);
		if (!names)
			return -ENOMEM;
		if (search->n)
			memcpy(names, search->names, search->n * sizeof *names);
		search->names = names;
	}
	search->names[search->n] = cell_arena_strdup(search->arena, name + 1);
	return search->names[search->n++] ? 0 : -ENOMEM;
}

typedef int entry_fn(struct search *search, const char *path);

/* A folder that cannot be read has no entries. */
static int entries_each(struct search *search, const char *folder, const char *pattern,
			entry_fn *fn)
{
	const char **names;
	size_t n;
	int r = 0;

	if (!folder || !pattern)
		return -ENOMEM;
	if (folder_list(folder, pattern, search->arena, &names, &n, NULL) < 0)
		return 0;
	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *path =
			cell_arena_printf(search->arena, "%s/%s", folder, names[i]);

		r = path ? fn(search, path) : -ENOMEM;
	}
	return r;
}

static int package_add(struct search *search, const char *path)
{
	char manifest[PATH_MAX];
	struct stat status;

	if (lstat(path, &status) < 0)
		return 0;
	if (S_ISDIR(status.st_mode) && base_name(path)[0] == '@')
		return entries_each(search, path, "*", package_add);
	if (!S_ISLNK(status.st_mode))
		return 0;
	(void)snprintf(manifest, sizeof manifest, "%s/package.json", path);
	return path_exists(manifest) ? add(search, path) : 0;
}

static int file_follow(struct search *search, const char *name)
{
	const char *base = base_name(name);
	const int stem_len = (int)len_before(base, ".py");
	struct cell_arena *arena = search->arena;

	if (strcmp(base, "node_modules") == 0)
		return entries_each(search,
				    cell_arena_printf(arena, "%s/%s", search->folder, name),
				    "*", package_add);
	if (!stem_len)
		return 0;
	return entries_each(search,
			    cell_arena_printf(arena, "%s/%.*s__pycache__", search->folder,
					      (int)(base - name), name),
			    cell_arena_printf(arena, "%.*s.*.pyc", stem_len, base), add);
}

int implied_files_find(const struct cell_manifest *manifest, const char *folder,
		       struct cell_arena *arena, const char ***ret_names, size_t *ret_n)
{
	struct search search = { .arena = arena };
	const bool has_folder = realpath(folder, search.folder) != NULL;

	for (size_t i = 0; has_folder && i < manifest->n_own_files; i++)
		if (file_follow(&search, manifest->own_files[i]) < 0)
			return -ENOMEM;
	*ret_names = search.names;
	*ret_n = search.n;
	return 0;
}
