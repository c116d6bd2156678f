/* Export and forget in the cells of this node. These wait. */
#pragma once

#include "../keys/keys.h"
#include "findings.h"
#include "report.h"

/* For one attempt to clear. A table without an index on its subject is read whole. */
#define CLEAR_MS (15 * 60 * 1000)

int node_find(struct cell_call *call, struct findings *findings);

struct clear_scope {
	bool starts_cells;
	uint32_t only; /* a set of source_bit(); 0: all cells */
};

#define CLEAR_ALL ((struct clear_scope){ .starts_cells = true })

/* Fails if this is a restored copy, and SUBJECT has a table on a database server. */
int node_check_copy(struct cell_call *call, struct keys *keys, const char *subject);

/* Clear the hashes, files and caches of FORGOTTEN. A place that fails is only in REPORT. */
int node_clear(struct cell_call *call, struct keys *keys,
	       const struct security_journal *forgotten, struct clear_scope scope,
	       struct security_report *report);
