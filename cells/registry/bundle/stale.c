#include "stale.h"

#include "../base/memory.h"
#include "../base/text.h"

#include <cell/internal/build_stamp.h>
#include <cell/internal/path.h>
#include <cell/internal/url.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

/* A copy of a project gives its files their times in any order. */
#define SLACK_S 1

#define LIST_MAX_BYTES (16 << 20)

struct search {
	time_t built_s;
	const char *found;
};

static time_t modified_s(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 ? status.st_mtime : 0;
}

static int file_check(void *userdata, const char *path, const struct stat *status)
{
	struct search *search = userdata;

	if (!status || status->st_mtime <= search->built_s + SLACK_S)
		return 0;
	if (fnmatch("[!.]*.@(c|h|proto|go|rs|java|ts)", strrchr(path, '/') + 1, FNM_EXTMATCH))
		return 0;
	search->found = string_copy(path);
	return 1;
}

static const char *stale_step_source(const char *folder)
{
	const char *list = string_concat(folder, "/" BUILD_STEP_SOURCES);
	const time_t built_s = modified_s(list);
	char *text;
	size_t len;

	if (path_read(list, LIST_MAX_BYTES, memory_arena(), &text, &len, NULL) < 0)
		return NULL;
	for (const char *name; (name = strsep(&text, "\n")) && *name;)
		if (modified_s(string_concat(folder, "/", name)) > built_s + SLACK_S)
			return name;
	return NULL;
}

/* The files that attributes name have a line in a LOCK; see cell-lock(5). */
static const char *stale_in_lock(const char *folder, const char *lock, time_t built_s)
{
	const char *const start = "\nstate cellc:file:";
	char *text;
	size_t len;

	if (path_read(lock, LIST_MAX_BYTES, memory_arena(), &text, &len, NULL) < 0)
		return NULL;
	while (text && (text = strstr(text, start))) {
		char *name;

		text += strlen(start);
		name = strsep(&text, " ");
		if (url_unescape(name) == 0 &&
		    modified_s(string_concat(folder, "/", name)) > built_s + SLACK_S)
			return name;
	}
	return NULL;
}

static const char *stale_file_argument(const char *folder, time_t built_s)
{
	const char *locks = string_concat(folder, "/.cell/"), *found = NULL;
	const char **names;
	size_t n;

	if (folder_list(locks, "*.schema.lock", memory_arena(), &names, &n, NULL) < 0)
		return NULL;
	for (size_t i = 0; i < n && !found; i++)
		found = stale_in_lock(folder, string_concat(locks, names[i]), built_s);
	return found;
}

const char *stale_source(const char *folder, const char *program)
{
	struct search search = { .built_s = modified_s(program) };
	time_t passed_s = modified_s(string_concat(folder, "/" BUILD_STAMP));
	const char **names;
	size_t n;

	if (!path_exists(string_concat(folder, "/Makefile")) ||
	    folder_list(folder, "*", memory_arena(), &names, &n, NULL) < 0)
		return NULL;
	if (passed_s > search.built_s)
		search.built_s = passed_s;
	for (size_t i = 0; i < n && !search.found; i++) {
		const char *path = string_concat(folder, "/", names[i]);
		struct stat status;

		if (strcmp(names[i], "src") == 0 || strcmp(names[i], "lib") == 0)
			(void)path_walk(path, file_check, &search);
		else if (stat(path, &status) == 0)
			(void)file_check(&search, path, &status);
	}
	if (search.found)
		return search.found + strlen(folder) + 1;
	return stale_file_argument(folder, search.built_s) ?: stale_step_source(folder);
}
