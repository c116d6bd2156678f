/* The files of a project whose change makes its program stale. */
#pragma once

#include <stdbool.h>

/* NAME is absolute or relative to the project. It lasts for this call. True ends the walk. */
typedef bool build_source_fn(void *userdata, const char *name);

/*
 * Call FN for the code of the project at FOLDER, and for the files that its attributes name.
 * Code in a folder but src, lib or include may be output, and goes only to OTHER. A file may
 * come twice. Returns whether a call has ended the walk. Blocks.
 */
bool build_sources_each(const char *folder, build_source_fn *fn, build_source_fn *other,
			void *userdata);

/* The same for the files that a build step has read. */
bool build_step_sources_each(const char *folder, build_source_fn *fn, void *userdata);
