/* The manifest for a project that is there already: `cell new --here`. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

/* Each text lives in the arena, or for ever. */
struct here {
	const char *kind;     /* for people: "Django" */
	const char *manifest; /* its text */
	const char *advice;   /* indented lines: what the user does before a deploy; or "" */
};

/* Look at the current folder. CELL_NOT_FOUND: it has no project that is known. */
int here_find(struct here *ret, const char *name, struct cell_arena *arena,
	      struct cell_error *err);
