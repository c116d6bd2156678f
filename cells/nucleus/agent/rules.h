/* Has this node's engines give tables the names and rules of a release: ops_rules.proto. */
#pragma once

#include "../nucleus.h"

struct rules_round {
	struct holding *holding;
	const struct plan *plan;
	const struct ops_declarations *wanted;   /* NULL: the cell has no version */
	const struct ops_declarations *replaced; /* by a rollout or a rollback; or NULL */
	bool only_names;                         /* the tables keep their rules */

	/* The outcome. */
	struct trouble trouble; /* a table keeps another name, or other rules */
	bool holds_back;        /* the wanted version must not start for that */
	bool must_wait;         /* the same, but a later try may well succeed */
	bool is_unfinished;     /* try again later */
	bool is_moving;         /* as in struct declaring */
};

/* Waits. */
void rules_match(struct rules_round *round, struct cell_call *call);
