/* The rows of subjects in one table. These wait. */
#pragma once

#include "catalog.h"
#include "findings.h"

int table_find(struct cell_call *call, const struct held_table *table,
	       struct findings *findings);

/* Open each sealed value, up to the first that fails. Adds to *N_VALUES. */
int table_verify(struct cell_call *call, const struct held_table *table, uint64_t *n_values);

/* Remove envelopes and hashes. SUBJECTS are sorted, and of the table's kind. Adds to *N_ROWS.
 */
int table_clear(struct cell_call *call, const struct held_table *table,
		struct ops_subject_list subjects, uint64_t *n_rows);

/* The error for a change of TABLE by a restored copy. Never waits. */
int table_refuse_copy(struct cell_call *call, const struct held_table *table);
