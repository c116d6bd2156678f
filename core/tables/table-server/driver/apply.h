/* Shared by apply.c and reference.c. Pure. Their rows are not sealed. */
#pragma once

#include "reading.h"

#include <cell/internal/driver/commit.h>

struct applying {
	struct driver_txn *txn;
	struct driver_commit *commit;
	const struct driver_env *env;
	struct applied {
		const struct driver_view *view;
		struct value *before, *after;
	} *applied; /* each row that was written, in order */
	size_t n_applied;
	size_t n_cascaded; /* of those, the first so many have had their cascades */
};

/* As the transaction's `get`, but an expired row is missing. */
int apply_read(struct applying *a, const struct driver_view *view,
	       const struct schema_key *key, const struct value *values,
	       struct driver_row *ret);
/* The same for the scan of READING. */
int apply_scan(struct applying *a, struct reading *reading);
/* Write a row, and record the change. WRITE is NULL for a cascade. */
int apply_store(struct applying *a, const struct driver_write *write, struct applied row);
/* Note that the rule on the columns KEY of VIEW is broken. */
void apply_violate(struct applying *a, enum table_violation_kind kind,
		   const struct driver_view *view, const struct schema_key *key);

/* Delete or clear the rows that refer to deleted ones. */
int reference_cascade(struct applying *a);
/* After the last write: CELL_FAILED_PRECONDITION if a reference has no target. */
int reference_check(struct applying *a);
/* The unique key of TARGET that REFERENCE names, or NULL. */
const struct schema_key *reference_key(const struct table_reference *reference,
				       const struct schema *target);
