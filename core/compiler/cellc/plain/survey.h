/*
 * Shows that a command's sources have no cell attributes, without running the preprocessor.
 *
 * It follows every #include, whatever its condition, into every folder that the compiler
 * searches. So it reads all files that the compiler will read, and some more.
 */
#pragma once

#include "../cmdline/compiler.h"

#include <stdint.h>

/* Commands that may read more or larger files than this are left to the preprocessor. */
#define SURVEY_FILES_MAX 4096
#define SURVEY_FILE_MAX  (64 * 1024 * 1024)

/* The result of stat() for a path. All fields are 0 if the path does not exist. */
struct survey_stamp {
	uint64_t device, inode, size, mtime_ns, ctime_ns;
};

/* A path that was looked up. The result holds until one of these changes. */
struct survey_path {
	const char *path;
	struct survey_stamp stamp;
	bool is_folder;
	struct survey_path *next;
	/* Of a folder: the names that it lacks. They cannot appear unless its stamp changes. */
	const struct survey_absent {
		const char *name;
		const struct survey_absent *next;
	} *absent;
};

/* Stat PATH, behind links. Returns false on an error other than a missing file. */
bool survey_stamp_of(struct survey_stamp *ret, const char *path);

/*
 * Whether the sources of LINE are certain to have no attributes. If not, only the
 * preprocessor can tell. HOME comes from cache_home(). The list *RET_PATHS lives in ARENA.
 */
bool survey_is_plain(const struct command_line *line, const struct compiler *compiler,
		     const char *home, struct cell_arena *arena,
		     const struct survey_path **ret_paths);
