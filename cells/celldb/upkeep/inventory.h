/*
 * Which database has which table. A backup takes its snapshots one after the other, so a
 * table that moves meanwhile could be in none of them. It compares two inventories to rule
 * that out.
 */
#pragma once

#include "../celldb.h"

struct inventory {
	bool is_own; /* it leaves out the cluster's databases */
	bool is_alone;
	const char **items; /* a text for each table, and for each mark of a move */
	size_t n_items, n_marks;
};

/* It first waits until a former lone node's tables are in the cluster. *RET lives in CALL. */
int inventory_take(struct celldb *celldb, struct cell_call *call, bool is_own,
		   struct inventory *ret);
/* Whether NOW differs from BEFORE by new tables at most. */
bool inventory_keeps(const struct inventory *now, const struct inventory *before);
/* CELL_ABORTED if a table has gone since BEFORE, or a move has taken a step. */
int inventory_check(struct celldb *celldb, struct cell_call *call,
		    const struct inventory *before);
