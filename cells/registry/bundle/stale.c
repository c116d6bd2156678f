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
#define COPY_SLACK_NS INT64_C(2000000000)

#define LIST_MAX_BYTES (16 << 20)

struct search {
	int64_t built_ns;
	const char *found;
};

static int64_t time_ns(const struct stat *status)
{
	return status->st_mtim.tv_sec * INT64_C(1000000000) + status->st_mtim.tv_nsec;
}

static int64_t modified_ns(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 ? time_ns(&status) : 0;
}

/* Whether STAMP still has the time at which the build wrote it. */
static bool has_first_time(const char *stamp)
{
	struct stat status;
	char *text;
	size_t len;

	if (stat(stamp, &status) < 0 ||
	    path_read(stamp, LIST_MAX_BYTES, memory_arena(), &text, &len, NULL) < 0)
		return false;
	return strcmp(text,
		      string_format(BUILD_STAMP_FORMAT, (long long)status.st_mtim.tv_sec,
				    status.st_mtim.tv_nsec)) == 0;
}

static int file_check(void *userdata, const char *path, const struct stat *status)
{
	struct search *search = userdata;

	if (!status || time_ns(status) <= search->built_ns)
		return 0;
	if (fnmatch("[!.]*.@(c|h|proto|go|rs|java|ts)", strrchr(path, '/') + 1, FNM_EXTMATCH))
		return 0;
	search->found = string_copy(path);
	return 1;
}

static const char *stale_step_source(const char *folder, int64_t slack_ns)
{
	const char *list = string_concat(folder, "/" BUILD_STEP_SOURCES);
	const int64_t built_ns = modified_ns(list) + slack_ns;
	char *text;
	size_t len;

	if (path_read(list, LIST_MAX_BYTES, memory_arena(), &text, &len, NULL) < 0)
		return NULL;
	for (const char *name; (name = strsep(&text, "\n")) && *name;)
		if (modified_ns(string_concat(folder, "/", name)) > built_ns)
			return name;
	return NULL;
}

/* The files that attributes name have a line in a LOCK; see cell-lock(5). */
static const char *stale_in_lock(const char *folder, const char *lock, int64_t built_ns)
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
		    modified_ns(string_concat(folder, "/", name)) > built_ns)
			return name;
	}
	return NULL;
}

static const char *stale_file_argument(const char *folder, int64_t built_ns)
{
	const char *locks = string_concat(folder, "/.cell/"), *found = NULL;
	const char **names;
	size_t n;

	if (folder_list(locks, "*.schema.lock", memory_arena(), &names, &n, NULL) < 0)
		return NULL;
	for (size_t i = 0; i < n && !found; i++)
		found = stale_in_lock(folder, string_concat(locks, names[i]), built_ns);
	return found;
}

const char *stale_source(const char *folder, const char *program)
{
	struct search search = { .built_ns = modified_ns(program) };
	const char *stamp = string_concat(folder, "/" BUILD_STAMP);
	const int64_t passed_ns = modified_ns(stamp);
	const int64_t slack_ns = has_first_time(stamp) ? 0 : COPY_SLACK_NS;
	const char **names;
	size_t n;

	if (!path_exists(string_concat(folder, "/Makefile")) ||
	    folder_list(folder, "*", memory_arena(), &names, &n, NULL) < 0)
		return NULL;
	if (passed_ns > search.built_ns)
		search.built_ns = passed_ns;
	search.built_ns += slack_ns;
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
	return stale_file_argument(folder, search.built_ns)
		       ?: stale_step_source(folder, slack_ns);
}
