/* A build must not change a topic or a shared table of a private application. See
 * cell-app(5). */
#pragma once

#include "expand_internal.h"

/* Ask `cell app check` about the declarations of E. False: it has refused, and DIAG says why.
 */
bool owners_allow(const struct expansion *e, const char *program, struct diag *diag);
