/*
 * Checks sources that are compiled without expansion: C++, and preprocessed text. The
 * compiler drops their attributes. That is an error for a guard, and for any attribute on the
 * definition of a function that takes a call. The types and prototypes of a shared header
 * lose nothing.
 */
#pragma once

#include "../util/diag.h"

/*
 * Report each such attribute in the LEN bytes at TEXT, the content of PATH. With
 * IS_PREPROCESSED, other attributes get one warning.
 */
void unexpanded_check(const char *text, size_t len, const char *path, bool is_preprocessed,
		      struct diag *diag);

/* The same for the C++ files below FOLDER, which a Makefile may give to another compiler. */
void unexpanded_check_folder(const char *folder, struct diag *diag);
