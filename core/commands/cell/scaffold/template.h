/* The scaffolds that are read from share/cell/clients/templates. */
#pragma once

#include "scaffold.h"

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>

/*
 * The schema, the common files and those of LANGUAGE. `gitignore` and `gitattributes` get a
 * dot, and a suffix `.in` is dropped. The result lives in ARENA.
 * A provider has macro.proto as its schema, and the files of LANGUAGE-provider on top.
 *
 * Returns 0, -ENOENT if the templates are not installed, or -errno.
 */
int template_read(struct scaffold *ret, const char *language, bool is_provider,
		  struct cell_arena *arena, struct cell_error *err);

/* The same for a web application in C. Its `cell-project` becomes .cell/project.
 * NAME is "web" or "react". */
int template_read_web(struct scaffold *ret, const char *name, struct cell_arena *arena, struct cell_error *err);
