/*
 * The macros of the namespace auth: see auth-macros(7). They only put marks, which libcell
 * enforces. They live here, so that a build needs no cell `auth`.
 */
#pragma once

#include <cell/macro.h>

/* It takes no SELF. */
extern const struct cell_macro_provider guard_provider;
