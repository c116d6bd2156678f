/* The description of a Values, as conformance.proto specifies it. */
#pragma once

#include "conformance.cell.h"

/* The text lives in CALL. Aborts when there is no memory. */
const char *values_describe(struct cell_call *call, const struct conformance_values *values);
