/* The user's folders, by the XDG base directory specification. */
#pragma once

#include <limits.h>

enum xdg_folder { XDG_CONFIG, XDG_CACHE, XDG_DATA };

/* Write FOLDER to OUT, and return OUT; or NULL if the environment does not tell it. */
char *xdg_base(char out[static PATH_MAX], enum xdg_folder folder);

/*
 * Write FOLDER/cell/NAME to OUT, and return OUT. Without $HOME it asks the user database.
 * Nothing is created.
 */
char *xdg_path(char out[static PATH_MAX], enum xdg_folder folder, const char *name);
