/* Makes findings of what the analyzer and the test program print. Pure. */
#pragma once

#include "finding.h"

/* Add each warning of the analyzer to LIST whose path leads through SPAN of FILE. */
void report_read_analyzer(const char *output, const char *file, const struct span *span,
			  json_t *list);

/* Add the failure in RESULT to LIST; see client/runner.h. */
void report_read_failure(const json_t *result, const char *file, const struct span *span,
			 json_t *list);
