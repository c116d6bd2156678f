/* The macros of test. */
#pragma once

#include <cell/macro.h>

extern const struct cell_macro_provider test_provider;
