/* What the callers of one version of a cell would lose with the next. Pure. */
#pragma once

#include "ops.cell.h"

#include <cell/internal/strbuf.h>

/*
 * Add a line to LOSSES for each method, field or enum value of BEFORE that AFTER lacks or
 * sends in another way. Returns 0, or an error if a schema cannot be read.
 */
int losses_list(const struct ops_schema_report *before, const struct ops_schema_report *after,
		struct strbuf *losses, struct cell_error *err);
