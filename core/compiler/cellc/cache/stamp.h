/*
 * Identifies versions of programs: a cache entry is valid only for those that made it.
 */
#pragma once

#include <cell/arena.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct file_stamp {
	const char *path; /* "" = none */
	uint64_t size, mtime_ns, inode;
};

/* PATH is not copied. The numbers are 0 if the file is missing. */
struct file_stamp file_stamp_of(const char *path);
bool file_stamp_is_current(const struct file_stamp *stamp);

struct build_stamp {
	const void *id;
	size_t len;
};

/* This build of cellc: its build id, else its file's stamp. Lives as long as ARENA. */
struct build_stamp build_stamp_find(struct cell_arena *arena);
