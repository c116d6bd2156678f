#include <cell/internal/build_sources.h>

#include "other_code.h"

#include <cell/cell.h>
#include <cell/internal/build_stamp.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <cell/internal/url.h>
#include <fnmatch.h>
#include <string.h>

#define CODE_FOLDERS "@(src|lib|include)"

#define LIST_MAX_BYTES (16 << 20)

struct walk {
	const char *folder;
	build_source_fn *fn;
	void *userdata;
	struct cell_arena *arena;
};

static const char *joined(struct cell_arena *arena, const char *folder, const char *name)
{
	return cell_arena_printf(arena, "%s/%s", folder, name) ?: "";
}

static int on_file(void *userdata, const char *path, const struct stat *)
{
	const struct walk *walk = userdata;

	return fnmatch(CODE_FILES, base_name(path), FNM_EXTMATCH) == 0 &&
	       walk->fn(walk->userdata, path + strlen(walk->folder) + 1);
}

static bool code_each(struct walk *walk)
{
	bool has_ended = false;
	const char **names;
	size_t n;

	if (folder_list(walk->folder, "*", walk->arena, &names, &n, NULL) < 0)
		return false;
	for (size_t i = 0; i < n && !has_ended; i++) {
		const char *path = joined(walk->arena, walk->folder, names[i]);

		if (fnmatch(CODE_FOLDERS, names[i], FNM_EXTMATCH) == 0)
			has_ended = path_walk(path, on_file, walk) > 0;
		else
			has_ended = on_file(walk, path, NULL);
	}
	return has_ended;
}

/* The files that attributes name have a line in a LOCK; see cell-lock(5). */
static bool lock_each(const struct walk *walk, const char *lock)
{
	const char *const start = "\nstate cellc:file:";
	char *text;
	size_t len;

	if (path_read(lock, LIST_MAX_BYTES, walk->arena, &text, &len, NULL) < 0)
		return false;
	while (text && (text = strstr(text, start))) {
		char *name;

		text += strlen(start);
		name = strsep(&text, " ");
		if (url_unescape(name) == 0 && walk->fn(walk->userdata, name))
			return true;
	}
	return false;
}

bool build_sources_each(const char *folder, build_source_fn *fn, build_source_fn *other,
			void *userdata)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct walk walk = {
		.folder = folder, .fn = fn, .userdata = userdata, .arena = &arena
	};
	const char *locks = joined(&arena, folder, ".cell");
	const char **names;
	size_t n;

	if (code_each(&walk) || other_code_each(folder, other, fn, userdata))
		return true;
	if (folder_list(locks, "*.schema.lock", &arena, &names, &n, NULL) < 0)
		return false;
	for (size_t i = 0; i < n; i++)
		if (lock_each(&walk, joined(&arena, locks, names[i])))
			return true;
	return false;
}

bool build_step_sources_each(const char *folder, build_source_fn *fn, void *userdata)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *list = joined(&arena, folder, BUILD_STEP_SOURCES);
	char *text;
	size_t len;

	if (path_read(list, LIST_MAX_BYTES, &arena, &text, &len, NULL) < 0)
		return false;
	for (const char *name; (name = strsep(&text, "\n")) && *name;)
		if (fn(userdata, name))
			return true;
	return false;
}
