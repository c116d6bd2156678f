/* The code that a Makefile's own rules may compile. */
#pragma once

#include <cell/internal/build_sources.h>

#define CODE_FILES                                                                           \
	"[!.]*.@(c|h|cc|cpp|cxx|C|hh|hpp|hxx|inc|inl|def|S|y|l|proto|go|rs|java|ts)"

/*
 * Call INSIDE for the code below FOLDER, but not for output. Call OUTSIDE for code elsewhere
 * that a Makefile or a dependency file names. Returns whether one has ended the walk.
 */
bool other_code_each(const char *folder, build_source_fn *inside, build_source_fn *outside,
		     void *userdata);
