/*
 * Handlers that a C header declares and C++ defines; see cell-cxx(7).
 *
 * cell.mk compiles one C file for each such header. There, each prototype becomes a static
 * function that calls C++ through the pointer cell_cxx_handler_NAME. So providers see an
 * ordinary definition. All other C files see the prototype without its attributes.
 */
#pragma once

#include "unit.h"

/*
 * cell.mk lists those headers in this macro for C, and in this environment variable for the
 * checks of C++. Commas separate them.
 */
#define CXX_HEADERS "CELL_CXX_HEADERS"
/* This macro names the header whose handlers the file defines. */
#define CXX_OWN_HEADER "CELL_CXX_OWN_HEADER"

/* Whether LIST, which may be NULL, has a path of FILE. */
bool cxx_headers_have(const char *list, const char *file);

/* Whether ATTRIBUTE is on a prototype that has cell::handler. SCAN is that of TEXT. */
bool cxx_handler_has(const struct scan *scan, const char *text, size_t len,
		     const struct attribute *attribute);

/*
 * Generated text goes before the byte AT of UNIT. Refuse it if it adds a member to a struct
 * that those handlers see: C++ would get another layout. Returns 0 or -EINVAL.
 */
int cxx_handlers_check_insertion(const struct unit *unit, const char *const *defines,
				 size_t at, struct diag *diag);

/*
 * Rewrite the scanned UNIT as the compiler's DEFINES ask, and scan it again. Returns 0, or
 * -EINVAL after an error was said.
 */
int cxx_handlers_rewrite(struct unit *unit, const char *const *defines, const char *main_file,
			 struct cell_arena *arena, struct diag *diag);
