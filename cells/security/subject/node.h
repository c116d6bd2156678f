/* Export and forget in the cells of this node. These wait. */
#pragma once

#include "findings.h"
#include "report.h"

/* For one attempt to clear. A table without an index on its subject is read whole. */
#define CLEAR_MS (15 * 60 * 1000)

int node_find(struct cell_call *call, struct findings *findings);

enum clear_scope {
	CLEAR_ALL,
	CLEAR_RUNNING /* start no cell */
};

/* Clear the hashes, files and caches of FORGOTTEN. A place that fails is only in REPORT. */
int node_clear(struct cell_call *call, const struct security_journal *forgotten,
	       enum clear_scope scope, struct security_report *report);
