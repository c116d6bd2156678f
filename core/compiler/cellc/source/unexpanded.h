/*
 * Checks sources that are compiled without expansion: C++, and preprocessed text. The
 * compiler drops their attributes. That is an error for a guard, and for any attribute on the
 * definition of a function that takes a call. The types and prototypes of a shared header
 * lose nothing, and neither do the handlers of cxx_handlers.h.
 */
#pragma once

#include "../util/diag.h"

struct scan;

enum unexpanded_kind {
	UNEXPANDED_CXX,
	UNEXPANDED_HEADER,       /* that C++ includes, and C may expand */
	UNEXPANDED_PREPROCESSED, /* its other attributes get one warning */
};

/* Report each such attribute in the LEN bytes at TEXT, the content of PATH. */
void unexpanded_check(const char *text, size_t len, const char *path,
		      enum unexpanded_kind kind, struct diag *diag);

/* The same for the C++ files below FOLDER, which a Makefile may give to another compiler. */
void unexpanded_check_folder(const char *folder, struct diag *diag);

/* TEXT is C with its macros expanded. Report the attributes that the scan BEFORE that lacks.
 */
void unexpanded_check_macros(const char *text, size_t len, const char *path,
			     const struct scan *before, struct diag *diag);

/*
 * A checked compilation has the compiler record this text in the object, as an option. Unlike
 * a macro or a header, that keeps precompiled headers valid. cxx-check.sh has it too.
 */
#define CXX_CHECKED_MARK "cell_cxx_is_checked"

/* Warn that the source or object NAME has had no check. */
void unexpanded_warn_unchecked(const char *name);
