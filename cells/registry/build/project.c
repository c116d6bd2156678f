/* Writes a project's PACKAGES_FOLDER. */
#include "build.h"

#include "../base/disk.h"
#include "products.h"
#include "recipe.h"

#include <cell/internal/packages.h>
#include <string.h>
#include <sys/stat.h>

/* It names the merged products, and is written last. */
#define STAMP "stamp"

static bool file_holds(const char *path, const char *text)
{
	size_t len;
	char *old;

	return path_read(path, strlen(text), memory_arena(), &old, &len, NULL) == 0 &&
	       strcmp(old, text) == 0;
}

static const char *cells_list(const struct lock *lock)
{
	struct strings lines = { 0 };

	for (size_t i = 0; i < lock->n; i++) {
		const struct pin *pin = lock->pins[i];
		const struct strings *cells = &pin->package.cells;

		for (size_t k = 0; k < cells->n; k++)
			strings_add(&lines,
				    products_manifest(pin->products, cells->items[k]));
	}
	return strings_join(&lines, "\n");
}

/* After a change every header is new, so make compiles and links its users again. */
static int folder_update(const struct lock *lock, const char *folder, const char *stamp,
			 struct cell_error *err)
{
	const char *const files[][2] = {
		{ string_format("%s/.gitignore", folder), "*\n" },
		{ string_format("%s/" PACKAGES_LIBS, folder), recipe_libs(lock) },
		{ string_format("%s/" PACKAGES_CELLS, folder), cells_list(lock) },
		{ string_format("%s/" STAMP, folder), stamp },
	};
	size_t n = sizeof files / sizeof files[0];
	bool is_current = true;
	int r;

	for (size_t i = 0; i < n; i++)
		is_current &= file_holds(files[i][0], files[i][1]);
	if (is_current)
		return 0;
	/* Removal starts with .gitignore, so half a folder never looks current. */
	r = path_remove(folder, err);
	if (r == 0)
		r = recipe_merge(lock, folder, false, err);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = path_write(files[i][0], files[i][1], strlen(files[i][1]), err);
	return r;
}

/* A cloned project must not make us replace a folder elsewhere. */
static int refuse_links(const char *root, struct cell_error *err)
{
	struct stat status;

	for (const char *path = PACKAGES_FOLDER; strcmp(path, ".") != 0;
	     path = path_parent(path))
		if (lstat(string_format("%s/%s", root, path), &status) == 0 &&
		    S_ISLNK(status.st_mode))
			return cell_fail(err, CELL_PERMISSION_DENIED,
					 "the project's %s is a link; make it a folder",
					 path);
	return 0;
}

int build_project(struct command *command, const struct lock *lock, const char *root)
{
	struct strings stamp = { 0 };
	const char *products = NULL;
	int r = refuse_links(root, &command->error);

	for (size_t i = 0; r == 0 && i < lock->n; i++) {
		r = build_pin(command, lock->pins[i], &products);
		strings_add(&stamp, products);
	}
	if (r == 0)
		r = folder_update(lock, string_format("%s/" PACKAGES_FOLDER, root),
				  strings_join(&stamp, "\n"), &command->error);
	return r;
}
