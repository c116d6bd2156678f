/* The files that stay out of a bundle: .git, and what a .cellignore names. Blocks. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

#define IGNORE_FILE ".cellignore"

/* The rules of one folder and those above it, in the memory of memory.h. NULL has none. */
struct ignore;

/* Add the rules of FOLDER to *RULES. Returns 0, or the error of a file that cannot be read.
 */
int ignore_enter(const struct ignore **rules, const char *folder, struct cell_error *err);

/*
 * The same for each folder above PATH, which is the cell's FOLDER or below it. It starts at
 * the top of the cell's repository or application, or else at FOLDER. Both are real paths.
 */
int ignore_enter_parents(const struct ignore **rules, const char *folder, const char *path,
			 struct cell_error *err);

/* PATH is in the folder that RULES has entered last. */
bool ignore_matches(const struct ignore *rules, const char *path, bool is_folder);
