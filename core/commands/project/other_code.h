/* The code that a Makefile's own rules may compile. The current folder is the project. */
#pragma once

#include <cell/internal/build_sources.h>

/*
 * Call INSIDE for the code in all folders but those of output. Call OUTSIDE
 * for code elsewhere that a Makefile or a dependency file names. Their results are ignored.
 */
void other_code_each(build_source_fn *inside, build_source_fn *outside, void *userdata);
