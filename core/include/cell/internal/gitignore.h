/* The patterns of a .gitignore, as gitignore(5) describes them. Pure. */
#pragma once

#include <stdbool.h>

/*
 * Apply the lines of TEXT to PATH, which starts at the folder of that file. The last line
 * that matches sets *IS_IGNORED; if none does, it stays. The caller asks for each folder of a
 * path, because all that is in an ignored folder is ignored.
 */
void gitignore_apply(const char *text, const char *path, bool is_folder, bool *is_ignored);
