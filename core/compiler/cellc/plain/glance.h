/*
 * A quick look at one source or header as it is on disk. Pure.
 *
 * It evaluates no condition and expands no macro. So it may report more than the compiler
 * would see, but never less.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

enum glance_kind {
	GLANCE_QUOTED,   /* #include "name" */
	GLANCE_NEXT,     /* #include_next "name" */
	GLANCE_ANGLED,   /* #include <name> */
	GLANCE_COMPUTED, /* #include NAME */
	GLANCE_DEFINED,  /* #define NAME */
};

/* NAME points into the text. Return false to stop. */
typedef bool glance_fn(void *userdata, enum glance_kind kind, const char *name, size_t len);

/*
 * Call ON_NAME for each #include, #include_next and #import, and with WANTS_DEFINED for each
 * #define. Returns false if ON_NAME did, or if a directive is spelled too oddly to tell.
 */
bool glance_directives(const char *text, size_t len, bool wants_defined, glance_fn *on_name,
		       void *userdata);

/* Whether the text may have the "::" of a cell attribute outside comments and strings. */
bool glance_has_scope(const char *text, size_t len);
