#include "sdk.h"

#include "../base/disk.h"

#include <cell/internal/program.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Single files, because the prefix may be the user's ~/.local. */
static const char *const files[] = {
	"bin/cell",      "bin/cellc",          "bin/protoc-gen-cell",
	"lib/libcell.a", "lib/libcellstore.a", "share/cell/cell.mk",
	"lib/cell/cxx/cc1plus", "lib/cell/cxx/bin/c++", "lib/cell/cxx/bin/cc",
	"lib/cell/cxx/bin/g++", "lib/cell/cxx/bin/gcc",
};
#define N_FILES (sizeof files / sizeof files[0])

#define GENERATOR "bin/cell-generate"
/* The generator's runpath leads here. It is missing if the system has the library. */
#define LIBRARY "lib/cell/lib/libcell.so.0"

static const char *installed(const char *path)
{
	return string_format("%s/../%s", program_folder(), path);
}

static void show(struct strings *argv, const char *path, const char *source)
{
	char real[PATH_MAX];

	if (realpath(installed(source), real))
		strings_add(argv, string_format("--show=/cell/%s=%s", path, real));
}

/* Add the files in FOLDER that match PATTERN. */
static void matches_add(struct strings *paths, const char *folder, const char *pattern)
{
	struct strings names = { 0 };

	(void)folder_names(installed(folder), &names, NULL);
	for (size_t i = 0; i < names.n; i++)
		if (fnmatch(pattern, names.items[i], 0) == 0)
			strings_add(paths, string_format("%s/%s", folder, names.items[i]));
}

static struct strings binaries(void)
{
	struct strings paths = { 0 };

	for (size_t i = 0; i < N_FILES; i++)
		strings_add(&paths, files[i]);
	matches_add(&paths, "lib", "libcell-*.a");
	return paths;
}

void sdk_show(struct strings *argv)
{
	const char *generated = "include/cell/proto";
	struct strings paths = binaries();

	matches_add(&paths, "include/cell", "*.h");
	for (size_t i = 0; i < paths.n; i++)
		show(argv, paths.items[i], paths.items[i]);
	show(argv, generated, path_exists(installed(generated)) ? generated : "gen");
	show(argv, "share/cell/proto", "share/cell/proto");
}

void sdk_show_generator(struct strings *argv)
{
	show(argv, GENERATOR, GENERATOR);
	show(argv, LIBRARY, LIBRARY);
}

void sdk_show_runtime(struct strings *argv, const char *language)
{
	const char *path = string_concat("share/cell/clients/", language);

	show(argv, path, path);
}

static const char *file_stamp(const char *path)
{
	struct stat status;

	if (stat(path, &status) < 0)
		return "none";
	return string_format("%jd@%jd.%ld", (intmax_t)status.st_size,
			     (intmax_t)status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
}

const char *sdk_stamp(void)
{
	struct strings stamps = { 0 }, paths = binaries();

	strings_add(&stamps, file_stamp("/usr/bin/cc"));
	strings_add(&stamps, file_stamp(installed(GENERATOR)));
	for (size_t i = 0; i < paths.n; i++)
		strings_add(&stamps, file_stamp(installed(paths.items[i])));
	return strings_join(&stamps, " ");
}
