/*
 * Change one dependency in a package and in its text. All other lines and all comments stay.
 * Both functions return as package_parse(). Pure.
 */
#pragma once

#include "package.h"

/* Add DEPENDENCY, or replace the one that has its name. */
int package_set_dependency(struct package *package, const struct dependency *dependency,
			   struct cell_error *err);

/* DEPENDENCY is one of the package's own. */
int package_remove_dependency(struct package *package, const struct dependency *dependency,
			      struct cell_error *err);
