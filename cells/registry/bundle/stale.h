/* Finds a source that a cell's program was not built from. Blocks. */
#pragma once

/*
 * A source in the project at FOLDER that is newer than PROGRAM and than the last `cell build`
 * that passed, relative to FOLDER. NULL if there is none, or if FOLDER has no Makefile,
 * CMakeLists.txt or meson.build.
 */
const char *stale_source(const char *folder, const char *program);

struct strings;

/* The path of the last modified of the files NAMES in FOLDER; NULL if there is none. */
const char *stale_newest(const char *folder, const struct strings *names);
