/* An argument of a command that names a manifest, or its folder. */
#pragma once

#include <cell/internal/command.h>
#include <limits.h>

/* Whether WHAT means a file rather than a cell's name: it has a slash, or is one. */
bool manifest_path_is_meant(const char *what);

/* The real path of the manifest WHAT, or of the only one in that folder. 0 or an error. */
int manifest_path_find(struct command *command, const char *what, char path[static PATH_MAX]);
