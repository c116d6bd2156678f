#include "stale.h"

#include "../base/memory.h"
#include "../base/text.h"

#include <cell/internal/build_sources.h>
#include <cell/internal/build_stamp.h>
#include <cell/internal/path.h>
#include <string.h>
#include <sys/stat.h>

/* A copy of a project gives its files their times in any order. */
#define COPY_SLACK_NS INT64_C(2000000000)

#define STAMP_MAX_BYTES 64

struct search {
	const char *folder;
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
	    path_read(stamp, STAMP_MAX_BYTES, memory_arena(), &text, &len, NULL) < 0)
		return false;
	return strcmp(text,
		      string_format(BUILD_STAMP_FORMAT, (long long)status.st_mtim.tv_sec,
				    status.st_mtim.tv_nsec)) == 0;
}

static bool source_check(void *userdata, const char *name)
{
	struct search *search = userdata;
	const char *path = *name == '/' ? name : string_concat(search->folder, "/", name);

	if (modified_ns(path) <= search->built_ns)
		return false;
	search->found = string_format("%s", name);
	return true;
}

const char *stale_source(const char *folder, const char *program)
{
	struct search search = { .folder = folder, .built_ns = modified_ns(program) };
	const char *stamp = string_concat(folder, "/" BUILD_STAMP);
	const int64_t passed_ns = modified_ns(stamp);
	const int64_t slack_ns = has_first_time(stamp) ? 0 : COPY_SLACK_NS;

	if (!path_exists(string_concat(folder, "/Makefile")) &&
	    !path_exists(string_concat(folder, "/CMakeLists.txt")) &&
	    !path_exists(string_concat(folder, "/meson.build")))
		return NULL;
	if (passed_ns > search.built_ns)
		search.built_ns = passed_ns;
	search.built_ns += slack_ns;
	if (build_sources_each(folder, source_check, source_check, &search))
		return search.found;
	search.built_ns =
		modified_ns(string_concat(folder, "/" BUILD_STEP_SOURCES)) + slack_ns;
	(void)build_step_sources_each(folder, source_check, &search);
	return search.found;
}

const char *stale_newest(const char *folder, const struct strings *names)
{
	const char *newest = NULL;

	for (size_t i = 0; i < names->n; i++) {
		const char *path = string_concat(folder, "/", basename(names->items[i]));

		if (!newest || modified_ns(path) > modified_ns(newest))
			newest = path;
	}
	return newest;
}
