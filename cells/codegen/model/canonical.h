/* One file of an untrusted schema: checks that need no other file, and its canonical form. */
#pragma once

#include "descriptor.h"

#include <cell/error.h>

/*
 * Check FILE, and remove the differences between descriptors of one schema: positions, the
 * layout of comments, missing JSON names. Returns 0 or CELL_INVALID_ARGUMENT.
 */
int canonical_make(file_proto *file, struct cell_error *err);

/* FILE's package, or "". */
const char *canonical_package(const file_proto *file);

/* Whether every stock protobuf library has the types of FILE. */
bool canonical_is_well_known(const file_proto *file);
